// What makes a node a master? The log, the state, and the coordinator's role when it is elected.
//
// A core; owned by Node on masters only. It composes the classes among its members, and carries
// what one of them decides to the next: master_settle.cpp has the order.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "agent/core/coordinator/coordinator.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/core/master/cluster_formation.h"
#include "agent/core/master/decision_notices.h"
#include "agent/core/master/disk_comparison.h"
#include "agent/core/master/disk_quorum.h"
#include "agent/core/master/key_rotation.h"
#include "agent/core/master/leader_watch.h"
#include "agent/core/master/log_disk.h"
#include "agent/core/master/master_alerts.h"
#include "agent/core/master/master_links.h"
#include "agent/core/master/master_options.h"
#include "agent/core/master/proposals.h"
#include "agent/core/master/quorum_reads.h"
#include "agent/core/master/replica.h"
#include "agent/core/master/secret_upkeep.h"
#include "agent/core/master/voter_changes.h"
#include "agent/core/master/work_pauses.h"
#include "alerting/recurring_silences.h"
#include "failover/consensus/raft_engine.h"
#include "failover/leases/named_leases.h"
#include "failover/leases/session_timers.h"

namespace muster::agent {

struct LeaderKnown {  // empty: unknown
  NodeName leader;
};
struct MasterHint {  // the stream of this node broke
  NodeName node;
};
struct Leading {  // this master became the coordinator
  std::uint64_t term = 0;
};
struct MasterMoved {};  // this master has a leader, and an address that other nodes may not know
using MasterEffect = std::variant<Effect, LeaderKnown, MasterHint, Leading, MasterMoved>;

class Master {
 public:
  Master(MasterOptions options, const NodeInfo& self, rpc::Hello hello, raft::Stored stored,
         Codec codec, const WallAnchor& wall, StreamIds& ids, std::uint64_t seed, Instant now);
  Master(const Master&) = delete;
  Master& operator=(const Master&) = delete;

  void start(Instant now);

  // --- links to other masters ---
  [[nodiscard]] bool owns(StreamId stream) const { return links_.owns(stream); }
  [[nodiscard]] NodeName peer_of(StreamId stream) const { return links_.peer_of(stream); }
  [[nodiscard]] std::vector<StreamId> streams() const { return links_.streams(); }
  void on_reached(StreamId stream, Instant now) { links_.on_reached(stream, now); }
  void on_opened(StreamId stream) { links_.on_opened(stream); }
  void on_nobody_listens(StreamId stream, Instant now);
  void on_link_closed(StreamId stream, Instant now) { links_.on_closed(stream, now); }
  void on_link_frame(StreamId stream, const rpc::Frame& frame, Instant now);

  // --- accepted streams, after their Hello was found good ---
  void on_agent(StreamId stream, const NodeName& node, Instant now);
  // `vouched`: what the peer says of who asks is believed.
  void on_agent_frame(StreamId stream, const rpc::Frame& frame, bool vouched, Instant now);
  // Whether routine reports wait for a tick that is a few milliseconds away.
  [[nodiscard]] bool gathers_reports() const { return work_pauses_.reports_due() != kNever; }
  void on_agent_closed(StreamId stream);
  // `id`: of the sender's log. `rpc`: where membership says that `from` listens; may be empty.
  void on_consensus(const NodeName& from, MasterId id, const Address& rpc,
                    const raft::Message& message, Instant now);
  void on_master_hello(const NodeName& from, MasterId log);
  // The answer to the Hello of another master.
  [[nodiscard]] rpc::HelloReply reply_to_master(const NodeName& from) const;
  void tell_masters(rpc::HelloReply& reply) const;  // who they are, in which cluster

  void on(const StreamProgress& event, Instant now);
  void on(const InputDelayed& event, Instant now) { coordinator_.on_input_delay(event.delay, now); }
  void on(const LongTurn& event, Instant now);
  void on(const LogDurable& event, Instant now);
  void on(const LogHealth& event, Instant now);
  void on(const SnapshotEncoded& event, Instant now);
  void on(const DeliveryEnded& event, Instant now);
  void on(const SettingsChanged& event, Instant now);
  void on_own_rules_evaluated(Instant now);
  void on_stopping(Instant now);  // this agent was asked to leave or to restart
  void on_sighting(const NodeName& node, const Sighting& sighting);
  void on_masters_gossiped(const std::vector<rpc::MasterAddress>& masters);
  void on_masters_reported(const std::vector<rpc::MasterAddress>& masters);  // by the coordinator
  // Writes and reads of this node's own clients, whom it has checked. Pre: active(). A write and a
  // change end in one WriteDone, a read in one AnswerRead or one ReadDone.
  void write(std::uint64_t request, Command command, Instant now);
  void read(std::uint64_t request, const rpc::Read& read, Instant now);
  void change_masters(std::uint64_t request, rpc::MasterChange change, const NodeName& name,
                      Instant now);
  // Of this node's own clients; each ends in one WriteDone. Pre: active().
  void join(std::uint64_t request, const rpc::Join& join, Instant now);
  void rotate(std::uint64_t request, rpc::Rotation rotation, Instant now);
  void certify(std::uint64_t request, const rpc::CertifyUser& ask, Instant now);
  // Of a node that registers or renews. A certificate that is not on record is recorded.
  void on_certificate_shown(const PeerIdentity& peer, Instant now);
  // `peer`: who is at the other end of the stream, proven; none: a plain cluster.
  void on_renew(StreamId stream, const std::optional<PeerIdentity>& peer, const rpc::Renew& renew,
                Instant now);
  [[nodiscard]] bool active() const { return coordinating_.has_value(); }  // it is the coordinator
  // Who should lead in place of this coordinator when it goes; 0: there is nobody, or it is none.
  [[nodiscard]] MasterId successor(Instant now, bool in_turn = false,
                                   const NodeName& only = {}) const;
  [[nodiscard]] raft::Term term() const { return engine_->term(); }
  [[nodiscard]] raft::Index commit() const { return engine_->commit_index(); }
  [[nodiscard]] const ClusterState& state() const {
    return replica_.state();
  }  // until the next event

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<MasterEffect> take_effects();

  [[nodiscard]] MasterView view() const;
  [[nodiscard]] raft::Index applied() const { return engine_->applied_index(); }
  // This master's state holds all that had been agreed on then. kNever: it leads; nothing: that is
  // not known of any moment since its start.
  [[nodiscard]] std::optional<Instant> leader_contact() const { return engine_->leader_contact(); }
  [[nodiscard]] bool disk_failing() const { return disk_.failing(); }
  // It coordinates, and too few disks keep what is agreed on: alerts are told without a record.
  [[nodiscard]] bool is_unwritable() const { return disks_.is_lost(); }
  [[nodiscard]] const Electorate& electorate() const { return electorate_; }
  [[nodiscard]] MasterId id() const { return links_.hello().master_id; }
  // Whether `name`, with this log, is a master, as far as is known here.
  [[nodiscard]] bool is_master(const NodeName& name, MasterId log) const;
  // Its disk is empty, and it does not know yet whether to begin a cluster or to join one.
  [[nodiscard]] bool forming() const { return formation_.has_value(); }
  // Its log has no word of any cluster: a founder's bootstrap entry says nothing.
  [[nodiscard]] bool is_blank() const { return forming() || engine_->last_index() <= 1; }
  // This agent has found a coordinator, which knows whether a master that forms is among those that
  // it leads.
  void ask_coordinator(const NodeName& coordinator, Instant now);
  // This one has a vote, or is on the way to one; a new one that was not added yet has none.
  [[nodiscard]] bool belongs() const;
  // Who speaks of an older state of the cluster does not know yet whether it does.
  [[nodiscard]] raft::Index membership_index() const {
    return std::max(state().index, engine_->configuration_index());
  }

 private:
  // What it has only while it is the coordinator.
  struct Coordinating {
    failover::NamedLeases leases;
    failover::SessionTimers sessions;
    DiskComparison disks;
    Instant yield_not_before{};
    bool alerts_await_clocks = false;  // an evaluation was left out for that
    alerting::RecurringSilences silences{};
    Instant since{};
  };

  // master_settle.cpp
  void settle(Instant now);
  void settle_soon(Instant now);
  bool drain_engine(Instant now);
  bool drain_links(Instant now);
  bool drain_coordinator(Instant now);
  void follow_alerting();
  void evaluate_alerts(Instant now);
  void add_voters(alerting::AvailabilityContext& context, WallTime wall, Instant now) const;
  [[nodiscard]] bool is_alone() const;  // it has no quorum, and reaches no other master
  void update_watch(Instant now);
  bool step_alerts(Instant now);  // false: nothing was proposed
  void pause_until(Instant until);
  void submit_own_commands(Instant now);
  void on(const failover::Applied& applied, DecisionNotices& decisions, Instant now);
  void on(const failover::Restore& restore, Instant now);
  void on(const failover::WantSnapshot& want);
  void on(const failover::RoleChanged& role, Instant now);
  void on(const failover::ProposalFailed& failed);
  void on(const failover::EngineFailed& stopped);
  void measure(const Command& command);
  void resume_planner();
  [[nodiscard]] Instant watched_until(Instant now) const;
  void take_over(raft::Term term, Instant now);
  void bring_founding();
  void step_down(Instant now);

  // master_requests.cpp
  // Who shows this token. Nothing: the peer is believed, and shows none.
  [[nodiscard]] Result<std::optional<Actor>> authorize(std::string_view authorization, bool vouched,
                                                       Role role, Instant now,
                                                       std::string_view pinged = {}) const;
  void write_from(StreamId stream, const rpc::Write& write, bool vouched, Instant now);
  void read_from(StreamId stream, const rpc::Read& read, bool vouched, Instant now);
  void change_from(StreamId stream, const rpc::ChangeMasters& change, bool vouched, Instant now);
  void join_from(StreamId stream, const rpc::Join& join, bool vouched, Instant now);
  void rotate_from(StreamId stream, const rpc::Rotate& rotate, bool vouched, Instant now);
  void certify_from(StreamId stream, const rpc::CertifyUser& ask, bool vouched, Instant now);
  void issue(const Asker& asker, Result<Issuing::Signed> made, const Actor& by, Instant now);
  void join(const Asker& asker, const rpc::Join& join, Instant now);
  void begin_rotation(const Origin& origin, rpc::Rotation rotation, Instant now);
  void submit(const Origin& origin, Command command, Instant now);
  // Drops those that cannot be kept in the log, and logs `dropped` with the cause. Returns how many
  // were proposed.
  std::size_t propose_all(const Origin& origin, const std::vector<Command>& commands,
                          const char* dropped, Instant now);
  void propose(std::vector<Proposal> proposals, Instant now);
  void finish(const Origin& origin, const Result<Outcome>& result,
              std::size_t text_max = kEventTextBytesMax);
  void tell(const Asker& asker, const Result<Outcome>& result);
  void on(const failover::ReadReady& ready, Instant now);
  void on(const failover::ReadFailed& failed);
  bool on_confirmed(std::uint64_t read, bool leads);  // false: it is another read

  // master_masters.cpp
  void follow(ClusterFormation::Verdict verdict, Instant now);
  void on(const LinkRefused& refused, Instant now);
  [[nodiscard]] bool has_acknowledged(const NodeName& master) const;
  void refresh_electorate();
  void learn_leader();
  void on(const failover::ChangeDone& done);
  void on(const failover::ChangeFailed& failed);
  void on(const failover::TransferDone& done);
  void on(const failover::TransferFailed& failed);
  [[nodiscard]] std::vector<ServerView> servers_view() const;
  void publish_facts();
  void yield_lead(Instant now);
  void watch_workers(Instant now);
  void follow_holder(Instant now);

  // master_moves.cpp
  void search(Instant now);

  [[nodiscard]] WallTime cluster_time(Instant now) {
    return coordinator_.time(state(), wall_.wall_at(now), now);
  }
  void hint(const NodeName& node, Instant now);
  void watch_disk(Instant now);
  void watch_leader(Instant now);
  void emit(Effect effect) { effects_.emplace_back(std::move(effect)); }
  [[nodiscard]] Emit emitter() {
    return [this](Effect effect) { emit(std::move(effect)); };
  }
  [[nodiscard]] VoterChanges::Context voter_context() { return {state(), *engine_, coordinator_}; }

  const MasterOptions options_;
  const NodeInfo self_;
  Rng rng_;
  const WallAnchor& wall_;
  std::vector<MasterEffect> effects_;
  // --- consensus ---
  Electorate electorate_;
  MasterLinks links_;  // its Hello has the id of this log
  std::optional<ClusterFormation> formation_;
  std::unique_ptr<failover::RaftEngine> engine_;  // another one if the log begins again; never null
  Replica replica_;
  Proposals proposals_;
  QuorumReads reads_;
  VoterChanges voters_;
  LeaderWatch leader_;
  LogDisk disk_;
  DiskQuorum disks_;
  // --- what is decided with it ---
  Coordinator coordinator_;
  AbortBreaker breaker_;
  std::optional<Coordinating> coordinating_;
  Issuing issuing_;
  KeyRotation rotation_;
  SecretUpkeep upkeep_;
  MasterAlerts alerts_;
  WorkPauses work_pauses_;
  bool facts_due_ = false;
};

}  // namespace muster::agent
