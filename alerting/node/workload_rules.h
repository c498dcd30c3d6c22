// Evaluates the alert rules that name a workload, using values summed over its instances.
//
// A core; one for each term of a coordinator.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "alerting/node/evaluator.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class WorkloadRules {
 public:
  // Fails with Unavailable if there is no value yet. Any other error explains why there is no
  // value.
  using Read = std::function<Result<double>(const std::string& workload, const muster::Measure&)>;

  explicit WorkloadRules(EvaluatorOptions options);

  // Appends the firing alerts to `alerts`. Call about once a second.
  void evaluate(const std::vector<NodeRule>& rules, const ClusterState& state, const Read& read,
                WallTime now, std::vector<Alert>& alerts);
  // By workload, the metrics that must be collected from its instances.
  [[nodiscard]] const std::map<std::string, std::set<muster::Measure>>& wanted() const {
    return wanted_;
  }
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }
  void on_rules_changed() { is_configured_ = false; }

 private:
  void configure(const std::vector<NodeRule>& rules, const ClusterState& state);
  [[nodiscard]] Families read_all(const std::vector<NodeRule>& rules, const ClusterState& state,
                                  const Read& read);

  Evaluator evaluator_;
  std::set<std::string> absent_;  // workloads that rules name but that do not exist
  bool is_configured_ = false;
  bool has_resumed_ = false;
  WallTime began_{};
  WallTime evaluated_at_{};
  std::map<std::string, std::set<muster::Measure>> wanted_;
  std::vector<std::string> warnings_;
};

}  // namespace muster::alerting
