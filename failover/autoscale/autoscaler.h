// How many instances does a workload need for what is measured of it?
//
// Core; one for each workload with `scale`, at the coordinator. The rules are those of Kubernetes'
// HorizontalPodAutoscaler with its default behaviour; docs/ROLLOUTS.md lists them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/model/workload.h"
#include "base/time.h"

namespace muster::failover {

inline constexpr Duration kScaleUpPeriod = std::chrono::seconds(15);
inline constexpr Duration kScaleDownWindow = std::chrono::minutes(5);

struct Observed {                         // of one ScaleTarget
  std::map<InstanceId, double> values{};  // of ready instances; from Prometheus one for all
  std::uint32_t silent = 0;               // ready, and without a value
  std::uint32_t unready = 0;              // also those that are not placed yet
  std::string problem{};                  // of the first whose measurement has failed
  bool operator==(const Observed&) const = default;
};

struct Wish {  // by one ScaleTarget
  ScaleTarget of;
  Observed seen{};
  std::optional<std::uint32_t> copies{};  // nothing: there is no value
  std::string formula{};                  // for people
};

struct Scaling {
  std::uint32_t copies = 0;  // from now on
  std::vector<Wish> wishes{};
  std::string why{};      // the formula of the highest wish
  std::string held{};     // why that is not the count; empty: it is
  std::string problem{};  // that keeps it from going down
};
using Scalings = std::map<std::string, Scaling>;  // by workload

class Autoscaler {
 public:
  // It knows nothing of the time before: nothing goes down for kScaleDownWindow.
  Autoscaler(std::uint32_t copies, Instant now) : copies_(copies), wishes_{{now, copies}} {}

  struct Situation {
    std::uint32_t copies = 0;      // the count now
    std::vector<Observed> seen{};  // one for each of ScaleSpec::metrics
    bool rolls = false;            // nothing goes down
    bool no_room = false;          // nothing goes up
  };
  [[nodiscard]] Scaling decide(const ScaleSpec& spec, Situation now_there, Instant now);

 private:
  [[nodiscard]] std::uint32_t highest_lately(std::uint32_t wish, Instant now);
  [[nodiscard]] std::uint32_t most_for_now(std::uint32_t copies, Instant now);

  std::uint32_t copies_;  // at the last look
  Instant looked_{};
  std::deque<std::pair<Instant, std::uint32_t>> wishes_;  // falling; the last time of each
  std::deque<std::pair<Instant, std::int64_t>> changes_;  // of the count, within kScaleUpPeriod
};

}  // namespace muster::failover
