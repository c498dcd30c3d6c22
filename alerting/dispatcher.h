// Runs the coordinator's alerting: records alerts, mutes them, and sends notifications.
//
// A core; one for each term. Every firing alert is first written to the replicated state
// (alerting/intake.h). From there it goes to receivers (pipeline.h) and Alertmanagers
// (forwarding.h), so the next coordinator can continue where this one stopped.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "alerting/alert_outbox.h"
#include "alerting/forwarding.h"
#include "alerting/heartbeat_schedule.h"
#include "alerting/intake.h"
#include "alerting/leader_lease.h"
#include "alerting/muting.h"
#include "alerting/pipeline.h"
#include "alerting/silence_matching.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/rpc.h"

namespace muster::alerting {

class Dispatcher {
 public:
  // A new coordinator holds back alerts that may be inhibited until all nodes have reported their
  // firing alerts, but at most for this long.
  static constexpr Duration kNodesAwaited = std::chrono::seconds(10);

  // `self` is the coordinator's node.
  Dispatcher(DeliveryOptions options, NodeName self, const ClusterState& state, Instant now);

  void configure(DeliveryOptions options);
  // Takes the complete result of alerting::evaluate(). Call at least once a second.
  void of_cluster(std::vector<Alert> firing);
  void of_node(const NodeName& node, const rpc::NodeAlerts& report);
  void on_own_rules_evaluated() { heartbeat_.on_rules_evaluated(); }
  void on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, WallTime wall, Instant now);
  // Reports the result for all commands of the last take_commands(). Commands that were not written
  // are returned again later.
  void on_written(bool written, Instant now);
  // Call before each step() while the masters' disks are full. Receivers are still notified, and
  // the changes are written later.
  void continue_without_writes(WallTime wall, Instant now);

  // Call after each of the functions above, after each change of the state, and at deadline().
  // Cheap when nothing is due.
  void step(const ClusterState& state, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;
  // Returns the commands to propose, in order. Returns none while on_written() is outstanding.
  [[nodiscard]] std::vector<CommandBody> take_commands(Instant now);
  // If this returns true, the caller must ask a quorum whether this master is still the leader, and
  // report the answer with one call of on_confirmed().
  [[nodiscard]] bool take_leadership_query(Instant now);
  void on_confirmed(bool leads, Instant now) { leader_lease_.on_answer(leads, now); }
  [[nodiscard]] std::vector<Deliver> take_deliveries() { return std::exchange(deliveries_, {}); }

 private:
  void restore(WallTime wall, Instant now);  // loads, once, what earlier coordinators have sent
  void follow(const ClusterState& state, WallTime wall, Instant now);
  void fire(const std::string& id, Alert alert);
  void forward(const std::string& id, const AlertRecord& alert);
  void resolve(const std::string& id, const Labels& labels, WallTime at, Instant now);
  void expire(WallTime wall);
  void await_nodes(const ClusterState& state, Instant now);
  [[nodiscard]] bool is_muted(const std::string& id, const Alert& alert) const;
  [[nodiscard]] bool is_held(Instant now);
  void apply_muting();
  void refresh_muting(const ClusterState& state, WallTime wall, Instant now);
  void send_noted(const ClusterState& state, WallTime wall, Instant now);
  void drain(const ClusterState& state);
  [[nodiscard]] std::optional<Duration> heartbeat_interval() const;  // nullopt if none are sent
  void send_heartbeat(const ClusterState& state, Instant now);

  DeliveryOptions options_;
  bool changed_ = true;     // the alerting configuration has changed
  bool evaluated_ = false;  // of_cluster() was called; nothing is sent before that
  bool restored_ = false;
  Intake intake_;
  Pipeline pipeline_;
  std::optional<Forwarding> forwarding_;
  // The alerts that pipeline_ knows.
  CowMap<std::string, AlertRecord> followed_;
  std::optional<std::vector<Alert>> cluster_;  // the last of_cluster() input, until it is processed
  WallTime expires_{};  // no alert posted through the API expires before this time
  Muting muting_;
  bool muting_stale_ = true;
  Instant muted_at_{};
  SilenceMatching silences_;
  // While alerts are waiting to be matched against silences, nothing is sent before this time.
  // After it, the alerts that are still waiting count as muted.
  Instant held_until_ = kNever;
  Instant matches_due_ = kNever;  // when the pipeline gets the latest results of silence matching
  std::set<NodeName> awaited_;
  Instant awaited_until_;
  AlertOutbox outbox_;
  LeaderLease leader_lease_;  // the ready flows of outbox_ send only while this lease holds
  bool unwritten_ = false;    // set by continue_without_writes() until a write succeeds
  HeartbeatSchedule heartbeat_;
  std::vector<Deliver> deliveries_;
};

}  // namespace muster::alerting
