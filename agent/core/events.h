// Defines Event, the variant of everything that can happen to an agent.
//
// The runtime and the simulator create events and pass them to Node::handle(). The agent's
// reactions are the effects in agent/core/effects.h.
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
#include "base/model/image_build.h"
#include "base/model/raft_types.h"
#include "base/model/rpc.h"
#include "base/time.h"
#include "base/variant.h"
#include "configuration/composed_files.h"
#include "discovery/announcements.h"
#include "failover/leases/workload_lease.h"
#include "health/checks/check_runner.h"
#include "health/probes/pressure.h"
#include "health/probes/probe.h"

namespace muster::agent {

struct PacketArrived {
  Address from;
  gossip::Packet packet;
};
struct SyncArrived {  // answered by AnswerSync with the same exchange
  std::uint64_t exchange = 0;
  gossip::Sync sync;
  Address from{};  // with an ephemeral port
};
struct SyncEnded {  // result of a StartSync; `sync` is empty if it failed
  std::uint64_t id = 0;
  std::optional<gossip::Sync> sync;
};
struct StreamPingArrived {  // may be answered by AnswerStreamPing with the same exchange
  std::uint64_t exchange = 0;
  gossip::Packet packet;
};
struct StreamPingConnected {  // the host has accepted the connection of a StartStreamPing
  std::uint32_t sequence = 0;
};
struct StreamPingEnded {  // result of a StartStreamPing; no `answer` if refused
  std::uint32_t sequence = 0;
  std::optional<gossip::Packet> answer;
};
struct GossipUnreachable {  // an ICMP error: no process listens for gossip at this address
  Address at;
};
struct Strained {  // the pressure on this machine, about once a second; see health::strain_floor()
  health::Pressure strain;
};
// The host has accepted the connection, and the TLS handshake begins. Plain streams open at once.
struct StreamReached {
  StreamId stream = 0;
};
struct StreamOpened {
  StreamId stream = 0;
  std::optional<PeerIdentity> peer{};  // verified in the handshake; empty in a plain cluster
};
struct StreamAccepted {
  StreamId stream = 0;
  std::optional<PeerIdentity> peer{};  // verified in the handshake; empty in a plain cluster
};
// The connection was refused, so the peer's process is gone. StreamClosed follows.
struct NobodyListens {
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
// Sent a few times a second while a large frame is in transit, in either direction.
struct StreamProgress {
  StreamId stream = 0;
  bool sending = false;  // frames are queued at this end
};
// How long messages from agents without leases wait to be read; 0 when the delay is over.
struct InputDelayed {
  Duration delay{0};
};
struct LongTurn {  // the control loop has just finished a long turn
  Duration took{0};
};
struct LogDurable {  // all writes to the consensus log up to this ticket are on disk
  std::uint64_t ticket = 0;
};
struct LogHealth {
  bool failing = false;
  std::string why;
};
struct SnapshotEncoded {
  raft::Index index = 0;
  raft::Blob data;  // null if it could not be decoded again; the log must then not be truncated
};
struct FactsStored {  // result of an InstallFacts
  std::uint64_t revision = 0;
  std::uint64_t keys_revision = 0;
  std::string authorities_sha256;
  Status stored;
  bool outdated = false;  // the signing CA is not the one that signed this node's certificate
  // Why the CAs were not stored: a new CA is not valid by this node's clock. authorities_sha256
  // then describes the CAs that stay in use.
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
// The state of an instance whose driver does more than start a process. For example, systemd
// reports when a unit can serve, and may restart the unit automatically.
enum class Progress {
  Starting,    // not probed yet
  Up,          // can serve, unless the readiness probe fails
  Restarting,  // has exited, and the driver will start it again
  Ending,      // is stopping, although this agent did not request that
  Stopped,     // somebody has stopped it on purpose, and will probably start it again
};
struct ProcessStarted {
  InstanceId instance = 0;
  std::uint64_t attempt = 0;
  std::int64_t pid = 0;  // the main process; 0 if there is none, or none yet
  // Never 0. Without a main process, this is the start time of the instance itself.
  std::uint64_t start_time = 0;
  Progress progress = Progress::Up;
  bool was_running = false;  // an installed unit that ran already, or is enabled
};
struct ProcessNotStarted {
  InstanceId instance = 0;
  std::uint64_t attempt = 0;
  Error error;
  bool has_downloaded = false;  // as StartProcess::only_downloads has asked; `error` is unused
};
// A driver's report of a change in an instance that was started or is watched. Repeated reports
// have no effect. Drivers that only start a process and wait for its exit do not send this.
struct ProcessChanged {
  InstanceId instance = 0;
  std::int64_t pid = 0;          // as in ProcessStarted
  std::uint64_t start_time = 0;  // as in ProcessStarted
  Progress progress = Progress::Up;
  std::uint32_t restarts = 0;  // restarts by the driver since its last report
  std::string why{};           // for people: why the instance is not up, or a remark if it is up
};
struct ProcessExited {  // no process of the instance is left
  InstanceId instance = 0;
  std::int64_t pid = 0;  // the last pid that was reported for the instance
  bool failed = false;
  std::string how;  // "exit 3", "signal 9"; empty if unknown
  enum class Next {
    Policy,   // follow the workload's restart policy
    Nothing,  // the instance has finished its work; the policy does not apply
    GiveUp,   // the service manager that restarts the instance has given up
  };
  Next next = Next::Policy;
  Duration killed_after{};  // systemd has killed it when this time to stop was over; else 0
};
// What a driver has learned about an instance from its unit, its container or its image.
struct ProcessDescribed {
  InstanceId instance = 0;
  std::optional<Duration> stop_timeout{};  // its own time from SIGTERM to SIGKILL
  BoxedOptional<ImageBuild> image{};
};
// An instance that must not run twice has started work that would outlive its processes.
struct ProcessEscaped {
  InstanceId instance = 0;
  std::string why;  // for people
};
// Answers a SignalProcess with Signal::Kill, unless ProcessExited comes first. SIGKILL has reached
// all remaining processes, so none of them executes any more code.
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
  WallTime certificate_ends{};  // expiry of the server's certificate; 0 if there was none
  std::string body{};           // as health::ProbeResult::body
  bool is_too_slow = false;     // as health::ProbeResult::is_too_slow
};
struct OutputRead {  // result of a ReadOutput
  InstanceId instance = 0;
  std::string text{};  // whole lines; empty if there are none or they cannot be read
};
struct HookEnded {  // result of a RunHook
  InstanceId instance = 0;
  std::uint64_t id = 0;
  bool passed = false;
  std::string text;  // for people: how the hook ended, or why it did not run
};
using failover::AddressChanged;
using failover::PauseFailed;
struct FencersChanged {  // the new value of NodeInfo::fencers
  std::vector<std::string> fencers;
};
struct VolumeFound {  // an entry was added to NodeInfo::volumes
  std::string name;
  std::string directory;
};
struct DeliveryEnded {
  std::uint64_t id = 0;
  alerting::DeliveryOutcome outcome;
};
struct RulesEvaluated {
  std::vector<AlertRecord> firing;  // all firing alerts, at most kAlertsOfNodeMax
  rpc::IdleRules idle{};
};
struct WriteRequested {  // answered by one WriteDone
  std::uint64_t request = 0;
  CommandBody body;
  std::string request_id;  // chosen by the client; the same on a retry
  Actor by{};              // the caller, as authenticated by this node
  // The client's credential, a secret. It is forwarded because the coordinator does not trust
  // agents to identify the caller.
  std::string authorization{};
  std::uint64_t asked = 0;        // Command::asked
  std::size_t request_bytes = 0;  // size of the request as the client sent it
};
struct ReadRequested {  // answered by one AnswerRead or one ReadDone
  std::uint64_t request = 0;
  std::string path;
  std::string query;
  // The client's credential, a secret, for when this node is not trusted to identify the caller.
  std::string authorization{};
};
struct MastersChangeRequested {  // answered by one WriteDone
  std::uint64_t request = 0;
  rpc::MasterChange change = rpc::MasterChange::Add;
  NodeName master;
  std::string authorization{};
};
struct JoinRequested {  // answered by one WriteDone, whose text is JSON for the joining node
  std::uint64_t request = 0;
  std::string body;  // as received; contains a secret
  std::string from;  // the sender's numeric address
};
struct RotationRequested {  // answered by one WriteDone
  std::uint64_t request = 0;
  rpc::Rotation rotation = rpc::Rotation::Authority;
  std::string authorization{};
};
struct CertifyRequested {  // answered by one WriteDone, whose text is JSON for the user
  std::uint64_t request = 0;
  rpc::CertifyUser ask{};  // without an ID
};
struct WallRead {  // a reading of the wall clock: the first event, and repeated from time to time
  WallTime wall{};
};
// The settings that may change while an agent runs. Each comment names the struct that has the
// setting.
struct SettingsChanged {
  Duration return_within{};                                   // NodeOptions
  std::uint32_t busy_percent = 80;                            // NodeOptions
  bool takes_workloads = true;                                // NodeInfo
  Duration forget_after{};                                    // CoordinatorOptions
  alerting::DeliveryOptions alerts{};                         // MasterOptions
  Brakes brakes{};                                            // CoordinatorOptions
  std::optional<Duration> history_keep{};                     // NodeInfo; unchanged if empty
  std::uint32_t decision_log_size = kDefaultDecisionLogSize;  // CoordinatorOptions
  bool takes_root_workloads = true;                           // NodeInfo
};
struct DriverChanged {  // an entry of NodeInfo::drivers was added or removed
  std::string driver;
  bool there = false;
};
// Masters announced themselves on the local link while this agent had no coordinator.
struct MastersAnnounced {
  std::vector<discovery::Announcement> found;
};
// A component of this agent works or has a fault. Repeated reports have no effect.
struct ComponentChanged {
  std::string component;  // the component's name in alerting/problems/components.cpp
  std::string trouble;    // for people; empty if the component works
};
struct FilesWritten {  // result of a WriteFiles
  InstanceId instance = 0;
  configuration::WriteResult written;
};
struct AgentsConfigUsed {  // result of a UseAgentsConfig
  AgentsConfig config;
  Status used;
};
struct SamplesTaken {
  Readings readings;
};
struct RequestsCounted {  // counters from this node's load balancer
  TrafficReport report;
};
struct DrainsInspected {  // result of an InspectDrains
  std::uint64_t round = 0;
  std::set<std::uint64_t> open{};  // IDs of the drains whose instances still get traffic
};
struct StateDirectoryChecked {  // sent whenever the result changes
  std::string trouble;          // for people; empty if the directory is writable and has free space
};
struct Downloaded {  // the state of an image or of artifacts that were requested
  std::string key;   // download_key()
  bool is_here = false;
};
// The state of an interface in WatchLinks has changed. The initial state is reported only if it is
// not Up.
struct LinkChanged {
  std::string interface;
  enum class State { Up, Down, Missing } state = State::Up;
};
struct PreflightEnded {  // result of a RunPreflight
  rpc::PreflightResult result;
};
struct LeaveRequested {};    // answered by Halt{0} when everything has stopped
struct RestartRequested {};  // answered by Halt{0}; workloads keep running
struct Tick {};              // deadline() has been reached

using Event =
    Variant<PacketArrived, SyncArrived, SyncEnded, StreamPingArrived, StreamPingConnected,
            StreamPingEnded, GossipUnreachable, Strained, StreamReached, StreamOpened,
            StreamAccepted, NobodyListens, StreamClosed, FrameArrived, LogDurable, LogHealth,
            SnapshotEncoded, FactsStored, CertificateRequestMade, CertificateStored, InstanceSaved,
            ProcessStarted, ProcessNotStarted, ProcessChanged, ProcessExited, ProbeEnded, HookEnded,
            DeliveryEnded, WriteRequested, ReadRequested, MastersChangeRequested, JoinRequested,
            RotationRequested, CertifyRequested, WallRead, SettingsChanged, DriverChanged,
            LeaveRequested, RestartRequested, Tick, AddressChanged, FencersChanged, RulesEvaluated,
            MastersAnnounced, ComponentChanged, FilesWritten, AgentsConfigUsed, SamplesTaken,
            PauseFailed, StateDirectoryChecked, LinkChanged, PreflightEnded, health::CheckEnded,
            health::ActionEnded, health::TtlUpdated, Downloaded, ProcessKilled, StreamProgress,
            InputDelayed, LongTurn, OutputRead, RequestsCounted, DrainsInspected, VolumeFound,
            ProcessDescribed, ProcessEscaped>;
// The callback to which drivers pass each event, on the control thread.
using Happened = std::function<void(const Event&)>;

}  // namespace muster::agent

extern template struct muster::VariantOperations<muster::agent::Event>;
