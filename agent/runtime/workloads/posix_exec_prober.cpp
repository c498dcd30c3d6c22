#include "agent/runtime/workloads/posix_exec_prober.h"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

#include "workloads/process/posix_command.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_proc.h"

namespace muster::agent {
namespace {

using health::CheckResult;
using workloads::CommandEnd;
using workloads::ProcessStart;

// Variables that mark the program and its children, so that they are not adopted as an instance.
std::map<std::string, std::string> marks_of(const WorkloadContext& context) {
  return {{kAgentVariable, context.agent_id}, {"MUSTER_PROBE", "exec"}};
}
std::string group_prefix(const WorkloadContext& context) {
  return "muster-probe-" + context.agent_id + "-";
}

// Includes the agent's pid, because a lease keeper may still know the previous agent's groups.
std::string group_of(std::uint64_t id, const WorkloadContext& context) {
  return group_prefix(context) + std::to_string(::getpid()) + "-" + std::to_string(id);
}

std::atomic<std::uint64_t> last_id = 0;  // shared by all probers, for unique control group names

// A probe gets the same environment and limits as its instance, but in a separate control group, so
// that a probe that runs out of memory does not kill the instance.
workloads::Launch launch_of(std::uint64_t id, const Permitted<RunProbe>& permitted,
                            const WorkloadContext& context, workloads::CommandKind kind) {
  const RunProbe& order = permitted.order();
  ProcessStart start;
  start.command = order.probe.command;
  start.env = order.env;
  start.env.erase("MUSTER_INSTANCE_ID");
  for (const auto& [name, value] : marks_of(context)) start.env[name] = value;
  start.user = permitted.permit().user;
  start.working_dir = order.spec.working_dir;
  start.env.insert(context.env.begin(), context.env.end());
  start.isolation = isolation_for(context, order.env);
  start.as_root = permitted.permit().may_be_root;
  start.offline = order.offline;
  // Only root shares its mounts with the node. Other users cannot mount, and must stay isolated.
  if (order.on_node && start.as_root) {
    start.isolation.sharing = workloads::MountSharing::Both;
    // Use the mounts of PID 1: under systemd, the launcher's own mount namespace is not the node's.
    if (context.launcher && context.launcher->is_service()) start.mounts_of = 1;
  }
  workloads::Launch launch{std::move(start),
                           group_of(id, context),
                           order.spec.limits,
                           "",
                           order.timeout,
                           marks_of(context),
                           kind};
  // An action gets another group name and mark, so that kill_leftover_probes() does not find it.
  if (kind == workloads::CommandKind::Action) {
    launch.group = "muster-action-" + launch.group.substr(launch.group.find(context.agent_id));
    launch.start.env["MUSTER_PROBE"] = launch.marks["MUSTER_PROBE"] = "action";
  }
  return launch;
}

// Takes the user, directory and environment of the unit's main process, because the unit file may
// set what the workload does not. Reading /proc may block on that process.
Result<workloads::Launch> inherit_from_unit(workloads::Launch launch) {
  ProcessStart& start = launch.start;
  if (start.mounts_of == 0 || launch.kind != workloads::CommandKind::Interactive) return launch;
  const std::optional<std::uint32_t> user = workloads::user_of(start.mounts_of);
  if (!user) return fail(Code::NotFound, "the main process of its unit has ended");
  start.user = std::to_string(*user);
  std::error_code error;
  start.working_dir =
      std::filesystem::read_symlink("/proc/" + std::to_string(start.mounts_of) + "/cwd", error);
  if (start.working_dir.ends_with(" (deleted)")) start.working_dir.clear();
  workloads::read_environment(start.mounts_of, [&](std::string_view name, std::string_view value) {
    // Some servers overwrite their environment with a process title.
    const bool is_name = !name.empty() && name.find_first_of(" :") == name.npos;
    const bool is_of_process = name.starts_with("MUSTER_") || name.starts_with("LISTEN_") ||
                               name == "NOTIFY_SOCKET" || name == "JOURNAL_STREAM";
    if (is_name && !is_of_process) start.env.emplace(name, value);
  });
  return launch;
}

}  // namespace

std::string text_of(const CommandEnd& end, const ProbeSpec& probe) {
  std::string text = probe.command.front() + ": ";
  if (!end.in_time) {
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(probe.timeout).count();
    text += "no answer within " + std::to_string(ms) + " ms";
  } else if (end.exit.signal != 0) {
    text += "signal " + std::to_string(end.exit.signal);
  } else {
    text += "exit " + std::to_string(end.exit.code);
  }
  return end.last_line.empty() ? text : text + ": " + end.last_line;
}

PosixExecProber::PosixExecProber(WorkloadContext context, std::size_t at_once)
    : context_(std::move(context)), at_once_(at_once) {}

PosixExecProber::~PosixExecProber() {
  const std::lock_guard lock(mutex_);
  for (auto& [id, wanted] : wanted_) wanted.reset();
}

std::uint64_t PosixExecProber::run_probe(const Permitted<RunProbe>& order, const Done& done,
                                         const BeforeStart& before) {
  const auto judge = [done, probe = order.order().probe](const Result<CommandEnd>& end) {
    if (!end) return done(CheckResult::NotMade, end.error().text);
    const bool passed = end->in_time && end->exit == workloads::Exit{};
    done(passed ? CheckResult::Passed : CheckResult::Failed, text_of(*end, probe));
  };
  return run(order, workloads::CommandKind::Probe, judge, before);
}

std::uint64_t PosixExecProber::run(const Permitted<RunProbe>& order, workloads::CommandKind kind,
                                   const Ended& ended, const BeforeStart& before) {
  const std::uint64_t id = ++last_id;
  if (before) before(group_of(id, context_));
  const bool unconfined = order.order().unconfined && order.permit().may_be_root;
  const Status begun = begin(id, launch_of(id, order, context_, kind),
                             *(unconfined ? context_.root_launcher : context_.launcher), ended);
  if (!begun) ended(tl::unexpected(begun.error()));
  return id;
}

std::uint64_t PosixExecProber::run_interactive(const Permitted<RunProbe>& order, int streams,
                                               std::int64_t unit_pid, const Ended& ended) {
  const std::uint64_t id = ++last_id;
  workloads::Launch launch = launch_of(id, order, context_, workloads::CommandKind::Interactive);
  launch.start.output = streams;
  launch.start.mounts_of = unit_pid;
  if (const Status begun = begin(id, std::move(launch), *context_.launcher, ended); !begun)
    ended(tl::unexpected(begun.error()));
  return id;
}

Status PosixExecProber::begin(std::uint64_t id, workloads::Launch launch,
                              workloads::Launcher& launcher, const Ended& ended) {
  const std::lock_guard lock(mutex_);
  if (wanted_.size() >= at_once_) {
    return fail(Code::Exhausted,
                std::to_string(at_once_) + " programs beside instances run already");
  }
  int ends[2] = {-1, -1};
  if (::pipe2(ends, O_CLOEXEC) != 0) return fail(Code::Exhausted, "no descriptor is free");
  auto stop = std::make_shared<Descriptor>(ends[0]);
  Descriptor wanted(ends[1]);
  Status begun = workers_.run(
      [this, id, launch = std::move(launch), &launcher, ended, stop = std::move(stop)] {
        auto ran = inherit_from_unit(launch).and_then(
            [&](workloads::Launch what) { return launcher.launch(std::move(what), stop->get()); });
        std::unique_lock ending(mutex_);
        if (wanted_.at(id).good()) {
          ending.unlock();
          ended(ran.map([](workloads::Launched& one) { return std::move(one.end); }));
          ending.lock();
        }
        wanted_.erase(id);
      });
  if (begun) wanted_.emplace(id, std::move(wanted));
  return begun;
}

void PosixExecProber::cancel(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  const auto found = wanted_.find(id);
  if (found != wanted_.end()) found->second.reset();
}

void kill_leftover_probes(const WorkloadContext& context) {
  std::vector<std::string> groups;
  for (const std::string& directory : context.launcher->groups().directories()) {
    for (std::string& group : workloads::control_groups_below(directory, group_prefix(context))) {
      groups.push_back(std::move(group));
    }
  }
  workloads::kill_leftover_commands(marks_of(context), groups);
}

}  // namespace muster::agent
