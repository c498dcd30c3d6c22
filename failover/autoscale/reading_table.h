// Stores the latest measurements of each instance.
//
// Core; used only by the coordinator. failover/autoscale/sampling.h fills the table.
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
    std::erase_if(all_,
                  [&](const auto& one) { return now - one.second.second > kReadingLifetime; });
  }

  // Returns the workload's `measure` as it is requested from this instance, with its port.
  [[nodiscard]] static Measure asked_of(const Placement& placement, Measure measure) {
    if (measure.kind == MeasureKind::Metric && measure.port == 0) measure.port = placement.port;
    return measure;
  }
  // Returns null if no reading has arrived, or if the last one has expired.
  [[nodiscard]] const Reading* of(const Placement& placement, const Measure& measure) const {
    const auto found = all_.find({placement.instance, asked_of(placement, measure)});
    return found == all_.end() ? nullptr : &found->second.first;
  }

 private:
  std::map<std::pair<InstanceId, Measure>, std::pair<Reading, Instant>> all_;
};

}  // namespace muster::failover
