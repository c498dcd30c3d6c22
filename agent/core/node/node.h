// What does one agent do about what happens to it?
//
// The composite of all cores of an agent: membership, the session with the coordinator, the
// workloads, and on masters the consensus. Sans-io and not thread-safe: the asio runtime drives it
// on the control thread, the simulator drives many in one loop. Everything that can happen is an
// Event (agent/core/events.h); everything that it can do is an Effect (agent/core/effects.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/core/instance/supervisor.h"
#include "agent/core/master/master.h"
#include "agent/core/node/accepted_streams.h"
#include "agent/core/node/assignment_receiver.h"
#include "agent/core/node/certificate_facts.h"
#include "agent/core/node/client_requests.h"
#include "agent/core/node/effect_queue.h"
#include "agent/core/node/floating_ip_holders.h"
#include "agent/core/node/known_cluster.h"
#include "agent/core/node/master_watcher.h"
#include "agent/core/node/membership.h"
#include "agent/core/node/own_drains.h"
#include "agent/core/node/own_health.h"
#include "agent/core/node/own_reports.h"
#include "agent/core/node/session.h"
#include "agent/core/node/shutdown.h"
#include "agent/core/node/trust.h"
#include "agent/core/renewing.h"
#include "agent/core/streams.h"
#include "api/view.h"
#include "base/model/identity.h"
#include "base/rng.h"
#include "base/time.h"
#include "base/wire/codec.h"
#include "discovery/directory.h"
#include "health/checks/reach_prober.h"
#include "health/membership/swim.h"

namespace muster::agent {

struct NodeOptions {
  std::string cluster;
  NodeInfo info;  // of this node
  bool insecure = false;
  bool secured = false;                 // streams prove who is at the other end
  std::map<NodeName, Address> masters;  // 1, 3 or 5, the same on every node
  std::uint64_t masters_digest = 0;
  std::vector<Address> join;  // gossip seeds
  health::SwimOptions swim;
  SessionOptions session;
  MasterOptions master;                       // mostly for when info.master
  std::optional<OwnCertificate> certificate;  // none: a plain cluster
  // For which the others wait for this agent when it restarts, before they replace its workloads.
  Duration return_within = std::chrono::seconds(10);
  std::uint32_t busy_percent = 80;  // health::BusyDetector
  std::string log_dir;              // where output files are, for views
  std::uint64_t seed = 0;
  std::optional<FloatingAddress> coordinator_address{};  // masters: the coordinator has it
  discovery::Naming naming{};
  std::string files_dir{};    // InstanceContext::files_dir
  bool wants_nodes = false;   // ServiceList::nodes, for Consul's API
  bool serves_https = false;  // its load balancer does
  std::size_t check_probes_at_once = health::CheckRunner::kProbesAtOnceMax;
};

// What the runtime found on the disk.
struct Recovered {
  raft::Stored consensus;
  std::vector<RecoveredInstance> instances;
  std::string cluster_id;                   // empty: none was saved
  std::vector<rpc::MasterAddress> masters;  // that were last known
  std::optional<Leaderless> leaderless;     // MasterOptions::leaderless, out of the history
  std::optional<discovery::StoredServices> services{};
  ConfigItems config_items{};
  configuration::SaveProbation probation{};
  std::vector<StoredCheck> checks{};
  WallTime last_ran{};  // MasterOptions::last_ran
};

class Node {
 public:
  Node(NodeOptions options, Recovered recovered, Codec codec, WallTime wall, Instant now);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  void handle(const Event& event, Instant now);
  [[nodiscard]] Instant deadline() const;            // a Tick has nothing to do before this moment
  [[nodiscard]] std::vector<Effect> take_effects();  // oldest first; empties the queue

  // A copy of what others may see. Cheap: what is large is shared between views until it changes.
  [[nodiscard]] std::shared_ptr<const View> view(Instant now) const;
  // Rises whenever the replicated state changes; 0 on agents that are no masters.
  [[nodiscard]] raft::Index applied() const { return master_ ? master_->applied() : 0; }
  // What this master has may be as old as that; as Master::leader_contact().
  [[nodiscard]] std::optional<Instant> leader_contact() const {
    return master_ ? master_->leader_contact() : std::nullopt;
  }
  [[nodiscard]] const health::Swim& swim() const { return membership_.swim(); }
  [[nodiscard]] const Supervisor& supervisor() const { return supervisor_; }
  [[nodiscard]] std::uint64_t config_version() const { return probation_.version(); }  // in use
  [[nodiscard]] const discovery::ServiceList& services() const { return directory_.list(); }
  [[nodiscard]] const health::CheckRunner& checks() const { return checks_; }
  [[nodiscard]] const Master* master() const { return master_.get(); }  // null: is no master

 private:
  struct Traffic {  // follows where requests go
    FloatingIpHolders ip_holders;
    OwnDrains drains{};
  };

  void on(const PacketArrived& event, Instant now);
  void on(const SyncArrived& event, Instant now) { membership_.on(event, now); }
  void on(const SyncEnded& event, Instant now) { membership_.on(event, now); }
  void on(const StreamPingArrived& event, Instant now);
  void on(const StreamPingConnected& event, Instant /*now*/) {
    membership_.witness().on_connected(event.sequence);
  }
  void on(const StreamPingEnded& event, Instant now) { membership_.on(event, now); }
  void on(const GossipUnreachable& event, Instant now);
  void on(const Strained& event, Instant now);
  void on(const StreamReached& event, Instant now);
  void on(const StreamOpened& event, Instant now);
  void on(const StreamAccepted& event, Instant now);
  void on(const NobodyListens& event, Instant now);
  void on(const StreamClosed& event, Instant now);
  void on(const FrameArrived& event, Instant now);
  void on(const StreamProgress& event, Instant now);
  void on(const InputDelayed& event, Instant now);
  void on(const LongTurn& event, Instant now);
  void on(const FactsStored& event, Instant now) { facts_.on(event, now); }
  void on(const CertificateRequestMade& event, Instant now) { facts_.on(event, now); }
  void on(const CertificateStored& event, Instant now) { facts_.on(event, now); }
  void on(const InstanceSaved& event, Instant now);
  void on(const WriteRequested& event, Instant now) { requests_.on(event, master_.get(), now); }
  void on(const ReadRequested& event, Instant now) { requests_.on(event, master_.get(), now); }
  void on(const MastersChangeRequested& event, Instant now) {
    requests_.on(event, master_.get(), now);
  }
  void on(const JoinRequested& event, Instant now) { requests_.on(event, master_.get(), now); }
  void on(const RotationRequested& event, Instant now) { requests_.on(event, master_.get(), now); }
  void on(const CertifyRequested& event, Instant now) { requests_.on(event, master_.get(), now); }
  void on(const WallRead& event, Instant now);
  void on(const SettingsChanged& event, Instant now);
  void on(const DriverChanged& event, Instant now);
  void on(const FencersChanged& event, Instant now);
  void on(const VolumeFound& event, Instant now);
  void on(const AddressChanged& event, Instant now);
  void on(const RulesEvaluated& event, Instant now);
  void on(const SamplesTaken& event, Instant now);
  void on(const LeaveRequested& /*event*/, Instant now) {
    if (master_) master_->on_stopping(now);
    shutdown_.request_leave(master_.get(), now);
  }
  void on(const RestartRequested& /*event*/, Instant now) {
    if (master_) master_->on_stopping(now);
    shutdown_.request_restart(options_.return_within, master_.get(), now);
  }
  void on(const Tick& event, Instant now);
  template <class T>
  void on_master(const T& event, Instant now) {
    if (master_) master_->on(event, now);
  }
  void on(const LogDurable& event, Instant now) { on_master(event, now); }
  void on(const LogHealth& event, Instant now) { on_master(event, now); }
  void on(const SnapshotEncoded& event, Instant now) { on_master(event, now); }
  void on(const DeliveryEnded& event, Instant now) {
    watcher_.on(event, now);
    on_master(event, now);
  }
  void on(const ProcessChanged& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProcessKilled& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProcessDescribed& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProcessEscaped& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProcessExited& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProbeEnded& event, Instant now) { supervisor_.on(event, now); }
  void on(const HookEnded& event, Instant now) { supervisor_.on(event, now); }
  void on(const PauseFailed& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProcessStarted& event, Instant now);
  void on(const ProcessNotStarted& event, Instant now);
  void on(const Downloaded& event, Instant /*now*/) { health_.conditions().on(event); }
  void on(const StateDirectoryChecked& event, Instant /*now*/) { health_.conditions().on(event); }
  void on(const LinkChanged& event, Instant now) { health_.conditions().on(event, now); }
  void on(const PreflightEnded& event, Instant now) {
    health_.preflights().on_ended(event.result, now);
  }
  void on(const ComponentChanged& event, Instant now) { health_.on(event, now); }
  void on(const OutputRead& event, Instant now);
  void on(const RequestsCounted& event, Instant now);
  void on(const health::CheckEnded& event, Instant now) {
    if (!reach_.on(event, now)) checks_.on(event, now);
  }
  void on(const health::ActionEnded& event, Instant now) { checks_.on(event, now); }
  void on(const health::TtlUpdated& event, Instant now) { checks_.on(event, now); }
  void on(const MastersAnnounced& event, Instant now) {
    cluster_.on_announced(event.found, cluster_id(), now);
  }
  void on(const DrainsInspected& event, Instant now);
  void on(const FilesWritten& event, Instant now) { supervisor_.on(event, now); }
  void on(const AgentsConfigUsed& event, Instant now);

  void register_again(Instant now);  // NodeInfo has changed
  void follow_gossiped_masters();
  void follow_departed_masters(Instant now);
  void announce_move(Instant now);  // of this master
  void join_masters(Instant now);   // in gossip: those that were last known
  void emit(Effect effect);

  // node_streams.cpp
  void on_peer_frame(StreamId stream, const AcceptedStreams::Peer& peer, const rpc::Frame& frame,
                     Instant now);
  void on_hello(StreamId stream, const rpc::Hello& hello, Instant now);
  [[nodiscard]] std::string why_revoked(StreamId stream) const;  // empty if it is not
  [[nodiscard]] std::string objection(StreamId stream, const rpc::Hello& hello) const;
  [[nodiscard]] const std::string& cluster_id() const;
  void on_coordinator_frame(const rpc::Frame& frame, Instant now);
  void on_facts(const rpc::Facts& facts, Instant now);
  void learn_cluster(const std::string& id, Instant now);
  void heed_masters(const rpc::Facts& facts, Instant now);
  void revoke(std::set<std::string> serials, Instant now);
  void end_stream(StreamId stream, const std::string& why, Instant now);
  void end_expired(Instant now);

  // node_settle.cpp
  void settle(Instant now);
  // The frames that a master gets most often. They have no effect without a registration.
  [[nodiscard]] static bool is_routine_report(const rpc::Frame& frame) {
    return holds_alternative<rpc::Heartbeat>(frame) || holds_alternative<rpc::StatusReport>(frame);
  }
  bool drain_swim(Instant now);
  bool drain_session(Instant now);
  bool drain_supervisor(Instant now);
  bool drain_probation();
  void drain_checks(Instant now);
  bool drain_master(Instant now);
  void request_drains();
  bool hold_own_address(Instant now);  // false: there was nothing to do
  bool step_shutdown(Instant now);     // likewise
  void on_drain_questions(const DrainQuestions& questions);
  void on_leases(const LeasesAnswered& answered, Instant now);
  void on_member_changed(const health::MemberChanged& change, Instant now);
  void log_outsider(const health::Outsider& outsider);
  void send_to_peer(SendLeaseMessage order);
  void send_register(Instant now);
  void report_files(const FilesStatusChanged& change, Instant now);
  void measure_propagation(WallTime caused_at, Instant now);

  NodeOptions options_;
  WallAnchor wall_;
  Rng rng_;
  StreamIds ids_;
  EffectQueue effects_;
  Membership membership_;
  Trust trust_;
  AcceptedStreams accepted_{trust_, effects_};
  Session session_;
  KnownCluster cluster_;
  CertificateFacts facts_{options_.info, options_.certificate, wall_, session_, effects_};
  Supervisor supervisor_;
  AssignmentReceiver assignments_{options_.serves_https, supervisor_, effects_};
  OwnHealth health_{wall_, membership_.swim(), session_, effects_};
  health::CheckRunner checks_{wall_, options_.check_probes_at_once};
  health::ReachProber reach_{options_.seed};
  discovery::Directory directory_;
  Traffic traffic_{{options_.info.name, effects_}};
  configuration::ConfigProbation probation_;
  std::optional<failover::WorkloadLease> own_address_;  // NodeOptions::coordinator_address
  std::unique_ptr<Master> master_;                      // null on other agents
  OwnReports reports_{options_.info.history_keep > Duration{0}, session_};
  ClientRequests requests_{options_.info.name, wall_, membership_.swim().members(), session_,
                           effects_};
  MasterWatcher watcher_{options_.master, options_.info, membership_.swim(), wall_, effects_};
  Shutdown shutdown_;
};

}  // namespace muster::agent
