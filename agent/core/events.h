// What can happen to an agent? Everything, in one variant.
//
// The runtime and the simulator make these and hand them to Node::handle(); what an agent does
// about them is in agent/core/effects.h.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/core/renewing.h"
#include "alerting/delivery.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/model/brakes.h"
#include "base/model/command.h"
#include "base/model/gossip.h"
#include "base/model/identity.h"
#include "base/model/raft_types.h"
#include "base/model/rpc.h"
#include "base/time.h"
#include "base/variant.h"
#include "configuration/copy_files.h"
#include "discovery/announcements.h"
#include "failover/leases/workload_lease.h"
#include "health/checks/check_runner.h"
#include "health/probes/probe.h"
#include "health/probes/strain.h"

namespace muster::agent {

struct PacketArrived {
  Address from;
  gossip::Packet packet;
};
struct SyncArrived {  // answered by AnswerSync with the same exchange
  std::uint64_t exchange = 0;
  gossip::Sync sync;
  Address from{};  // at a port of the moment
};
struct SyncEnded {  // of a StartSync; no sync: it failed
  std::uint64_t id = 0;
  std::optional<gossip::Sync> sync;
};
struct StreamPingArrived {  // may be answered by AnswerStreamPing with the same exchange
  std::uint64_t exchange = 0;
  gossip::Packet packet;
};
struct StreamPingConnected {  // of a StartStreamPing: the other host has accepted the connection
  std::uint32_t sequence = 0;
};
struct StreamPingEnded {  // of a StartStreamPing; no answer: refused
  std::uint32_t sequence = 0;
  std::optional<gossip::Packet> answer;
};
struct GossipUnreachable {  // an ICMP error: nobody listens for gossip there
  Address at;
};
struct Strained {  // about once a second; see health::strain_floor()
  health::Strain strain;
};
struct StreamReached {  // the host is there, and the handshake begins; plain streams open at once
  StreamId stream = 0;
};
struct StreamOpened {
  StreamId stream = 0;
  std::optional<PeerIdentity> peer{};  // proved in the handshake; nothing in a plain cluster
};
struct StreamAccepted {
  StreamId stream = 0;
  std::optional<PeerIdentity> peer{};  // likewise
};
struct NobodyListens {  // where the stream was to go: the process is gone; StreamClosed follows
  StreamId stream = 0;
};
struct StreamClosed {
  StreamId stream = 0;
  std::string why;
};
struct FrameArrived {
  StreamId stream = 0;
  rpc::Frame frame;
};
struct StreamProgress {  // a large frame is moving, in either direction; a few times a second
  StreamId stream = 0;
  bool sending = false;  // frames wait at this end
};
struct InputDelayed {  // the streams of agents without leases are read so late; 0: no longer
  Duration delay{0};
};
struct LongTurn {  // of the control thread, which has just ended
  Duration took{0};
};
struct LogDurable {  // every write of the consensus log up to this ticket
  std::uint64_t ticket = 0;
};
struct LogHealth {
  bool failing = false;
  std::string why;
};
struct SnapshotEncoded {
  raft::Index index = 0;
  raft::Blob data;  // null: it could not be loaded again, so the log must stay whole
};
struct FactsStored {  // of an InstallFacts
  std::uint64_t revision = 0;
  std::uint64_t keys_revision = 0;
  std::string authorities_sha256;
  Status stored;
  bool outdated = false;  // another authority signs now than signed the own certificate
  // Why the authorities are not among what was stored: the own clock does not bear a new one. Then
  // authorities_sha256 is of those that stay in use.
  std::string refused{};
};
struct CertificateRequestMade {
  Result<std::string> request;  // PEM
};
struct CertificateStored {
  Result<OwnCertificate> stored;
};
struct InstanceSaved {
  InstanceId instance = 0;
  Status saved;
};
// How far a copy is, where its driver does more than start a process: systemd says when a unit can
// serve, and may start it anew by itself.
enum class Progress {
  Starting,    // nothing is asked of it yet
  Up,          // it can serve, unless its readiness probe says otherwise
  Restarting,  // it has ended, and its driver will start it again
  Ending,      // nobody here has asked for that
};
struct ProcessStarted {
  InstanceId instance = 0;
  std::uint64_t attempt = 0;
  std::int64_t pid = 0;  // its main process; 0: it has none, or none yet
  // Never 0, also without a main process: then it is the copy's own.
  std::uint64_t start_time = 0;
  Progress progress = Progress::Up;
};
struct ProcessNotStarted {
  InstanceId instance = 0;
  std::uint64_t attempt = 0;
  Error error;
};
// What has become of a copy that was started or is watched, by its driver's account. Repeats do
// nothing. Not from drivers that start a process and see it end.
struct ProcessChanged {
  InstanceId instance = 0;
  std::int64_t pid = 0;          // as in ProcessStarted
  std::uint64_t start_time = 0;  // likewise
  Progress progress = Progress::Up;
  std::uint32_t restarts = 0;  // by the driver, since it last said something
  std::string why{};  // for people: why it is not up, or what is to be known of one that is
};
struct ProcessExited {  // nothing of the copy runs
  InstanceId instance = 0;
  std::int64_t pid = 0;  // that was last said of it
  bool failed = false;
  std::string how;  // "exit 3", "signal 9"; empty: cannot be known
  enum class Next {
    Policy,   // what the workload's restart policy says
    Nothing,  // it has done what it is there for, whatever the policy says
    GiveUp,   // whoever restarts it here has given up
  };
  Next next = Next::Policy;
};
// Of a SignalProcess with Signal::Kill, unless ProcessExited comes first: SIGKILL has reached all
// that is left, so none of it runs further code.
struct ProcessKilled {
  InstanceId instance = 0;
  std::int64_t pid = 0;
};
struct ProbeEnded {
  InstanceId instance = 0;
  health::ProbeRole role = health::ProbeRole::Liveness;
  std::uint64_t id = 0;
  health::CheckResult result = health::CheckResult::NotMade;
  std::string text;             // for people
  WallTime certificate_ends{};  // of what the server showed; 0: nothing
  std::string body{};           // as health::ProbeResult::body
};
struct OutputRead {  // of a ReadOutput
  InstanceId instance = 0;
  std::string text{};  // whole lines; empty: there are none, or they cannot be read
};
struct HookEnded {  // of a RunHook
  InstanceId instance = 0;
  std::uint64_t id = 0;
  bool passed = false;
  std::string text;  // for people: how it ended, or why it did not run
};
using failover::AddressChanged;
using failover::PauseFailed;
struct FencersChanged {  // NodeInfo::fencers
  std::vector<std::string> fencers;
};
struct DeliveryEnded {
  std::uint64_t id = 0;
  alerting::DeliveryOutcome outcome;
};
struct RulesEvaluated {
  std::vector<AlertRecord> firing;  // all, at most kAlertsOfNodeMax
  rpc::IdleRules idle{};
};
struct WriteRequested {  // answered by one WriteDone
  std::uint64_t request = 0;
  CommandBody body;
  std::string request_id;         // of the client; the same on a retry
  Actor by{};                     // who asks, as this node made sure
  std::string authorization{};    // a secret, what the client showed: agents are not believed
  std::uint64_t asked = 0;        // Command::asked
  std::size_t request_bytes = 0;  // as the client has sent it
};
struct ReadRequested {  // answered by one AnswerRead or one ReadDone
  std::uint64_t request = 0;
  std::string path;
  std::string query;
  std::string authorization{};  // a secret: of a client whom this node may not vouch for
};
struct MastersChangeRequested {  // answered by one WriteDone
  std::uint64_t request = 0;
  rpc::MasterChange change = rpc::MasterChange::Add;
  NodeName master;
  std::string authorization{};
};
struct JoinRequested {  // answered by one WriteDone, whose text is JSON for the node that joins
  std::uint64_t request = 0;
  std::string body;  // as it came; with a secret
  std::string from;  // the numeric address that it came from
};
struct RotationRequested {  // answered by one WriteDone
  std::uint64_t request = 0;
  rpc::Rotation rotation = rpc::Rotation::Authority;
  std::string authorization{};
};
struct CertifyRequested {  // answered by one WriteDone, whose text is JSON for the user
  std::uint64_t request = 0;
  rpc::CertifyUser ask{};  // without an id
};
struct WallRead {  // first of all events, and from time to time
  WallTime wall{};
};
struct SettingsChanged {                                      // what may change while an agent runs
  Duration return_within{};                                   // NodeOptions
  std::uint32_t busy_percent = 80;                            // likewise
  bool takes_workloads = true;                                // NodeInfo
  Duration forget_after{};                                    // CoordinatorOptions
  alerting::DeliveryOptions alerts{};                         // MasterOptions
  Brakes brakes{};                                            // CoordinatorOptions
  std::optional<Duration> history_keep{};                     // NodeInfo; nothing: as it is
  std::uint32_t decision_log_size = kDefaultDecisionLogSize;  // CoordinatorOptions
  bool takes_root_workloads = true;                           // NodeInfo
};
struct DriverChanged {  // NodeInfo::drivers
  std::string driver;
  bool there = false;
};
struct MastersAnnounced {  // on the link, while this agent has no coordinator
  std::vector<discovery::Announcement> found;
};
struct PartChanged {    // a component of this agent works, or does not; repeats do nothing
  std::string part;     // its name in alerting/problems/components.cpp
  std::string trouble;  // for people; empty: it works
};
struct FilesWritten {  // of a WriteFiles
  InstanceId instance = 0;
  configuration::Written written;
};
struct AgentsConfigUsed {  // of a UseAgentsConfig
  AgentsConfig config;
  Status used;
};
struct SamplesTaken {
  Readings readings;
};
struct RequestsCounted {  // by the load balancer of this node
  TrafficReport report;
};
struct DrainsInspected {  // of a CheckDrains
  std::uint64_t round = 0;
  std::set<std::uint64_t> open{};  // the ids of those that still get traffic
};
struct StateDirectoryChecked {  // whenever the answer changes
  std::string trouble;          // for people; empty: it can be written, and has room
};
struct Downloaded {  // an image or artifacts were asked for
  std::string key;   // download_key()
  bool is_here = false;
};
struct LinkChanged {  // of an interface in WatchLinks; the first only if it has trouble
  std::string interface;
  enum class State { Up, Down, Missing } state = State::Up;
};
struct PreflightEnded {  // of a RunPreflight
  rpc::PreflightResult result;
};
struct LeaveRequested {};    // answered by Halt{0} when everything has ended
struct RestartRequested {};  // answered by Halt{0}; workloads run on
struct Tick {};              // deadline() has come

using Event =
    Variant<PacketArrived, SyncArrived, SyncEnded, StreamPingArrived, StreamPingConnected,
            StreamPingEnded, GossipUnreachable, Strained, StreamReached, StreamOpened,
            StreamAccepted, NobodyListens, StreamClosed, FrameArrived, LogDurable, LogHealth,
            SnapshotEncoded, FactsStored, CertificateRequestMade, CertificateStored, InstanceSaved,
            ProcessStarted, ProcessNotStarted, ProcessChanged, ProcessExited, ProbeEnded, HookEnded,
            DeliveryEnded, WriteRequested, ReadRequested, MastersChangeRequested, JoinRequested,
            RotationRequested, CertifyRequested, WallRead, SettingsChanged, DriverChanged,
            LeaveRequested, RestartRequested, Tick, AddressChanged, FencersChanged, RulesEvaluated,
            MastersAnnounced, PartChanged, FilesWritten, AgentsConfigUsed, SamplesTaken,
            PauseFailed, StateDirectoryChecked, LinkChanged, PreflightEnded, health::CheckEnded,
            health::ActionEnded, health::TtlUpdated, Downloaded, ProcessKilled, StreamProgress,
            InputDelayed, LongTurn, OutputRead, RequestsCounted, DrainsInspected>;
// What drivers call with each event, on the control thread.
using Happened = std::function<void(const Event&)>;

}  // namespace muster::agent

extern template struct muster::VariantOperations<muster::agent::Event>;
