// What is one simulated host, with its agent, its disk and its processes?
//
// Plain values of World, which alone changes them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "agent/core/node/node.h"
#include "agent/net/framed_stream.h"
#include "answers.h"
#include "base/time.h"
#include "collector/history/history.h"
#include "log_disk.h"
#include "network.h"
#include "systemd.h"
#include "tests/sim/membership/membership_checker.h"

namespace muster::sim {

// From a signal to the end of a leased process, at most: half of what the usual lease leaves for
// it.
inline constexpr Duration kEndTakes = std::chrono::milliseconds(100);

struct Process {
  std::int64_t pid = 0;
  InstanceId instance = 0;
  std::uint64_t token = 0;
  std::string workload;
  Instant started{};
  bool exclusive = false;
  bool promoted = false;
  bool leased = false;                // its end takes time, as that of real ones does
  bool stubborn = false;              // only SIGKILL ends it
  std::string files{};                // that it has seen
  Instant paused_since = kNever;      // it is frozen, and so does not act
  std::uint64_t acts_with = 0;        // the fencing token with which it began to, last
  Instant hook_ran = Instant::min();  // last
  bool hook_failed = false;
  int liveness_failures = 0;    // in a row
  bool was_pausable = false;    // by the last word of its agent to the second fencer
  bool stored_active = true;    // the agent that has adopted it knew that its promotion was over
  Instant guarded_at = kNever;  // when its agent last said that it may be active
  bool never_ready = false;
  Instant listens_at{};
  bool killed = false;
  bool judged = false;  // its end, by the EndChecker
  std::string unit{};   // whose main process it is; empty if the agent has started it itself
};

// A floating address that the driver was told to hold.
struct Floating {
  std::string ip;
  Instant until{};  // by the host's clock
  bool added = false;
  std::uint64_t life = 0;  // of the agent that was told
  agent::HoldAddress::Detection detection = agent::HoldAddress::Detection::Delays;
};

// What a stream carries: bytes on a shaped link, and else the frames themselves.
using Carried = std::variant<agent::Event, std::string>;

// One end of a stream.
struct StreamEnd {
  HostId peer = 0;
  std::uint64_t peer_life = 0;
  StreamId peer_stream = 0;     // 0: not connected yet
  Instant last{};               // arrival of what was sent last: all stays in order
  std::deque<Carried> waiting;  // sent and not acknowledged, while the link is cut
  Instant stalled_since = kNever;
  Instant first_said = kNever;  // when a master sent what had waited for this stream
  std::shared_ptr<agent::FramedStream> frames{};  // on a shaped link
};

using InstanceWrite = std::variant<agent::SaveInstance, agent::ForgetStored>;

struct InstanceDisk {
  std::map<InstanceId, workloads::StoredInstance> durable;
  std::deque<InstanceWrite> queue;         // one after the other
  std::vector<InstanceWrite> unforgotten;  // as in SqliteInstances
  bool busy = false;
};

// Socket buffers of the kernel: datagrams beyond these are lost while the agent stands still.
inline constexpr std::size_t kDatagramsKept = 200;

struct UnitDriver;  // world_units.cpp

struct Host {
  agent::NodeOptions options;
  std::unique_ptr<agent::Node> node;              // null: the agent is dead
  std::shared_ptr<agent::StreamContext> streams;  // of its shaped links; null: it has had none
  std::uint64_t life = 0;  // of the agent; what was meant for an older one is lost
  bool off = false;        // the whole machine
  bool leaving = false;
  Instant left_until = Instant::min();  // its start after the last leave; kNever before that start
  Instant started{};                    // the agent
  Duration ran{};                       // agents of earlier lives

  bool frozen = false;
  Duration cost{};  // of each event
  Instant busy_until{};
  bool woken = false;              // drain() is due at busy_until
  std::deque<agent::Event> inbox;  // what happened while the agent was busy or frozen
  std::size_t datagrams = 0;       // in the inbox
  bool tick_waits = false;         // in the inbox
  Instant armed_at = kNever;       // global time of the soonest timer that is set

  int ppm = 0;           // how much faster its monotonic clock runs
  Duration boot_time{};  // what its monotonic clock shows at the beginning
  Duration wall_error{};

  std::string cluster_id;                             // as its disk holds it
  std::vector<rpc::MasterAddress> masters;            // likewise
  std::optional<discovery::StoredServices> services;  // likewise
  // Of its history, when its agent died: for how long it had known no leader.
  std::optional<collector::HistoryPoint> leaderless;
  WallTime last_ran{};  // Recovered::last_ran
  LogDisk log;
  bool log_failing = false;
  InstanceDisk instances;
  DiskQuality disk;
  bool disk_full = false;
  bool exhausted = false;
  bool link_up = true;
  Answers withheld{};              // these do not reach its agent in time
  std::optional<Duration> late{};  // by so much; nothing: until they are released
  std::deque<std::pair<std::uint64_t, agent::Event>> held{};  // with the life that each is for

  std::map<InstanceId, std::map<std::string, std::string>> files;  // in its memory
  std::map<InstanceId, std::uint64_t> files_seen;                  // likewise
  ConfigItems config_items;                                        // likewise
  std::vector<StoredCheck> checks;                                 // on its disk
  configuration::SaveProbation probation;                          // on its disk
  std::uint64_t configs_used = 0;
  std::uint64_t drain_round = 0;  // of the last InspectDrains
  std::map<std::int64_t, Process> processes;
  std::map<InstanceId, agent::Guard> guards;          // of its second fencer
  std::map<InstanceId, std::uint64_t> fencer_rounds;  // only the newest timer of each counts
  std::map<InstanceId, Floating> addresses;
  StreamId next_accepted = 0;
  std::shared_ptr<Systemd> systemd;                        // of this boot; null until it is needed
  std::shared_ptr<UnitDriver> unit_driver;                 // of this agent; likewise
  std::map<std::string, agent::StartProcess> unit_owners;  // the instance that each unit runs for

  // For the checkers.
  Instant well_since = kNever;                 // running, not frozen, not slow, not leaving
  Instant dead_since{};                        // no agent that answers; kNever: there is one
  std::vector<std::optional<Belief>> beliefs;  // as of the last comparison, by member
  std::size_t unobserved = 0;                  // events since then
};

}  // namespace muster::sim
