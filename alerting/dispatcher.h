// What does the coordinator do about alerts?
//
// A core; one for each term. All that fires goes into the replicated state first
// (alerting/intake.h), and from there to receivers (pipeline.h) and Alertmanagers (forwarding.h),
// so that the next coordinator goes on in mid-sentence. While a master is older than kAlertingSince
// there are only the cluster's own alerts, and they are written down as that one reads them.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "alerting/forwarding.h"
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
  // Of a new coordinator's time, for so long at most what may be inhibited waits for the nodes that
  // have not said yet what fires there.
  static constexpr Duration kNodesAwaited = std::chrono::seconds(10);

  // `self`: the coordinator's node. `version`: of commands that all masters read.
  Dispatcher(DeliveryOptions options, NodeName self, const ClusterState& state,
             std::uint32_t version, Instant now);

  void configure(DeliveryOptions options);
  void of_cluster(std::vector<Alert> firing);  // all: alerting::evaluate(), at least once a second
  void of_node(const NodeName& node, const rpc::NodeAlerts& said);
  void on_own_rules_evaluated() { own_evaluated_ = true; }
  void on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, WallTime wall, Instant now);
  // Of all commands of the last take_commands(). What was not written is asked for again.
  void on_written(bool written, Instant now);
  // Before each step() while disks are full: people are told all the same, and the masters later.
  void go_on_unwritten(WallTime wall, Instant now);

  // After each of the above, each change of the state, and at deadline(). Cheap when nothing is
  // due.
  void step(const ClusterState& state, std::uint32_t version, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;
  // To be proposed in this order. None while on_written() is owed.
  [[nodiscard]] std::vector<CommandBody> take_commands(Instant now);
  // True: a quorum is to confirm from now on that this master leads. One on_confirmed() answers.
  [[nodiscard]] bool take_question(Instant now);
  void on_confirmed(bool leads, Instant now) { leader_lease_.on_answer(leads, now); }
  [[nodiscard]] std::vector<Deliver> take_deliveries() { return std::exchange(deliveries_, {}); }

 private:
  void restore(WallTime wall, Instant now);  // what earlier coordinators have sent; once
  void upgrade(const ClusterState& state);
  [[nodiscard]] std::vector<std::uint64_t> take_waiting();  // flows, for a note
  void follow(const ClusterState& state, WallTime wall, Instant now);
  void follow_cluster(WallTime wall, Instant now);
  void fire(const std::string& id, Alert alert);
  void over(const std::string& id, const Labels& labels, WallTime at, Instant now);
  void expire(WallTime wall);
  void await_nodes(const ClusterState& state, Instant now);
  [[nodiscard]] bool is_muted(const std::string& id, const Alert& alert) const;
  [[nodiscard]] bool is_held(Instant now);
  void tell_muted();
  void mute_anew(const ClusterState& state, WallTime wall, Instant now);
  void send_noted(const ClusterState& state, WallTime wall, Instant now);
  void drain(const ClusterState& state);
  void write_in_parts(Note note);
  void write_in_old_words(const std::string& id);
  void beat(const ClusterState& state, Instant now);

  DeliveryOptions options_;
  NodeName self_;
  bool old_;                // a master is older than kAlertingSince
  bool changed_ = true;     // the document
  bool evaluated_ = false;  // of_cluster() has come once: before, nothing is sent
  bool restored_ = false;
  Intake intake_;
  Pipeline pipeline_;
  std::optional<Forwarding> forwarding_;
  CowMap<std::string, AlertRecord> followed_;  // what pipeline_ knows; not while old_
  std::vector<std::string> ended_;             // by what was written since
  std::optional<std::vector<Alert>> cluster_;  // of_cluster(), not looked at yet
  WallTime expires_{};                         // no posted alert before
  Muting muting_;
  bool muting_stale_ = true;
  Instant muted_at_{};
  SilenceMatching silences_;
  // While alerts wait to be matched against silences, nothing is sent until then. Afterwards those
  // alerts count as muted.
  Instant held_until_ = kNever;
  Instant answers_due_ = kNever;  // the pipeline learns what has been matched since
  std::set<NodeName> awaited_;
  Instant awaited_until_;
  std::deque<CommandBody> outbox_;
  std::vector<std::uint64_t> noting_;  // flows that wait for what is in outbox_
  struct Writing {
    std::size_t commands = 0;  // the first of outbox_
    std::vector<std::uint64_t> flows{};
    Instant at{};
  };
  std::optional<Writing> writing_;
  std::vector<std::uint64_t> noted_;  // flows that wait for nothing but mandate_
  LeaderLease leader_lease_;
  bool failing_ = false;    // the last commands were not written
  bool unwritten_ = false;  // go_on_unwritten(), until something is written again
  Instant write_at_{};      // not before
  // Since the last heartbeat:
  bool own_evaluated_ = false;
  bool written_ = false;
  bool write_asked_ = false;
  bool beat_due_ = false;
  Instant beat_at_{};
  std::vector<Deliver> deliveries_;
};

}  // namespace muster::alerting
