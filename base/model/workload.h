// What did an operator ask to be run?
//
// Plain values, already validated (workloads/spec/yaml_workload.h says how). Field names and
// defaults of probes are those of Kubernetes; those of restart are SEMANTICS.md's back-off (10 s,
// x2, cap 300 s).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/boxed_optional.h"
#include "base/model/artifact.h"
#include "base/model/probe.h"
#include "base/model/service.h"
#include "base/model/workload_rules.h"
#include "base/time.h"

namespace muster {

enum class RestartWhen { Always, OnFailure, Never };
[[nodiscard]] std::string_view to_text(RestartWhen when);  // "always", "on-failure", "never"

inline constexpr Duration kDefaultRestartDelay = std::chrono::seconds(10);
struct RestartSpec {
  RestartWhen when = RestartWhen::Always;
  Duration initial = kDefaultRestartDelay;   // first wait; doubles
  Duration cap = std::chrono::seconds(300);  // longest wait; 2 x cap of running starts over
  // The ladder: after so many restarts on one node within `interval` it is given up there, and
  // after so many moves to other nodes it is given up everywhere.
  std::uint32_t attempts = 0;  // 0: it is restarted there without end
  Duration interval{0};        // 0: since it was placed there
  std::uint32_t moves = 0;
  Switch immediate = Switch::Default;  // as is_immediate()
  // true: the program keeps nothing on its node, so an unready instance may be replaced. false: no
  // instance gets a second one. Versions before 0.12 store true as unset.
  std::optional<bool> elsewhere{};
  // The first restart after a good run does not wait.
  [[nodiscard]] bool is_immediate() const {
    return is_on(immediate, initial == kDefaultRestartDelay);
  }
  bool operator==(const RestartSpec&) const = default;
};

struct Resources {
  std::uint32_t cpu_millis = 0;    // thousandths of a core
  std::uint64_t memory_bytes = 0;  // reserved by placement; Limits are what is enforced
  auto operator<=>(const Resources&) const = default;
};

// What the kernel lets a copy have, with all that it starts. 0: no limit.
struct Limits {
  std::uint32_t cpu_millis = 0;  // thousandths of a core
  std::uint64_t memory_bytes = 0;
  std::uint32_t pids = 0;  // processes and threads
  auto operator<=>(const Limits&) const = default;
};

struct Constraint {
  std::string label;  // "node" and "zone" are always there; others come from the node's labels
  bool equal = true;  // == or !=
  std::string value;
  auto operator<=>(const Constraint&) const = default;
};
[[nodiscard]] std::string to_text(const Constraint& constraint);  // "disk == ssd"
// The value of `label` on a node with this name, zone and labels. Empty if it has none.
[[nodiscard]] std::string_view label_value(std::string_view name, std::string_view zone,
                                           const std::map<std::string, std::string>& labels,
                                           const std::string& label);
// Whether such a node meets the constraint.
[[nodiscard]] bool meets(std::string_view name, std::string_view zone,
                         const std::map<std::string, std::string>& labels,
                         const Constraint& constraint);

// An address that one node has at a time.
struct FloatingAddress {
  std::string ip;         // IPv4 or IPv6 with the length of its prefix: "10.0.0.50/24"
  std::string interface;  // of the node: "eth0"
  auto operator<=>(const FloatingAddress&) const = default;
};

// Of a service with state: every copy starts as a standby, and one is made the active member.
struct GroupSpec {
  std::uint32_t standbys = 1;        // WorkloadSpec::replicas is one more
  std::vector<std::string> promote;  // argv: makes a standby active; empty: nothing to do
  std::vector<std::string> demote;   // argv: the reverse
  std::vector<std::string> check;    // argv: is this member well? In place of `readiness`
  Duration timeout = std::chrono::seconds(30);  // of each of the three; then it is killed
  std::string prefer;                           // a node; empty: none
  bool failback = false;  // the preferred one is made active when it is well again
  bool operator==(const GroupSpec&) const = default;
};

// Which of two copies stays, when a node is back with one that was replaced.
enum class OnReturn { KeepReplacement, KeepOriginal, BestScore, LongestRunning };
// "keep-replacement", "keep-original", "best-score", "longest-running"
[[nodiscard]] std::string_view to_text(OnReturn rule);

enum class Strategy { Spread, Binpack };
[[nodiscard]] std::string_view to_text(Strategy strategy);  // "spread", "binpack"

enum class FileSource { Config, Template, Secret };
[[nodiscard]] std::string_view to_text(FileSource source);  // "config", "template", "secret"

struct FileSpec {
  FileSource source = FileSource::Config;
  std::string from;          // "SET/FILE", "SET", "SET/DIRECTORY/", or the name of a secret
  std::uint32_t mode = 0;    // as chmod's; 0: 0400 where a secret is in it, else 0644
  bool allow_empty = false;  // Template: it is rendered also with a service that has no copy
  bool operator==(const FileSpec&) const = default;
  // What the names of its files begin with, such as "SET/"; empty: it is a single file.
  [[nodiscard]] std::string directory() const;
};

enum class Reaction { Restart, None, Signal };

struct OnFileChange {
  Reaction reaction = Reaction::Restart;
  std::string signal{};  // with Signal: "SIGHUP"
  bool operator==(const OnFileChange&) const = default;
};

// Which processes of an instance get its stop signal, as in systemd.
enum class KillMode {
  ControlGroup,  // all
  Mixed,         // only the first; the others are killed when it has ended
};
[[nodiscard]] std::string_view to_text(KillMode mode);  // "control-group", "mixed"

inline constexpr Duration kDefaultStopGrace = std::chrono::seconds(90);           // systemd's
inline constexpr Duration kDefaultContainerStopGrace = std::chrono::seconds(10);  // podman's
inline constexpr Duration kDefaultRequestGrace = std::chrono::seconds(10);
inline constexpr Duration kDefaultFailoverGrace = std::chrono::seconds(10);
// Versions before 0.13 stored this for a file without stopGracePeriod.
inline constexpr Duration kFormerStopGrace = std::chrono::seconds(10);
inline constexpr Duration kDefaultLeaseDuration = std::chrono::seconds(2);
inline constexpr Duration kDefaultMaxPause = std::chrono::seconds(30);

// What the active instance does while no coordinator renews its lease.
enum class WithoutQuorum {
  Stay,      // it stays active as long as all other instances promise not to take over
  Release,   // its lease runs out
  Takeover,  // it keeps its floating IP, and another instance takes it when it is gone
};
[[nodiscard]] std::string_view to_text(WithoutQuorum rule);  // "stay", "release", "takeover"

// What a workload keeps on its nodes: the key `data`.
enum class DataKind { None, Local, Shared };
[[nodiscard]] std::string_view to_text(DataKind kind);  // "none", "local", "shared"

// The driver of a workload that stands for a program which something else runs. It is only probed.
inline constexpr std::string_view kNoDriver = "none";

struct WorkloadSpec {
  std::string name;            // valid_name()
  std::uint32_t replicas = 1;  // ignored when on_every_node
  bool on_every_node = false;
  std::string driver = "process";    // or "systemd", "podman", kNoDriver
  std::vector<std::string> command;  // argv; no shell. Empty: `unit` or `image` says what runs
  std::map<std::string, std::string> env;
  std::string user;         // empty: the agent's own
  std::string working_dir;  // empty: /
  std::uint16_t port = 0;   // service port, reserved on the node; 0: none
  Resources resources;
  std::map<std::string, std::string> labels;
  std::vector<Constraint> constraints;
  RestartSpec restart;
  BoxedOptional<ProbeSpec> startup;  // until it passes, the others are not asked
  BoxedOptional<ProbeSpec> liveness;
  BoxedOptional<ProbeSpec> readiness;
  std::optional<Duration> stop_grace{};  // as stop_grace_of() and request_grace_of()
  Limits limits;
  std::vector<std::string> post_start;  // argv, run beside a copy that was started; empty: none
  std::vector<std::string> pre_stop;    // argv, run before SIGTERM, within stop_grace
  // Driver systemd. A unit of the node, or a template such as web@.service, of which every copy is
  // an instance; empty: `command` runs as a transient service.
  std::string unit;
  bool dynamic_user = false;  // of a transient service
  bool delegate = false;      // likewise
  // Driver podman.
  std::string image;
  std::vector<std::string> ports;    // "8080:80": of the node, of the container
  std::vector<std::string> volumes;  // "/srv/data:/data" or "/srv/data:/data:ro"
  bool prefetch = false;             // nodes that may take a copy over pull the image ahead
  bool exclusive = false;            // at most one copy runs, whatever fails
  Duration lease{0};                 // as lease_of(); 0: kDefaultLeaseDuration
  std::optional<FloatingAddress> floating_address{};
  BoxedOptional<GroupSpec> group{};
  // Unset: the instance that has served longer stays. Versions before 0.12 store KeepReplacement as
  // unset.
  std::optional<OnReturn> on_return{};
  std::uint32_t priority = 0;  // copies of a lower one make room for it
  Strategy strategy = Strategy::Spread;
  // Wishes for a node. The label "workload" is met by a node that has a copy of that one.
  std::vector<Constraint> affinity{};
  std::vector<std::string> anti_affinity{};  // workloads that it shares no node with; may be itself
  std::vector<std::string> host_volumes{};   // of NodeInfo::volumes: it runs only where they are
  std::vector<std::string> after{};          // workloads that are ready before a copy is placed
  BoxedOptional<ServiceSpec> service{};
  bool auto_port = false;           // each copy is given a port: its assignment has that in `port`
  std::vector<Address> external{};  // endpoints of its service that muster does not run
  std::vector<std::string> uses{};  // services that its copies are told of in their environment
  std::map<std::string, FileSpec> files{};          // by their names in a copy's directory
  std::map<std::string, std::string> secret_env{};  // variables, and the secret that each holds
  OnFileChange on_file_change{};
  BoxedOptional<UpdateSpec> update{};  // as update_of()
  std::optional<ScaleSpec> scale{};    // then `replicas` is only the first count
  BoxedOptional<JobSpec> job{};        // then `replicas` is 1, and `restart` says never
  std::vector<Toleration> tolerations{};
  Duration max_pause{0};                          // as max_pause_of(); 0: kDefaultMaxPause
  bool never_pauses = false;                      // maxPause: 0
  std::vector<FloatingAddress> more_addresses{};  // that move together with floating_address
  WithoutQuorum without_quorum = WithoutQuorum::Stay;
  std::vector<std::string> on_acquire{};  // argv, run before the floating IPs are added
  std::vector<std::string> on_release{};  // argv, run after they were given up in order
  Artifacts artifacts{};
  std::string image_pull_secret{};            // the name of a secret
  NamedPorts named_ports{};                   // the first is the main port, which `port` repeats
  std::vector<std::string> validate_files{};  // argv, run against new files before they are used
  // These three: since 0.11.
  std::string stop_signal{};  // such as "SIGQUIT"; empty: SIGTERM, or that of its image
  KillMode kill_mode = KillMode::ControlGroup;
  std::map<std::string, std::string> template_env{};  // variables, and a base/env_template.h each
  std::string public_name{};  // on the status page; empty: it is not shown. Since 0.11
  // As awaits_release(); since 0.12. Versions before 0.13 store false as unset.
  std::optional<bool> await_release{};
  std::optional<DataKind> data{};  // as data_of(); since 0.13
  bool operator==(const WorkloadSpec&) const = default;
};

[[nodiscard]] const UpdateSpec& update_of(const WorkloadSpec& spec);

// From SIGTERM to SIGKILL. An installed unit has its own time, and so may a container.
[[nodiscard]] inline Duration stop_grace_of(const WorkloadSpec& spec) {
  return spec.stop_grace.value_or(spec.image.empty() ? kDefaultStopGrace
                                                     : kDefaultContainerStopGrace);
}
// For how long a stop waits for open requests. The default is short: a WebSocket never ends.
[[nodiscard]] inline Duration request_grace_of(const WorkloadSpec& spec) {
  return spec.stop_grace.value_or(kDefaultRequestGrace);
}

// From SIGTERM to SIGKILL for an active member that has failed. Its successor waits meanwhile.
[[nodiscard]] inline Duration failover_grace_of(const WorkloadSpec& spec) {
  return spec.stop_grace.value_or(kDefaultFailoverGrace);
}

// Whether a successor waits until `demote` and `onRelease` have succeeded on a node that is alive.
// `version` is that of the state.
[[nodiscard]] bool awaits_release(const WorkloadSpec& spec, std::uint32_t version);
// Whether the work goes back to its node if that release fails after a crash. A group's member may
// come back without its data, so by default the standby goes on waiting.
[[nodiscard]] inline bool returns_after_crash(const WorkloadSpec& spec, std::uint32_t version) {
  return spec.group ? spec.await_release == true : awaits_release(spec, version);
}
// The key of the hook that a successor waits for, for messages.
[[nodiscard]] inline std::string release_hook_of(const WorkloadSpec& spec) {
  if (!spec.group || spec.group->demote.empty()) return "onRelease";
  return spec.on_release.empty() ? "demote" : "demote or onRelease";
}

// It is more than a list of external endpoints.
[[nodiscard]] inline bool has_instances(const WorkloadSpec& spec) {
  return !spec.command.empty() || !spec.unit.empty() || !spec.image.empty() ||
         spec.driver == kNoDriver;
}

// No copy could tell the two apart: they differ only in how many there are, or in wishes for the
// next.
[[nodiscard]] bool runs_the_same(const WorkloadSpec& one, const WorkloadSpec& other);
// The spec with default values for everything that runs_the_same() ignores.
[[nodiscard]] WorkloadSpec as_it_runs(WorkloadSpec spec);

inline constexpr std::uint32_t kWorkloadInstancesMax = 1000;  // of one workload, but on every node
// Why nobody can say how many copies it has but its file; empty: `scale` can.
[[nodiscard]] std::string_view why_not_scalable(const WorkloadSpec& spec);

[[nodiscard]] inline bool has_secret_variables(const WorkloadSpec& spec) {
  return !spec.secret_env.empty() || !spec.template_env.empty();
}
[[nodiscard]] inline bool is_secret_variable(const WorkloadSpec& spec, const std::string& name) {
  return spec.secret_env.contains(name) || spec.template_env.contains(name);
}
// The secrets that its variables hold or contain.
[[nodiscard]] std::set<std::string> env_secrets_of(const WorkloadSpec& spec);
// The secrets that only load balancers get. A new version of one restarts nothing.
[[nodiscard]] std::set<std::string> certificate_secrets_of(const WorkloadSpec& spec);

// It takes something from the masters' sets or secrets.
[[nodiscard]] inline bool is_configured(const WorkloadSpec& spec) {
  return !spec.files.empty() || has_secret_variables(spec);
}

// The secrets that only downloads need. A new version of one restarts nothing.
[[nodiscard]] std::set<std::string> download_secrets_of(const Artifacts& artifacts,
                                                        const std::string& image_pull_secret);
[[nodiscard]] inline std::set<std::string> download_secrets_of(const WorkloadSpec& spec) {
  return download_secrets_of(spec.artifacts, spec.image_pull_secret);
}

// One of its copies is the active one: that of a group, or the one that has the address.
[[nodiscard]] inline bool has_active(const WorkloadSpec& spec) {
  return spec.group || (spec.floating_address && !spec.exclusive);
}
// Its instances are plain replicas: the active one differs only in having the floating IP.
[[nodiscard]] inline bool only_shares_address(const WorkloadSpec& spec) {
  return has_active(spec) && !spec.group;
}
// For how long one renewal lets an exclusive copy run, or a copy be active; 0: it has neither.
[[nodiscard]] inline Duration lease_of(const WorkloadSpec& spec) {
  if (!spec.exclusive && !has_active(spec)) return Duration{0};
  return spec.lease == Duration{0} ? kDefaultLeaseDuration : spec.lease;
}

// For how long an instance whose lease has run out is paused before it is killed; 0: not at all.
[[nodiscard]] Duration max_pause_of(const WorkloadSpec& spec);
// The program with this file name runs others where a pause does not reach them, as `podman` does.
[[nodiscard]] bool escapes_pause(std::string_view program);
// Such a program, whose work even outlives it.
[[nodiscard]] bool escapes_fencing(std::string_view program);
// The first program that `command` runs, also through a shell or `env`, whose file name is
// `wanted`. Empty: none. It does not read scripts.
[[nodiscard]] std::string program_in(const std::vector<std::string>& command,
                                     bool (*wanted)(std::string_view));
[[nodiscard]] std::vector<FloatingAddress> floating_addresses(const WorkloadSpec& spec);

// Of those that `port: auto` gives out: below the ones that Linux takes for outgoing connections.
inline constexpr std::uint16_t kAutoPortFirst = 20000;
inline constexpr std::uint16_t kAutoPortLast = 31999;

// The name of its service; empty: it has no port, and so none.
[[nodiscard]] std::string_view service_of(const WorkloadSpec& spec);
// That every endpoint of it has; 0: each has its own.
[[nodiscard]] std::uint16_t service_port(const WorkloadSpec& spec);

// Its named ports except the main port, sorted by name, with their numbers at the service IP. 0:
// the port is auto, and service.ports gives it no number.
[[nodiscard]] NamedPorts further_service_ports(const WorkloadSpec& spec);
// `port` is one of its ports that are not auto.
[[nodiscard]] bool has_fixed_port(const WorkloadSpec& spec, std::uint16_t port);

[[nodiscard]] bool has_data_volume(const WorkloadSpec& spec);  // a host volume or a writable one
// The key `data`, or its default for this spec.
[[nodiscard]] DataKind data_of(const WorkloadSpec& spec);
// Whether an instance that has been ready may have left data that only its node has.
[[nodiscard]] inline bool keeps_data(const WorkloadSpec& spec) {
  return data_of(spec) == DataKind::Local;
}
// Its program relies on MUSTER_INDEX, so the indexes are kept without gaps.
[[nodiscard]] bool uses_index(const WorkloadSpec& spec);

}  // namespace muster
