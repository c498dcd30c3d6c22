#include "workloads/spec/workload_check.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>
#include <tuple>
#include <utility>

#include "base/hosts.h"
#include "base/ids.h"
#include "base/quantity.h"
#include "base/text.h"
#include "workloads/spec/artifact_validation.h"
#include "workloads/spec/check_rules.h"
#include "workloads/spec/container.h"
#include "workloads/spec/failover_validation.h"
#include "workloads/spec/files_validation.h"
#include "workloads/spec/probe_validation.h"
#include "workloads/spec/rules_validation.h"
#include "workloads/spec/service_validation.h"
#include "workloads/spec/unit_validation.h"

namespace muster::workloads {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

constexpr std::size_t kPathBytesMax = 4096;
constexpr std::size_t kUserBytesMax = 32;
constexpr std::size_t kEnvNameBytesMax = 128;
constexpr std::size_t kHeaderBytesMax = 4096;
constexpr std::size_t kHostBytesMax = 253;
constexpr std::size_t kLabelKeyBytesMax = 63;
constexpr std::size_t kLabelValueBytesMax = 256;
constexpr std::uint32_t kCpuMillisMax = 1'000'000'000;             // parse_cpu()'s own
constexpr std::uint64_t kMemoryBytesMax = std::uint64_t{1} << 50;  // 1 PiB
constexpr std::uint32_t kLimitCpuMillisMin = 10;  // the kernel gives out 1 ms of each 100 or more
constexpr std::uint64_t kLimitMemoryBytesMin = std::uint64_t{1} << 20;
constexpr std::uint32_t kPidsMax = 1 << 22;  // of a whole machine: PID_MAX_LIMIT of Linux
constexpr std::uint32_t kAttemptsMax = 1000;
constexpr std::uint32_t kMovesMax = 100;

bool letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool digit(char c) { return c >= '0' && c <= '9'; }

// Every byte is a letter, a digit or one of `others`.
bool only(std::string_view text, std::string_view others) {
  return std::all_of(text.begin(), text.end(), [&](char c) {
    return letter(c) || digit(c) || others.find(c) != std::string_view::npos;
  });
}

bool alphanumeric_ends(std::string_view text) {
  return !text.empty() && (letter(text.front()) || digit(text.front())) &&
         (letter(text.back()) || digit(text.back()));
}

// Says as whom `muster` inside the workload asks: the agent sets none of them.
bool as_whom(std::string_view variable) {
  return variable == "MUSTER_TOKEN_FILE" || variable == "MUSTER_CERTIFICATE" ||
         variable == "MUSTER_KEY";
}

// What execve() takes and JSON can show: UTF-8 without NUL.
bool valid_argument(std::string_view text) {
  return text.size() <= kArgumentBytesMax && text.find('\0') == std::string_view::npos &&
         valid_utf8(text);
}

// From the first to the last of its restarts when it fails at once each time.
Duration least_interval(const RestartSpec& restart) {
  Duration sum{0};
  Duration wait = restart.initial;
  for (std::uint32_t i = 1; i < restart.attempts; ++i) {
    wait = std::min(2 * wait, restart.cap);
    sum += wait;
  }
  return sum;
}

class Check {
 public:
  explicit Check(const WorkloadSpec& spec) : spec_(spec) {}

  std::vector<Problem> take() {
    identity();
    process();
    environment();
    placement();
    limits();
    timing();
    for (const auto& [path, spec] :
         {std::pair{"startup", &spec_.startup}, std::pair{"liveness", &spec_.liveness}}) {
      if (!*spec) continue;
      probe(path, **spec);
      if ((*spec)->success_threshold != 1) {
        add(path + std::string(".successThreshold"),
            "must be 1: one success is enough to be alive");
      }
    }
    if (spec_.readiness) probe("readiness", *spec_.readiness);
    return std::move(problems_);
  }

 private:
  void add(std::string path, std::string what) {
    problems_.push_back({std::move(path), std::move(what)});
  }
  void add_all(std::vector<Problem> more) {
    for (Problem& problem : more) problems_.push_back(std::move(problem));
  }
  void within(std::string path, Duration value, Duration min, Duration max) {
    if (value >= min && value <= max) return;
    add(std::move(path), duration_text(value) + " is not between " + duration_text(min) + " and " +
                             duration_text(max));
  }

  void identity() {
    if (!valid_name(spec_.name)) {
      add("name",
          in_quotes(spec_.name) +
              " is not a name: write 1 to 63 of a-z, 0-9, - and ., with a letter or digit at "
              "both ends");
    }
    if (!spec_.on_every_node && spec_.replicas > kReplicasMax) {
      add("replicas",
          std::to_string(spec_.replicas) + " is not between 0 and " + std::to_string(kReplicasMax));
    }
    if (spec_.driver == kNoDriver) {
      stand_in();
    } else if (spec_.driver != "process" && spec_.driver != "systemd" && spec_.driver != "podman") {
      add("driver", in_quotes(spec_.driver) + " is not known: write process, systemd or podman");
    }
    for (Problem& problem : unit_problems(spec_)) problems_.push_back(std::move(problem));
    for (Problem& problem : container_problems(spec_)) problems_.push_back(std::move(problem));
    for (Problem& problem : failover_problems(spec_)) problems_.push_back(std::move(problem));
    for (Problem& problem : service_problems(spec_)) problems_.push_back(std::move(problem));
    for (Problem& problem : file_problems(spec_)) problems_.push_back(std::move(problem));
    add_all(artifact_problems(spec_));
    for (Problem& problem : rule_problems(spec_)) problems_.push_back(std::move(problem));
    if (std::string why = public_name_problem(spec_.public_name); !why.empty())
      add("publicName", std::move(why));
    if (!spec_.public_name.empty() && (spec_.job || spec_.restart.when == RestartWhen::Never))
      add("publicName", "is for a service: give a job a heartbeat check with a public name");
    if (spec_.labels.size() > kLabelsMax) {
      add("labels", "more than " + std::to_string(kLabelsMax));
    }
    for (const auto& [key, value] : spec_.labels) {
      if (!valid_label_key(key)) add("labels." + key, in_quotes(key) + " is not a label's name");
      if (!valid_label_value(value)) {
        add("labels." + key, in_quotes(value) + " is not a label's value");
      }
    }
  }

  void arguments(const std::string& path, const std::vector<std::string>& command) {
    add_all(command_problems(path, command));
  }

  void process() {
    if (spec_.unit.empty() && spec_.image.empty() && !runs_nothing(spec_) &&
        spec_.driver != kNoDriver) {
      arguments("command", spec_.command);
    }
    if (!spec_.post_start.empty()) arguments("postStart", spec_.post_start);
    if (!spec_.pre_stop.empty()) arguments("preStop", spec_.pre_stop);
    if (!spec_.on_acquire.empty()) arguments("onAcquire", spec_.on_acquire);
    if (!spec_.on_release.empty()) arguments("onRelease", spec_.on_release);
    if (const BoxedOptional<GroupSpec>& group = spec_.group) {
      if (!group->promote.empty()) arguments("group.promote", group->promote);
      if (!group->demote.empty()) arguments("group.demote", group->demote);
      if (!group->check.empty()) arguments("group.check", group->check);
    }
    const std::string& user = spec_.user;
    if (!valid_user(user)) {
      add("user", in_quotes(user) + " is not a user's name or number" +
                      (user.find(':') == std::string::npos ? "" : ": groups are the user's own"));
    }
    const std::string& dir = spec_.working_dir;
    const bool is_absolute = dir.starts_with('/') || dir.starts_with("$(MUSTER_ARTIFACTS)");
    if (!dir.empty() && (!is_absolute || dir.size() > kPathBytesMax || !one_line_text(dir))) {
      add("workingDir", in_quotes(dir) + " is not an absolute path");
    }
  }

  void environment() {
    std::map<std::string, std::string> all = spec_.env;
    all.insert(spec_.secret_env.begin(), spec_.secret_env.end());
    all.insert(spec_.template_env.begin(), spec_.template_env.end());
    if (all.size() > kEnvMax) add("env", "more than " + std::to_string(kEnvMax));
    for (const auto& [name, value] : all) {
      const std::string path = "env." + name;
      const bool named = !name.empty() && name.size() <= kEnvNameBytesMax && only(name, "_") &&
                         !digit(name.front());
      if (!named) {
        add(path,
            in_quotes(name) + " is not a variable's name: letters, digits and _, no digit first");
      } else if (name.starts_with("MUSTER_") && !as_whom(name)) {
        add(path, "names that begin with MUSTER_ are set by the agent: choose another");
      }
      if (!valid_argument(value)) {
        add(path, "a value is UTF-8 without zero bytes, at most " +
                      std::to_string(kArgumentBytesMax) + " bytes");
      }
    }
  }

  void placement() {
    if (spec_.resources.cpu_millis > kCpuMillisMax) {
      add("resources.cpu", "is more than 1000000 cores");
    }
    if (spec_.resources.memory_bytes > kMemoryBytesMax) {
      add("resources.memory", size_text(spec_.resources.memory_bytes) + " is more than 1024TiB");
    }
    constraints("constraints", spec_.constraints);
    constraints("affinity", spec_.affinity);
  }

  void constraints(const std::string& key, const std::vector<Constraint>& all) {
    if (all.size() > kConstraintsMax) {
      add(key, "more than " + std::to_string(kConstraintsMax));
      return;
    }
    for (std::size_t i = 0; i < all.size(); ++i) {
      const Constraint& constraint = all[i];
      const std::string path = key + "[" + std::to_string(i) + "]";
      if (!valid_label_key(constraint.label)) {
        add(path, in_quotes(constraint.label) + " is not a label's name");
      }
      if (!valid_label_value(constraint.value)) {
        add(path, in_quotes(constraint.value) + " is not a label's value");
      }
    }
  }

  void limits() {
    const Limits& most = spec_.limits;
    const Resources& reserved = spec_.resources;
    const auto millis = [](std::uint32_t cpu) { return std::to_string(cpu) + "m"; };
    if (most.cpu_millis > kCpuMillisMax) {
      add("limits.cpu", "is more than 1000000 cores");
    } else if (most.cpu_millis != 0 && most.cpu_millis < kLimitCpuMillisMin) {
      add("limits.cpu", millis(most.cpu_millis) + " is less than " + millis(kLimitCpuMillisMin) +
                            ", the least that a kernel can hold an instance to");
    } else if (most.cpu_millis != 0 && most.cpu_millis < reserved.cpu_millis) {
      add("limits.cpu", millis(most.cpu_millis) + " is less than resources.cpu, " +
                            millis(reserved.cpu_millis) + ", which is reserved for an instance");
    }
    if (most.memory_bytes > kMemoryBytesMax) {
      add("limits.memory", size_text(most.memory_bytes) + " is more than 1024TiB");
    } else if (most.memory_bytes != 0 && most.memory_bytes < kLimitMemoryBytesMin) {
      add("limits.memory", size_text(most.memory_bytes) +
                               " is too little for any program: write 1MiB or more, with the unit");
    } else if (most.memory_bytes != 0 && most.memory_bytes < reserved.memory_bytes) {
      add("limits.memory", size_text(most.memory_bytes) + " is less than resources.memory, " +
                               size_text(reserved.memory_bytes) +
                               ", which is reserved for an instance");
    }
    if (most.pids > kPidsMax) {
      add("limits.pids", "is more than " + std::to_string(kPidsMax) + ", all that a machine has");
    }
  }

  void timing() {
    within("restart.initialDelay", spec_.restart.initial, milliseconds(10), hours(1));
    within("restart.maxDelay", spec_.restart.cap, milliseconds(10), hours(24));
    if (spec_.restart.cap < spec_.restart.initial) {
      add("restart.maxDelay", duration_text(spec_.restart.cap) +
                                  " is less than restart.initialDelay, " +
                                  duration_text(spec_.restart.initial));
    }
    within("stopGracePeriod", stop_grace_of(spec_), Duration{0}, hours(1));
    const std::string unknown = spec_.stop_signal.empty() ? "" : signal_problem(spec_.stop_signal);
    if (!unknown.empty()) add("stopSignal", unknown);
    ladder();
  }

  // What is set and could never happen is a mistake, and nobody would notice it.
  void ladder() {
    const RestartSpec& restart = spec_.restart;
    for (const auto& [key, value, max] :
         {std::tuple{"restart.attempts", restart.attempts, kAttemptsMax},
          std::tuple{"restart.moves", restart.moves, kMovesMax}}) {
      if (value > max) add(key, std::to_string(value) + " is more than " + std::to_string(max));
    }
    within("restart.interval", restart.interval, Duration{0}, hours(24 * 365));
    if (restart.attempts != 0 && restart.when == RestartWhen::Never) {
      add("restart.attempts", "has no meaning with policy: never");
    }
    if (restart.moves != 0 && spec_.on_every_node) {
      add("restart.moves", "has no meaning with on: every node: each node has its instance");
    }
    // systemd may give up a unit by itself.
    if (restart.attempts == 0 && restart.moves != 0 && spec_.driver != "systemd") {
      add("restart.moves", "needs restart.attempts: without it no node ever gives an instance up");
    }
    if (restart.attempts == 0 && restart.interval != Duration{0}) {
      add("restart.interval", "needs restart.attempts: how many restarts within it are too many");
    }
    if (restart.attempts == 0 || restart.attempts > kAttemptsMax) return;
    const Duration least = least_interval(restart);
    if (restart.interval != Duration{0} && restart.interval <= least) {
      add("restart.interval", duration_text(restart.interval) + " is too short: the delays of " +
                                  std::to_string(restart.attempts) + " restarts take " +
                                  duration_text(least) + ", so it would be restarted for ever");
    }
  }

  void probe(const std::string& path, const ProbeSpec& spec) {
    const bool has_port = spec_.port != 0 || spec_.auto_port || runs_nothing(spec_);
    add_all(probe_problems(path + ".", spec,
                           has_port ? ProbeOwner::WorkloadWithPort : ProbeOwner::Workload));
    if (runs_nothing(spec_)) {
      if (!is_local(spec.kind) || spec.kind == ProbeKind::Exec) return;
      return add(path,
                 "examines a node, and an external endpoint has none: write a check for that");
    }
    // An instance gets the secrets that its spec names for itself.
    for (const std::string& secret : secrets_of(spec)) {
      const auto is_it = [&](const auto& variable) { return variable.second == secret; };
      if (std::ranges::none_of(spec_.secret_env, is_it))
        add(path, "uses the secret " + in_quotes(secret) + ": name it in env too");
    }
  }

  // Its program is run by something else.
  void stand_in() {
    if (!spec_.readiness) add("readiness", "is missing: a workload without a command needs it");
    for (const auto& [key, is_set] : {std::pair{"command", !spec_.command.empty()},
                                      {"liveness", spec_.liveness.has_value()},
                                      {"startup", spec_.startup.has_value()},
                                      {"exclusive", spec_.exclusive},
                                      {"group", spec_.group.has_value()},
                                      {"job", spec_.job.has_value()},
                                      {"scale", spec_.scale.has_value()},
                                      {"port", spec_.auto_port},
                                      {"postStart", !spec_.post_start.empty()},
                                      {"preStop", !spec_.pre_stop.empty()},
                                      {"stopSignal", !spec_.stop_signal.empty()},
                                      {"killMode", spec_.kill_mode != KillMode{}},
                                      {"limits", spec_.limits != Limits{}},
                                      {"files", !spec_.files.empty()}}) {
      if (is_set) add(key, "needs a program that muster runs, and this workload is only probed");
    }
  }

  const WorkloadSpec& spec_;
  std::vector<Problem> problems_;
};

}  // namespace

std::vector<Problem> problems(const WorkloadSpec& spec) { return Check(spec).take(); }

std::vector<Problem> command_problems(const std::string& path,
                                      const std::vector<std::string>& command) {
  std::vector<Problem> out;
  if (command.empty() || command.front().empty()) {
    out.push_back(
        {path, "is missing: write a list, such as [\"/usr/bin/web\", \"--port\", \"8080\"]"});
  }
  if (command.size() > kArgumentsMax) {
    out.push_back({path, "has more than " + std::to_string(kArgumentsMax) + " arguments"});
    return out;
  }
  for (std::size_t i = 0; i < command.size(); ++i) {
    if (valid_argument(command[i])) continue;
    out.push_back(
        {path + "[" + std::to_string(i) + "]", "an argument is UTF-8 without zero bytes, at most " +
                                                   std::to_string(kArgumentBytesMax) + " bytes"});
  }
  return out;
}

std::vector<Error> check(const WorkloadSpec& spec) {
  std::vector<Error> errors;
  for (const Problem& problem : problems(spec)) {
    // A path may end in a key of the user's own; here nobody else makes it fit for one line.
    const bool fit = one_line_text(problem.path);
    errors.push_back(to_error(fit ? problem : Problem{in_quotes(problem.path), problem.what}));
  }
  return errors;
}

Result<Constraint> parse_constraint(std::string_view text) {
  const std::size_t at = std::min(text.find("=="), text.find("!="));
  if (at != std::string_view::npos) {
    Constraint constraint{std::string(trim(text.substr(0, at), " ")), text[at] == '=',
                          std::string(trim(text.substr(at + 2), " "))};
    if (!constraint.label.empty() && !constraint.value.empty()) return constraint;
  }
  return fail(
      Code::InvalidArgument,
      in_quotes(text) + " is not a constraint: write \"label == value\" or \"label != value\"");
}

std::optional<std::uint32_t> user_number(std::string_view user) {
  std::uint32_t number = 0;
  const char* const end = user.data() + user.size();
  const auto read = std::from_chars(user.data(), end, number);
  const bool whole = read.ec == std::errc{} && read.ptr == end && (user == "0" || user[0] != '0');
  // The greatest one stands for "no change" in setuid(2) and its like.
  if (!whole || number == std::numeric_limits<std::uint32_t>::max()) return std::nullopt;
  return number;
}

bool valid_user(std::string_view user) {
  return user.empty() || user_number(user) ||
         (user.size() <= kUserBytesMax && only(user, "_.-") &&
          (letter(user.front()) || user.front() == '_'));
}

bool valid_label_key(std::string_view key) {
  return key.size() <= kLabelKeyBytesMax && alphanumeric_ends(key) && only(key, "._/-");
}

bool valid_label_value(std::string_view value) {
  return !value.empty() && value.size() <= kLabelValueBytesMax && one_line_text(value) &&
         value.front() != ' ' && value.back() != ' ';
}

bool valid_host(std::string_view host) {
  if (is_ipv6(host)) return ipv6_problem(host).empty();
  return host.size() <= kHostBytesMax && alphanumeric_ends(host) && only(host, ".-");
}

bool valid_header(std::string_view name, std::string_view value) {
  return !name.empty() && name.size() <= kHeaderBytesMax && only(name, "!#$%&'*+-.^_`|~") &&
         value.size() <= kHeaderBytesMax && one_line_text(value);
}

}  // namespace muster::workloads
