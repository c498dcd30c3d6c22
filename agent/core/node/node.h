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

#include "agent/api/view.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/core/hand_overs.h"
#include "agent/core/instance/supervisor.h"
#include "agent/core/master/master.h"
#include "agent/core/node/blocked_ports.h"
#include "agent/core/node/own_alerts.h"
#include "agent/core/node/own_components.h"
#include "agent/core/node/own_conditions.h"
#include "agent/core/node/own_drains.h"
#include "agent/core/node/preflights.h"
#include "agent/core/node/questions.h"
#include "agent/core/node/session.h"
#include "agent/core/node/status_reports.h"
#include "agent/core/node/trust.h"
#include "agent/core/node/witness.h"
#include "agent/core/renewing.h"
#include "agent/core/streams.h"
#include "base/model/identity.h"
#include "base/rng.h"
#include "base/time.h"
#include "base/wire/codec.h"
#include "discovery/directory.h"
#include "health/checks/reach_prober.h"
#include "health/membership/member_history.h"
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
  MasterOptions master;                       // used when info.master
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
  configuration::SaveProbation trial{};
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
  [[nodiscard]] const health::Swim& swim() const { return swim_; }
  [[nodiscard]] static gossip::Meta card_meta(const NodeInfo& info);  // what others see of it
  [[nodiscard]] const Supervisor& supervisor() const { return supervisor_; }
  [[nodiscard]] std::uint64_t config_version() const { return probation_.version(); }  // in use
  [[nodiscard]] const discovery::ServiceList& services() const { return directory_.list(); }
  [[nodiscard]] const health::CheckRunner& checks() const { return checks_; }
  [[nodiscard]] const Master* master() const { return master_.get(); }  // null: is no master

 private:
  struct Peer {                    // an accepted stream
    std::optional<NodeName> name;  // once its Hello was good
    rpc::Purpose purpose = rpc::Purpose::Agent;
    MasterId master_id = 0;  // Purpose::Master: of its log
    Instant hello_due{};
  };

  void on(const PacketArrived& event, Instant now);
  void on(const SyncArrived& event, Instant now);
  void on(const SyncEnded& event, Instant now);
  void on(const StreamPingArrived& event, Instant now);
  void on(const StreamPingConnected& event, Instant /*now*/) {
    witness_.on_connected(event.sequence);
  }
  void on(const StreamPingEnded& event, Instant now);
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
  void on(const FactsStored& event, Instant now);
  void on(const CertificateRequestMade& event, Instant now);
  void on(const CertificateStored& event, Instant now);
  void on(const InstanceSaved& event, Instant now);
  void on(const WriteRequested& event, Instant now);
  void on(const ReadRequested& event, Instant now);
  void on(const MastersChangeRequested& event, Instant now);
  void on(const JoinRequested& event, Instant now);
  void on(const RotationRequested& event, Instant now);
  void on(const CertifyRequested& event, Instant now);
  void on(const WallRead& event, Instant now);
  void on(const SettingsChanged& event, Instant now);
  void on(const DriverChanged& event, Instant now);
  void on(const FencersChanged& event, Instant now);
  void on(const AddressChanged& event, Instant now);
  void on(const RulesEvaluated& event, Instant now);
  void on(const SamplesTaken& event, Instant now);
  void on(const LeaveRequested& event, Instant now);
  void on(const RestartRequested& event, Instant now);
  void on(const Tick& event, Instant now);
  template <class T>
  void on_master(const T& event, Instant now) {
    if (master_) master_->on(event, now);
  }
  void on(const LogDurable& event, Instant now) { on_master(event, now); }
  void on(const LogHealth& event, Instant now) { on_master(event, now); }
  void on(const SnapshotEncoded& event, Instant now) { on_master(event, now); }
  void on(const DeliveryEnded& event, Instant now) { on_master(event, now); }
  void on(const ProcessChanged& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProcessKilled& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProcessExited& event, Instant now) { supervisor_.on(event, now); }
  void on(const ProbeEnded& event, Instant now) { supervisor_.on(event, now); }
  void on(const HookEnded& event, Instant now) { supervisor_.on(event, now); }
  void on(const PauseFailed& event, Instant now) { supervisor_.on(event, now); }

  // node_streams.cpp
  void on_peer_frame(StreamId stream, Peer& peer, const rpc::Frame& frame, Instant now);
  void on_hello(StreamId stream, Peer& peer, const rpc::Hello& hello, Instant now);
  [[nodiscard]] std::string objection(StreamId stream, const rpc::Hello& hello) const;
  [[nodiscard]] const std::string& cluster_id() const;
  void on_coordinator_frame(const rpc::Frame& frame, Instant now);
  void on_assignments(const rpc::Assignments& assignments, Instant now);
  // Asks the coordinator, which is another node, for a client; `id` is what `frame` carries.
  void ask(std::uint64_t id, std::uint64_t request, const rpc::Frame& frame, Duration patience,
           Instant now);
  void on_facts(const rpc::Facts& facts, Instant now);
  void learn_cluster(const std::string& id, Instant now);
  void learn_masters(const std::vector<rpc::MasterAddress>& masters);
  [[nodiscard]] bool should_log_refusal(const NodeName& peer, const std::string& why, Instant now);
  void heed_masters(const rpc::Facts& facts, Instant now);
  void revoke(std::set<std::string> serials, Instant now);
  void end_stream(StreamId stream, const std::string& why, Instant now);
  void end_expired(Instant now);
  void end_strangers(Instant now);
  bool forget_peer(StreamId stream);  // false: it was none

  // node_identity.cpp
  void renew(Instant now);
  void on_renewed(const rpc::WriteReply& reply, Instant now);
  void say_installed();
  void heed_refusal(const std::string& refused, Instant now);
  void take_again(Instant now);
  void watch_clock();

  // own_health.cpp
  void on(const ProcessStarted& event, Instant now);
  void on(const ProcessNotStarted& event, Instant now);
  void on(const Downloaded& event, Instant /*now*/) { conditions_.on(event); }
  void on(const StateDirectoryChecked& event, Instant /*now*/) { conditions_.on(event); }
  void on(const LinkChanged& event, Instant now) { conditions_.on(event, now); }
  void on(const PreflightEnded& event, Instant now) { preflights_.on_ended(event.result, now); }
  void on(const ComponentChanged& event, Instant now);
  void on(const OutputRead& event, Instant now);
  void report_health(Instant now);
  void on(const RequestsCounted& event, Instant now);
  void on(const health::CheckEnded& event, Instant now) {
    if (!reach_.on(event, now)) checks_.on(event, now);
  }
  void on(const health::ActionEnded& event, Instant now) { checks_.on(event, now); }
  void on(const health::TtlUpdated& event, Instant now) { checks_.on(event, now); }
  void drain_checks(Instant now);
  // An older coordinator would cut the stream.
  [[nodiscard]] bool can_report_checks() const {
    return session_.registered() && session_.peer_reads() >= kRelease0_10;
  }

  // node_services.cpp
  void on(const MastersAnnounced& event, Instant now);
  void on_services(const ServiceUpdate& update, Instant now);
  void on_address_holders(const rpc::AddressHolders& holders);
  bool request_drains(Instant now);  // true: instances were told that none will be confirmed
  void on_drain_questions(const DrainQuestions& questions);
  void on(const DrainsInspected& event, Instant now);
  void note_takeover(const InstanceStatus& status);
  void update_directory(const health::MemberChanged& change, Instant now);
  void join_masters(Instant now);  // in gossip: those that were last known

  // assignment_receiver.cpp
  void on(const FilesWritten& event, Instant now) { supervisor_.on(event, now); }
  void on(const AgentsConfigUsed& event, Instant now);
  void on_config_update(const ConfigUpdate& update, Instant now);
  void set_downloads(std::vector<Prefetch> prefetches, Instant now);
  void set_certificates();
  void report_files(const FilesStatusChanged& change, Instant now);
  void measure_propagation(WallTime caused_at, Instant now);
  bool drain_probation();

  // shutdown.cpp
  bool send_shutdown_notice();  // false: nobody can be told
  void on_shutdown_confirmed(const ShutdownNotice& notice, Instant now);
  bool step_shutdown(Instant now);  // false: nothing is to be done now
  void leave(Instant now);
  void finish_leaving(Instant now);

  // node_settle.cpp
  void settle(Instant now);
  bool drain_swim(Instant now);
  bool drain_session(Instant now);
  bool drain_supervisor(Instant now);
  void send_to_peer(SendLeaseMessage order);
  bool hold_own_address(Instant now);  // false: there was nothing to do
  void on_leases(const LeasesAnswered& answered, Instant now);
  bool drain_master(Instant now);
  void on_member_changed(const health::MemberChanged& change, Instant now);
  void log_outsider(const health::Outsider& outsider);
  [[nodiscard]] std::vector<rpc::MasterAddress> masters_heard() const;
  void rejoin_gossip(const NodeName& coordinator, Instant now);
  void send_register(Instant now);
  void register_again(Instant now);  // NodeInfo has changed
  void send_reports(Instant now);
  void send_alerts();
  [[nodiscard]] std::shared_ptr<const MemberViews> member_views() const;
  void emit(Effect effect);

  NodeOptions options_;
  WallAnchor wall_;
  Rng rng_;
  StreamIds ids_;
  health::Swim swim_;
  Witness witness_{swim_};
  health::MemberHistory history_;
  Trust trust_;
  MasterId registered_id_ = 0;  // of the log with which the coordinator knows this master
  std::string cluster_id_;      // the one this node once belonged to; empty: none yet
  std::vector<rpc::MasterAddress> masters_;  // as they were saved last
  Session session_;
  Renewing renewing_;
  rpc::FactsInstalled installed_;  // as the coordinator was last told; revision 0: not yet
  rpc::Facts facts_;               // the last ones that were heeded
  std::string facts_refused_;      // why not all of them is in use; empty: it is
  Instant take_again_ = kNever;
  bool clock_off_ = false;  // the coordinator's and this one differ, and that was said
  Supervisor supervisor_;
  OwnConditions conditions_;
  OwnComponents components_{wall_};
  Preflights preflights_;
  health::CheckRunner checks_{wall_};
  health::ReachProber reach_{options_.seed};
  BlockedPorts blocked_;
  discovery::Directory directory_;
  std::map<IpAddress, NodeName> address_holders_;  // of floating IPs, as last heard
  configuration::ConfigProbation probation_;
  Instant last_heard_{};  // of any other member, by gossip
  discovery::Announcements announcements_;
  bool tried_announced_ = false;                        // since it was last registered
  std::optional<failover::WorkloadLease> own_address_;  // NodeOptions::coordinator_address
  bool knows_assignments_ = false;                      // all of them: partial ones can be applied
  std::vector<std::string> images_;  // that the coordinator wants to be pulled ahead
  Pins download_secrets_;
  SetDownloads downloads_;                // as last emitted
  std::optional<Pins> certificate_pins_;  // rpc::Assignments::certificates; nothing: not heard yet
  std::optional<RouteCertificates> certificates_;  // as last emitted
  OwnDrains drains_;
  std::unique_ptr<Master> master_;  // null on other agents
  std::map<StreamId, Peer> peers_;
  std::set<std::pair<Instant, StreamId>> strangers_;  // the nameless of them, by hello_due
  struct Refusal {
    std::string why;
    Instant said{};
  };
  std::map<NodeName, Refusal> refusals_;  // of peers, as the log has them
  OwnAlerts alerts_{options_.info.history_keep > Duration{0}};
  rpc::IdleRules idle_rules_;
  bool idle_rules_sent_ = false;
  Questions questions_;
  HandOvers hand_overs_;
  StatusReports reports_;
  std::uint64_t member_changes_ = 0;  // MemberChanged so far
  struct MembersShown {               // in the last view, and the table's state then
    std::shared_ptr<const MemberViews> views;
    std::uint64_t changes = 0;
    std::uint64_t digest = 0;
    std::size_t size = 0;
  };
  mutable MembersShown shown_;
  struct PendingShutdown {  // what comes before it leaves, or restarts
    ShutdownNotice notice;
    bool known = false;                // to the masters
    Instant by{};                      // nobody is waited for any longer
    Instant alone_by{};                // ... without a coordinator
    Instant lead_by = kNever;          // ... to take this one's office over
    Instant extension_asked = kNever;  // heartbeats from then on extend its leases for a restart
  };
  std::optional<PendingShutdown> shutdown_;
  std::optional<Instant> begun_;  // when this agent did; nothing once a coordinator took it
  Instant coordinator_lost_at_ = Instant::min();
  bool leaving_ = false;
  Instant leave_by_ = kNever;
  bool halted_ = false;
  std::vector<Effect> effects_;
};

}  // namespace muster::agent
