// The effects that an instance requests from the runtime, and the context that all instances of an
// agent share.
//
// Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "agent/core/events.h"
#include "base/model/cluster_state.h"
#include "base/rng.h"
#include "base/time.h"
#include "base/variant.h"
#include "configuration/composed_files.h"
#include "discovery/service_list.h"
#include "failover/leases/failsafe.h"
#include "failover/leases/workload_lease.h"
#include "health/probes/pressure.h"
#include "health/probes/probe.h"
#include "workloads/stored_instance.h"

namespace muster::agent {

using failover::DropAddress;
using failover::Guard;
using failover::HoldAddress;
using failover::SendLeaseMessage;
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
  // For an instance with a lease: the program must not start after this time. ProcessNotStarted
  // then has Code::Timeout.
  Instant not_after = kNever;
  std::optional<std::uint32_t> index{};  // MUSTER_INDEX
  ImageBuilds image_builds{};            // it must run the one for this machine, if there is one
  bool only_downloads = false;           // its artifacts and its image; nothing is started
};
// With Release, a systemd unit keeps running, but the instance counts as ended.
enum class Signal { Terminate, Kill, Release };
// Signals all processes of the instance. ProcessExited follows when they have exited. Without a
// pid, the instance is still being started: the start may be cancelled, and is answered as usual.
// Like every such effect, this carries the spec, which selects and configures the driver.
struct SignalProcess {
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  Signal signal = Signal::Terminate;
  WorkloadSpec spec;
};
struct WatchProcess {  // for an adopted process; ProcessExited must follow when it exits
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  WorkloadSpec spec;
  std::optional<std::uint32_t> index{};  // MUSTER_INDEX
};
struct RunProbe {  // answered by ProbeEnded; an answer after the timeout does no harm
  InstanceId instance = 0;
  health::ProbeRole role = health::ProbeRole::Liveness;
  std::uint64_t id = 0;
  Duration timeout{};
  ProbeSpec probe;  // host and port filled in
  // Set only for exec probes and for probes with secrets or a file path. The spec provides the
  // user.
  WorkloadSpec spec;
  std::map<std::string, std::string> env;
  bool on_node = false;  // the program's mounts take effect on the node
  bool offline = false;  // the program cannot open IP sockets
  // For a check or a hook: if it runs as root, it has full root privileges.
  bool unconfined = false;
};
// Whether this probe is a group's `check`, or a command in its place. It never runs beside a hook
// of the same instance: RunHook kills it, and it is then not answered.
[[nodiscard]] bool is_check(const WorkloadSpec& spec, health::ProbeRole role);
enum class Hook {
  PostStart,
  PreStop,
  Promote,
  Demote,
  Acquire,
  Release,
  LateRelease,  // onRelease after the lease was lost; it cannot open IP sockets
  FinalDemote,  // demote after the process has ended
  LateDemote,   // the same after the lease was lost; it cannot open IP sockets
};
// True if the hook runs inside the instance's container, and so only while that exists.
[[nodiscard]] bool runs_in_container(const WorkloadSpec& spec, Hook hook);
[[nodiscard]] std::string_view to_text(Hook hook);  // the YAML key, such as "postStart"
// Empty if the workload has no such hook.
[[nodiscard]] const std::vector<std::string>& command_of(const WorkloadSpec& spec, Hook hook);
struct RunHook {  // runs a program alongside the instance; answered by HookEnded
  InstanceId instance = 0;
  std::uint64_t id = 0;
  Hook hook = Hook::PostStart;
  Duration timeout{};
  WorkloadSpec spec;
  std::map<std::string, std::string> env;
};
struct EndHook {  // kills a hook whose result is no longer awaited
  InstanceId instance = 0;
  std::uint64_t id = 0;
};
struct WriteFiles {  // answered by one FilesWritten; ForgetStored removes the files
  InstanceId instance = 0;
  WorkloadSpec spec;
  Pins pins;
  configuration::ConfigCache cache;
  configuration::Variables variables{};
  std::map<std::string, std::string> env{};  // for validateFiles
};
struct SignalMainProcess {  // signals only the instance's main process; not answered
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  std::string signal;  // one of workloads::kSignalNames
};
struct ReadOutput {  // reads the end of the instance's output; answered by one OutputRead
  InstanceId instance = 0;
  bool is_last = false;  // the instance has ended and will not be restarted
};
struct FilesStatusChanged {  // status.files has changed
  InstanceStatus status;
  std::string workload;
  FilesStatus before;
  Code failure = Code::Internal;  // the error code of the failure in status.files.kept
  WallTime caused_at{};           // time of the event that changed the files; 0 if unknown
};
struct StatusChanged {
  InstanceStatus status;
  std::string workload{};  // empty if this agent does not know the instance
  bool quiet = false;      // the change is not logged
};
struct ProbeCounted {  // for metrics
  std::string workload;
  health::ProbeRole role = health::ProbeRole::Liveness;
  health::CheckResult result = health::CheckResult::NotMade;
  Duration took{};  // from RunProbe to ProbeEnded
};
using InstanceEffect =
    Variant<SaveInstance, ForgetStored, StartProcess, SignalProcess, WatchProcess, RunProbe,
            RunHook, EndHook, StatusChanged, ProbeCounted, WantLease, Guard, Unguard, HoldAddress,
            DropAddress, WriteFiles, SignalMainProcess, FilesStatusChanged, SendLeaseMessage,
            ReadOutput>;

// The data that all instances of an agent share. Always passed by reference.
struct InstanceContext {
  std::string cluster;
  NodeName node;
  std::string address;     // the node's address, where services listen and probes connect
  const WallAnchor& wall;  // kept up to date by Node
  Rng& rng;
  std::vector<InstanceEffect>& effects;
  health::BusyDetector busy{};  // whether this machine is overloaded
  configuration::ConfigCache cache{};
  discovery::Naming naming{};
  std::string files_dir{};         // has a subdirectory for each instance with files
  Instant started{};               // when this agent started
  Instant alone_since{};           // since when there is no coordinator; kNever while registered
  bool masters_have_left = false;  // there is no coordinator, because they were stopped in order
  // Secrets for downloads that the coordinator has named, and that have not arrived yet.
  std::set<std::string> awaited_secrets{};
  Instant registered_at{};       // time of the last registration
  std::uint64_t last_drain = 0;  // the last Drain::id that was used
};

[[nodiscard]] configuration::Variables variables_of(const InstanceContext& context,
                                                    const rpc::Assignment& assignment);

}  // namespace muster::agent
