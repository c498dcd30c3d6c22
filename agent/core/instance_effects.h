// What an instance asks of the runtime, and what all instances of an agent share.
//
// Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "agent/core/events.h"
#include "base/model/cluster_state.h"
#include "base/rng.h"
#include "base/time.h"
#include "base/variant.h"
#include "configuration/copy_files.h"
#include "discovery/service_list.h"
#include "failover/leases/failsafe.h"
#include "failover/leases/workload_lease.h"
#include "health/probes/probe.h"
#include "health/probes/strain.h"
#include "workloads/stored_instance.h"

namespace muster::agent {

using failover::DropAddress;
using failover::Guard;
using failover::HoldAddress;
using failover::TellPeer;
using failover::Unguard;
using failover::WantLease;

struct SaveInstance {  // answered by one InstanceSaved
  workloads::StoredInstance stored;
};
struct ForgetStored {  // not answered
  InstanceId instance = 0;
};
struct StartProcess {  // answered by ProcessStarted or ProcessNotStarted with the same attempt
  InstanceId instance = 0;
  std::uint64_t attempt = 0;
  WorkloadSpec spec;
  std::map<std::string, std::string> env;  // spec.env and MUSTER_*
  // Of a leased copy: later its program must not begin, and ProcessNotStarted has Code::Timeout.
  Instant not_after = kNever;
};
enum class Signal { Terminate, Kill, Release };  // Release: a unit runs on, and counts as ended
// The spec comes with every order: it says which driver is meant, and what that has to know.
// Without a pid, to one that is being started: its start may be broken off, and is answered as
// ever.
struct SignalProcess {  // all that the copy runs; ProcessExited follows when it has worked
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  Signal signal = Signal::Terminate;
  WorkloadSpec spec;
};
struct WatchProcess {  // adopted: ProcessExited must follow when it ends
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  WorkloadSpec spec;
};
struct RunProbe {  // answered by ProbeEnded; an answer after give_up_at does no harm
  InstanceId instance = 0;
  health::ProbeRole role = health::ProbeRole::Liveness;
  std::uint64_t id = 0;
  Duration timeout{};
  ProbeSpec probe;  // host and port filled in
  // Only for exec, and with secrets or a path: the workload for its user, and its variables.
  WorkloadSpec spec;
  std::map<std::string, std::string> env;
  bool on_node = false;     // what the program mounts is mounted on the node
  bool offline = false;     // it cannot open IP sockets
  bool unconfined = false;  // a check or a hook: as root it has all the rights of root
};
// LateRelease: onRelease after the lease was lost. It cannot open IP sockets.
enum class Hook { PostStart, PreStop, Promote, Demote, Acquire, Release, LateRelease };
[[nodiscard]] std::string_view to_text(Hook hook);  // "postStart", "promote", ...: their keys
// Empty: it has none.
[[nodiscard]] const std::vector<std::string>& command_of(const WorkloadSpec& spec, Hook hook);
struct RunHook {  // a program beside the copy: answered by HookEnded
  InstanceId instance = 0;
  std::uint64_t id = 0;
  Hook hook = Hook::PostStart;
  Duration timeout{};
  WorkloadSpec spec;
  std::map<std::string, std::string> env;
};
struct EndHook {  // nobody waits for its answer any more: it is killed
  InstanceId instance = 0;
  std::uint64_t id = 0;
};
struct WriteFiles {  // answered by one FilesWritten; they go with ForgetStored
  InstanceId instance = 0;
  WorkloadSpec spec;
  Pins pins;
  configuration::ConfigCache stock;
  configuration::Variables variables{};
  std::map<std::string, std::string> env{};  // for validateFiles
};
struct NudgeProcess {  // a signal to its main process alone; not answered
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  std::string signal;  // of workloads::kSignalNames
};
struct ReadOutput {  // the end of what it has printed; answered by one OutputRead
  InstanceId instance = 0;
  bool is_last = false;  // it has ended for good
};
struct FilesTold {  // status.files is another one
  InstanceStatus status;
  std::string workload;
  FilesStatus before;
  Code failure = Code::Internal;  // of status.files.kept
  WallTime caused_at{};           // what has changed them; 0: nobody knows
};
struct StatusChanged {
  InstanceStatus status;
  std::string workload{};  // empty: nothing is known of it here
  bool quiet = false;      // nothing for the log
};
struct ProbeCounted {  // for metrics
  std::string workload;
  health::ProbeRole role = health::ProbeRole::Liveness;
  health::CheckResult result = health::CheckResult::NotMade;
  Duration took{};  // from the order to the answer
};
using InstanceEffect =
    Variant<SaveInstance, ForgetStored, StartProcess, SignalProcess, WatchProcess, RunProbe,
            RunHook, EndHook, StatusChanged, ProbeCounted, WantLease, Guard, Unguard, HoldAddress,
            DropAddress, WriteFiles, NudgeProcess, FilesTold, TellPeer, ReadOutput>;

// What all instances of an agent share. Referenced, never copied.
struct InstanceContext {
  std::string cluster;
  NodeName node;
  std::string address;     // of the node: probes go there, services listen there
  const WallAnchor& wall;  // kept up to date by Node
  Rng& rng;
  std::vector<InstanceEffect>& effects;
  health::Busy busy{};  // this machine
  configuration::ConfigCache stock{};
  discovery::Naming naming{};
  std::string files_dir{};  // has a directory for each copy with files
  Instant started{};        // this agent
  Instant alone_since{};    // it has heard no coordinator; kNever: it is registered
  // Secrets for downloads that the coordinator has named, and that have not arrived yet.
  std::set<std::string> secrets_to_come{};
  Instant registered_at{};       // the last time
  std::uint64_t last_drain = 0;  // Drain::id
};

[[nodiscard]] configuration::Variables variables_of(const InstanceContext& context,
                                                    const rpc::Assignment& assignment);

}  // namespace muster::agent
