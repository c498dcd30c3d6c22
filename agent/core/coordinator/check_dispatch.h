// The coordinator's side of health checks: assigns each check to nodes, collects their reports, and
// writes the changes of each check's state.
//
// A core; owned by Coordinator for one term. Its data is not replicated: after an election the
// agents report again. With many checks or nodes, the work is spread over several steps.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"
#include "base/pacer.h"
#include "health/checks/checkers.h"

namespace muster::agent {

class CheckDispatch {
 public:
  // Pre: the references outlive this object.
  CheckDispatch(const CoordinatorOptions& options, const AgentSessions& sessions,
                CoordinatorEffects& effects)
      : options_(options), sessions_(sessions), effects_(effects) {}

  // How long there was no coordinator before this term.
  void set_unwatched(Duration time) { takeover_.unwatched = time; }
  void on_registered() { revisit_all(); }
  void on_reports(StreamId stream, const NodeName& node, const CheckReports& reports,
                  WallTime wall);
  void on_batch_failed();

  // Follows the applied state, and sends agents the orders to start or stop checks.
  void step(const ClusterState& state, WallTime wall, Instant now);
  [[nodiscard]] bool may_have_changes() const {
    return !to_judge_.empty() || !workloads_to_sync_.empty() || !overdue_.empty();
  }
  // `state` includes the earlier commands of the same batch.
  [[nodiscard]] std::vector<CommandBody> take_changes(const ClusterState& state, WallTime wall);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] const CheckObservations& observations() const { return observations_; }

 private:
  // A pass that assigns all checks again, in name order and wrapping around.
  struct Revisit {
    std::size_t left = 0;
    std::string from{};
  };

  struct Takeover {
    WallTime began{};                        // start of this term
    Duration unwatched{};                    // the time without a coordinator before that
    Instant awaits_pings_until = kNever;     // kNever once the wait is over
    std::set<std::string> awaiting_pings{};  // overdue heartbeat checks
  };

  void follow(const ClusterState& state);
  void follow_check(const CheckRecord* was, const CheckRecord* is);
  void revisit_all() { revisit_.left = checks_.size(); }
  void follow_message(const CheckRecord& record, const NodeName& node, CheckObservation& seen);
  // Assigns the check to the nodes that should run it, or to none if the check was deleted.
  void assign(const std::string& name);
  // Assigns the checks again whose planned downtime has ended. Their stamp changes, so each node
  // runs them at once, and earlier results no longer count.
  void follow_downtimes(WallTime wall);
  [[nodiscard]] std::uint64_t stamp_of(const CheckSpec& spec) const;
  [[nodiscard]] CheckOrder order_of(const CheckSpec& spec) const;
  // True if an agent may still deliver a ping that arrived while there was no coordinator.
  [[nodiscard]] bool may_have_kept_ping(const CheckRecord& record) const;
  CheckOrders& outbox_of(StreamId stream);
  void answer_repairs(const ClusterState& state, WallAnchor now);
  void add_endpoint_checks(const ClusterState& state, const std::string& workload,
                           std::vector<CommandBody>& out) const;

  const CoordinatorOptions& options_;
  const AgentSessions& sessions_;
  CoordinatorEffects& effects_;
  // From the state that follow() saw last.
  CowMap<std::string, CheckRecord> checks_;
  CowMap<std::string, SecretRecord> secrets_;
  CowMap<std::string, WorkloadRecord> workloads_;
  std::uint64_t followed_ = 0;  // log index of that state
  health::CheckerChoice choice_;

  CheckObservations observations_;
  std::set<std::string> to_assign_;
  Revisit revisit_;
  std::set<std::string> to_judge_;
  // Checks in `to_judge_` for which a new message alone counts as a change.
  std::set<std::string> to_reword_;
  std::set<std::string> workloads_to_sync_;    // their endpoint checks may be out of date
  std::vector<std::string> workloads_synced_;  // workloads that the last batch synced
  // The times at which a heartbeat check fails, or the service of a failing check is deregistered.
  std::set<std::pair<WallTime, std::string>> deadlines_;
  std::set<std::pair<WallTime, std::string>> downtime_ends_;  // those after `wall_`
  WallTime wall_{};                                           // when follow_downtimes() last ran
  Instant next_deadline_ = kNever;
  std::set<std::string> overdue_;  // checks whose services are to be deregistered
  Takeover takeover_;
  std::vector<std::pair<std::string, NodeName>> repairs_asked_;  // check and node, since step()
  std::map<StreamId, CheckOrders> outbox_;
  Pacer pacer_;
};

}  // namespace muster::agent
