// What was last measured of each instance?
//
// Core; the coordinator's alone. failover/autoscale/sampling.h fills it.
#pragma once

#include <map>
#include <utility>

#include "base/model/cluster_state.h"
#include "base/model/readings.h"

namespace muster::failover {

class ReadingTable {
 public:
  void put(const Reading& reading, Instant now) {
    all_[{reading.instance, reading.measure}] = {reading, now};
  }
  void expire(Instant now) {
    std::erase_if(all_, [&](const auto& one) { return now - one.second.second > kReadingLasts; });
  }

  // What an instance is asked for, where its workload says `measure`.
  [[nodiscard]] static Measure asked_of(const Placement& copy, Measure measure) {
    if (measure.kind == MeasureKind::Metric && measure.port == 0) measure.port = copy.port;
    return measure;
  }
  // Null: none has come, or too long ago.
  [[nodiscard]] const Reading* of(const Placement& copy, const Measure& measure) const {
    const auto found = all_.find({copy.instance, asked_of(copy, measure)});
    return found == all_.end() ? nullptr : &found->second.first;
  }

 private:
  std::map<std::pair<InstanceId, Measure>, std::pair<Reading, Instant>> all_;
};

}  // namespace muster::failover
