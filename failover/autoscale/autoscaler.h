// Computes how many instances a workload needs from its measured load.
//
// Core; the coordinator has one for each workload with `scale`. The rules are those of Kubernetes'
// HorizontalPodAutoscaler with its default behaviour; docs/reference/rollouts.md lists them.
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

struct Observed {                         // the measurements for one ScaleTarget
  std::map<InstanceId, double> values{};  // of ready instances; Prometheus gives one in total
  std::uint32_t silent = 0;               // ready instances without a value
  std::uint32_t unready = 0;              // includes instances that are not placed yet
  std::string problem{};                  // the error of the first failed measurement
  bool operator==(const Observed&) const = default;
};

struct Recommendation {  // the instance count that one ScaleTarget asks for
  ScaleTarget of;
  Observed seen{};
  std::optional<std::uint32_t> replicas{};  // nullopt if the metric has no value
  std::string formula{};                    // human-readable
};

struct Scaling {
  std::uint32_t replicas = 0;  // the new instance count
  std::vector<Recommendation> recommendations{};
  std::string why{};      // the formula of the highest recommendation
  std::string held{};     // why the count differs from that recommendation; empty if it does not
  std::string problem{};  // a measurement error, which prevents scaling down
};
using Scalings = std::map<std::string, Scaling>;  // by workload

class Autoscaler {
 public:
  // A new autoscaler has no history, so it does not scale down during its first kScaleDownWindow.
  Autoscaler(std::uint32_t replicas, Instant now)
      : replicas_(replicas), recommendations_{{now, replicas}} {}

  struct Situation {
    std::uint32_t replicas = 0;    // the current instance count
    std::vector<Observed> seen{};  // one for each of ScaleSpec::metrics
    bool rolls = false;            // a rollout is open: do not scale down
    bool no_room = false;          // no node has room: do not scale up
  };
  [[nodiscard]] Scaling decide(const ScaleSpec& spec, Situation situation, Instant now);

 private:
  [[nodiscard]] std::uint32_t highest_in_window(std::uint32_t recommendation, Instant now);
  [[nodiscard]] std::uint32_t scale_up_limit(std::uint32_t replicas, Instant now);

  std::uint32_t replicas_;  // the instance count at the last decision
  Instant evaluated_at_{};
  // Recent recommendations in descending order, each with the last time that it was made.
  std::deque<std::pair<Instant, std::uint32_t>> recommendations_;
  // Changes of the instance count within kScaleUpPeriod.
  std::deque<std::pair<Instant, std::int64_t>> changes_;
};

}  // namespace muster::failover
