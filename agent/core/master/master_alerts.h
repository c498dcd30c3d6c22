// The alerting of a master: the configuration in force, QuorumLost, and the coordinator's
// dispatcher.
//
// A core; owned by Master, which proposes the dispatcher's commands and reports how they ended.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "agent/core/coordinator/coordinator.h"
#include "agent/core/events.h"
#include "agent/core/master/client_alerts.h"
#include "agent/core/master/master_options.h"
#include "alerting/availability_rules.h"
#include "alerting/check_alerts.h"
#include "alerting/dispatcher.h"
#include "alerting/lone_alert.h"
#include "alerting/node/workload_rules.h"
#include "alerting/problems/component_alerts.h"
#include "alerting/problems/incidents.h"
#include "alerting/rules.h"

namespace muster::agent {

class MasterAlerts {
 public:
  // Pre: `options` outlives it.
  MasterAlerts(const MasterOptions& options, NodeName self, Emit emit);

  // --- the configuration ---
  bool follow_configuration(const ClusterState& state);  // true: it has changed
  void on_secrets_changed();
  void on_settings(const alerting::DeliveryOptions& configured, const ClusterState& state);
  [[nodiscard]] const alerting::DeliveryOptions& in_force() const { return in_force_; }

  // --- on every master ---
  [[nodiscard]] bool is_evaluation_due(Instant now) const { return now >= next_evaluation_; }
  // True: evaluate now. With many alerts that is put off a little, so that changes share one.
  [[nodiscard]] bool on_state_changed(Instant now) {
    if (now < not_before_) next_evaluation_ = std::min(next_evaluation_, not_before_);
    return now >= not_before_;
  }
  void rest_until(Instant until) {
    not_before_ = std::max(not_before_, until);
    next_evaluation_ = std::max(next_evaluation_, until);
  }
  void evaluate_own(std::optional<WallTime> quorum_lost_since, const ClusterState& state,
                    WallTime wall, Instant now);
  void deliver_own(WallTime wall, Instant now);
  void on_delivery(const DeliveryEnded& event, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;

  // --- while it coordinates; `version`: in which all masters read alerts ---
  void begin(raft::Term term, const ClusterState& state, std::uint32_t version, WallTime wall,
             Instant now);
  void end() { role_.reset(); }
  // `aborts`: why the planner is suspended; null: it is not. Pre: begin().
  void evaluate_cluster(const ClusterState& state, Coordinator& coordinator,
                        const alerting::Surroundings& around, const AbortHistory* aborts,
                        WallTime wall, Instant now);
  // About rules on workloads that have nothing to evaluate.
  [[nodiscard]] std::vector<std::string> workload_rule_warnings() const;
  void on_node_alerts(const NodeName& node, const rpc::NodeAlerts& alerts);
  void on_own_rules_evaluated();

  struct Step {
    bool asks_quorum = false;  // whether it still leads: on_confirmed() follows
    std::vector<Command>
        commands;  // to be proposed for `term`: on_proposed() follows if there are any
    raft::Term term = 0;
  };
  // `unwritable`: nothing can be recorded, and it notifies all the same. Pre: begin().
  [[nodiscard]] Step step(const ClusterState& state, std::uint32_t version, bool unwritable,
                          WallTime wall, Instant now);
  void on_confirmed(bool leads) { role_->confirmed = leads; }   // Pre: likewise
  void on_proposed(std::size_t count) { role_->open = count; }  // Pre: likewise
  void on_written(raft::Term term, bool done);                  // one of them

 private:
  struct Role {
    std::unique_ptr<alerting::Dispatcher> dispatcher;  // never null
    raft::Term term = 0;
    std::uint32_t version = 0;  // in which alerts are recorded; it never falls
    WallTime since{};
    Instant evaluates_from{};
    std::size_t open = 0;             // of its commands that are proposed
    std::optional<bool> written{};    // all of those that are done
    std::optional<bool> confirmed{};  // the answer to its question
    alerting::Notables notables{};
    alerting::AvailabilityRules availability{};
    alerting::CheckAlerts checks{};
    alerting::ComponentAlerts components{};
    alerting::Incidents incidents{};
    std::optional<ClientAlerts> clients{};  // these two are always there
    std::optional<alerting::WorkloadRules> workload_rules{};
  };
  void evaluate_workloads(const ClusterState& state, Coordinator& coordinator, WallTime wall,
                          Instant now, std::vector<alerting::Alert>& alerts);

  const MasterOptions& options_;
  NodeName self_;
  Emit emit_;
  alerting::DeliveryOptions configured_;  // by muster.yaml
  alerting::DeliveryOptions in_force_;
  // AlertDocument::revision and applied_at of that. Nothing: it is to be read again.
  std::optional<std::pair<std::uint64_t, WallTime>> revision_;
  alerting::LoneAlert quorum_lost_{in_force_};
  std::optional<std::vector<std::string>> stopping_;  // workloads, while there is no quorum
  Instant next_evaluation_ = kNever;
  Instant not_before_{};  // for a change of the state
  std::optional<Role> role_;
};

}  // namespace muster::agent
