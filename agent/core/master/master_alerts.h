// Runs alerting on a master: the current alerting configuration, the QuorumLost alert, and the
// coordinator's dispatcher.
//
// A core; owned by Master, which proposes the dispatcher's commands and reports their results.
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
#include "agent/core/master/watch_feed.h"
#include "alerting/availability_rules.h"
#include "alerting/check_alerts.h"
#include "alerting/dispatcher.h"
#include "alerting/node/workload_rules.h"
#include "alerting/problems/component_alerts.h"
#include "alerting/problems/incidents.h"
#include "alerting/quorum_alert_sender.h"
#include "alerting/rules.h"

namespace muster::agent {

class MasterAlerts {
 public:
  // Pre: `options` outlives this object.
  MasterAlerts(const MasterOptions& options, NodeName self, Emit emit, std::string zone = {});

  // --- the configuration ---
  bool follow_configuration(const ClusterState& state);  // true if it has changed
  void on_secrets_changed();
  void on_settings(const alerting::DeliveryOptions& configured, const ClusterState& state);
  [[nodiscard]] const alerting::DeliveryOptions& in_force() const { return in_force_; }
  // Finds the node rules that no agent can evaluate, and the workload rules that have no data.
  void update_rule_warnings(const AgentSessions& sessions);
  [[nodiscard]] const RuleWarnings& rule_warnings() const { return rule_warnings_; }

  // --- on every master ---
  [[nodiscard]] bool is_evaluation_due(Instant now) const { return now >= next_evaluation_; }
  // Returns true if the alerts should be evaluated now. With many alerts the evaluation is delayed
  // a little, so that it covers several changes.
  [[nodiscard]] bool on_state_changed(Instant now) {
    if (now < not_before_) next_evaluation_ = std::min(next_evaluation_, not_before_);
    return now >= not_before_;
  }
  void pause_until(Instant until) {
    not_before_ = std::max(not_before_, until);
    next_evaluation_ = std::max(next_evaluation_, until);
  }
  void evaluate_own(std::optional<WallTime> quorum_lost_since, bool is_alone,
                    const ClusterState& state, WallTime wall, Instant now);
  void deliver_own(WallTime wall, Instant now);
  void on_delivery(const DeliveryEnded& event, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;

  // --- on the coordinator; `version` is the command version that all masters can read ---
  void begin(raft::Term term, const ClusterState& state, WallTime wall, Instant now);
  void end() {
    role_.reset();
    watch_.end_term();
  }
  [[nodiscard]] WatchFeed& watch() { return watch_; }
  // `aborts` is why the planner is suspended, or null if it is not. Pre: begin() was called.
  void evaluate_cluster(const ClusterState& state, Coordinator& coordinator,
                        const alerting::AvailabilityContext& around, const AbortHistory* aborts,
                        WallTime wall, Instant now);
  void on_node_alerts(const NodeName& node, const rpc::NodeAlerts& alerts);
  void on_own_rules_evaluated();

  struct Step {
    bool asks_quorum = false;  // asks whether this master still leads; on_confirmed() must follow
    std::vector<Command>
        commands;  // To be proposed for `term`. If there are any, on_proposed() must follow.
    raft::Term term = 0;
  };
  // If `unwritable` is true, nothing can be recorded, but notifications are still sent. Pre for the
  // next three: begin() was called.
  [[nodiscard]] Step step(const ClusterState& state, std::uint32_t version, bool unwritable,
                          WallTime wall, Instant now);
  void on_confirmed(bool leads) { role_->confirmed = leads; }
  void on_proposed(std::size_t count) { role_->open = count; }
  void on_written(raft::Term term, bool done);  // one proposed command has finished

 private:
  struct Role {
    std::unique_ptr<alerting::Dispatcher> dispatcher;  // never null
    raft::Term term = 0;
    WallTime since{};
    Instant evaluates_from{};
    std::size_t open = 0;             // the dispatcher's commands that are in flight
    std::optional<bool> written{};    // whether all finished commands have succeeded
    std::optional<bool> confirmed{};  // whether a quorum has confirmed the leadership
    alerting::RuleCandidates notables{};
    alerting::AvailabilityRules availability{};
    alerting::CheckAlerts checks{};
    alerting::ComponentAlerts components{};
    alerting::Incidents incidents{};
    std::optional<ClientAlerts> clients{};  // this and `workload_rules` are always set
    std::optional<alerting::WorkloadRules> workload_rules{};
  };
  void evaluate_workloads(const ClusterState& state, Coordinator& coordinator, WallTime wall,
                          Instant now, std::vector<alerting::Alert>& alerts);

  const MasterOptions& options_;
  NodeName self_;
  Emit emit_;
  alerting::DeliveryOptions configured_;  // from muster.yaml
  alerting::DeliveryOptions in_force_;
  // StoredAlertingConfig::revision and applied_at of `in_force_`. Empty if the configuration must
  // be read again.
  std::optional<std::pair<std::uint64_t, WallTime>> revision_;
  RuleWarnings rule_warnings_;
  alerting::QuorumAlertSender quorum_lost_{in_force_};
  // The workloads that need a quorum; set while there is none.
  std::optional<std::vector<std::string>> stopping_;
  Instant lost_until_ = Instant::min();
  Instant held_until_{};    // QuorumLost is not sent before this time
  bool was_alone_ = false;  // at the last evaluation, without a quorum
  Instant next_evaluation_ = kNever;
  Instant not_before_{};  // earliest evaluation for a change of the state
  std::optional<Role> role_;
  WatchFeed watch_;
};

}  // namespace muster::agent
