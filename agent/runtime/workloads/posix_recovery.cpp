#include "agent/runtime/workloads/posix_recovery.h"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <set>
#include <thread>
#include <utility>

#include <unistd.h>

#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/posix_fencing.h"
#include "workloads/addresses/posix_listeners.h"
#include "workloads/process/posix_keeper.h"

namespace muster::agent {

using workloads::Lineage;
using workloads::Process;
using workloads::ProcStat;

namespace {

constexpr const char* kClusterVariable = "MUSTER_CLUSTER_ID";

// Returns 0 if `text` does not begin with a number.
InstanceId number_in(std::string_view text) {
  InstanceId number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// Finds the instance of a process from its environment; 0 if it is not one of this node's. A
// recreated data_dir gives the agent a new id, so the agent's address also counts: it is unique in
// this network namespace.
InstanceId instance_by_variables(std::int64_t pid, const WorkloadContext& context) {
  constexpr const char* kAddressVariable = "MUSTER_HTTP_ADDRESS";
  std::map<std::string, std::string> variables;
  workloads::read_environment(pid, [&](std::string_view name, std::string_view value) {
    if (name.starts_with("MUSTER_")) variables.emplace(name, value);
  });
  if (variables["MUSTER_CLUSTER"] != context.cluster || variables["MUSTER_NODE"] != context.node)
    return 0;
  const bool has_address = context.env.contains(kAddressVariable) &&
                           variables[kAddressVariable] == context.env.at(kAddressVariable) &&
                           workloads::in_our_network_namespace(pid);
  const bool is_ours = has_address || variables[kAgentVariable] == context.agent_id;
  return is_ours && workloads::in_our_pid_namespace(pid)
             ? number_in(variables["MUSTER_INSTANCE_ID"])
             : 0;
}

// The instance that a process belongs to, or 0 if it is not one of this agent's.
InstanceId instance_of(std::int64_t pid, const WorkloadContext& context) {
  const workloads::Launcher& launcher = *context.launcher;
  if (!launcher.is_service() && launcher.groups().members.empty())
    return instance_by_variables(pid, context);
  const std::string groups =
      workloads::read_proc("/proc/" + std::to_string(pid) + "/cgroup").value_or("");
  const std::string prefix = "/" + control_group_prefix(context);
  if (const std::size_t at = groups.find(prefix); at != std::string::npos)
    return number_in(std::string_view(groups).substr(at + prefix.size()));
  return groups.find("/muster-") != std::string::npos ? instance_by_variables(pid, context) : 0;
}

std::vector<ProcStat> find_orphans(const std::set<InstanceId>& known,
                                   const WorkloadContext& context) {
  std::vector<ProcStat> orphans;
  for (const std::int64_t pid : workloads::process_ids()) {
    const InstanceId instance = instance_of(pid, context);
    if (instance == 0 || known.contains(instance) || pid == ::getpid()) continue;
    if (const auto stat = workloads::read_stat(pid); stat && stat->runs()) orphans.push_back(*stat);
  }
  return orphans;
}

// Kills instances that are not stored. Nothing else would, and they hold their successors' ports.
void kill_orphans(const std::vector<workloads::StoredInstance>& stored,
                  const WorkloadContext& context) {
  constexpr int kPollsBeforeKill = 40;
  constexpr int kPollsMax = 50;
  constexpr std::chrono::milliseconds kPollInterval{50};
  if (context.agent_id.empty()) return;
  std::set<InstanceId> known;
  for (const workloads::StoredInstance& one : stored) known.insert(one.assignment.instance);
  std::vector<ProcStat> orphans = find_orphans(known, context);
  if (orphans.empty()) return;
  say(Level::Warning, "ends " + std::to_string(orphans.size()) +
                          " processes of instances that are not stored in " + context.data_dir);
  workloads::signal_each(orphans, SIGTERM);
  for (int poll = 0; poll < kPollsMax && !orphans.empty(); ++poll) {
    if (poll >= kPollsBeforeKill) workloads::signal_each(orphans, SIGKILL);
    std::this_thread::sleep_for(kPollInterval);
    orphans = find_orphans(known, context);
  }
}

bool is_stranded(const rpc::Assignment& stored, const WorkloadContext& context) {
  const std::optional<IpAddress> former = parse_ip(stored.address);
  if (!former || stored.address == context.address || workloads::is_own_address(*former))
    return false;
  const WorkloadSpec& spec = stored.spec;
  const auto names_it = [&](const std::string& text) {
    const auto is_digit = [&](std::size_t at) {
      return at < text.size() && text[at] >= '0' && text[at] <= '9';
    };
    const std::size_t at = text.find(stored.address);
    return at != std::string::npos && !is_digit(at - 1) && !is_digit(at + stored.address.size());
  };
  const auto is_bound = [&](const NamedPort& one) {
    return workloads::is_bound(*former, one.port);
  };
  return workloads::is_bound(*former, spec.port) ||
         std::ranges::any_of(spec.named_ports, is_bound) ||
         std::ranges::any_of(spec.command, names_it) ||
         std::ranges::any_of(spec.env, [&](const auto& one) { return names_it(one.second); });
}

}  // namespace

std::string control_group_prefix(const WorkloadContext& context) {
  return "muster-" + context.agent_id + "-";
}

std::string control_group_name(const WorkloadContext& context, InstanceId instance) {
  return control_group_prefix(context) + std::to_string(instance);
}

Lineage lineage_of(const WorkloadContext& context, InstanceId instance, const Process& leader) {
  Lineage lineage;
  lineage.leader = leader;
  lineage.marks = {{"MUSTER_CLUSTER", context.cluster},
                   {"MUSTER_NODE", context.node},
                   {"MUSTER_INSTANCE_ID", std::to_string(instance)}};
  if (!context.agent_id.empty()) lineage.owner[kAgentVariable] = context.agent_id;
  if (!context.cluster_id.empty()) lineage.owner[kClusterVariable] = context.cluster_id;
  return lineage;
}

std::vector<RecoveredInstance> recover(std::vector<workloads::StoredInstance> stored,
                                       const WorkloadContext& context) {
  kill_orphans(stored, context);
  std::vector<RecoveredInstance> all;
  for (workloads::StoredInstance& instance : stored) {
    const InstanceId id = instance.assignment.instance;
    if (instance.assignment.spec.driver != "process") {
      const bool started = instance.start_time != 0;
      const Duration age = started ? workloads::age(instance.start_time) : Duration{0};
      all.push_back({std::move(instance), started, age});
      continue;
    }
    // An exited process that its parent (workloads/process/posix_keeper.h) still holds as a zombie
    // is adopted too: watching it yields its exit status.
    bool running = workloads::is_running(instance.pid, instance.start_time) ||
                   workloads::is_kept({instance.pid, instance.start_time});
    if (!running) {
      // The children of a dead main process must not get in the way of its successor.
      (void)workloads::signal_group(instance.pid, instance.start_time, SIGKILL);
      // The agent may have died between starting a process and saving its id.
      Lineage lineage = lineage_of(context, id, {instance.pid, instance.start_time});
      // Match the fencing token only without a lease: a leased instance gets higher tokens, which
      // may not have been saved either.
      if (lease_of(instance.assignment.spec) == Duration{0}) {
        lineage.marks["MUSTER_TOKEN"] = std::to_string(instance.assignment.token);
      }
      const std::vector<ProcStat> left = workloads::members_of(lineage);
      const std::vector<Process> orphans = workloads::leaders_among(left, lineage);
      if (!orphans.empty()) {
        instance.pid = orphans.front().pid;
        instance.start_time = orphans.front().start_time;
        instance.assignment.active = false;  // only the previous process was active
        running = true;
      } else {
        if (!left.empty()) workloads::kill_all(lineage);
        if (const std::string& groups = context.launcher->groups().members; !groups.empty()) {
          lineage.control_group = groups + "/" + control_group_name(context, id);
          workloads::kill_all(lineage);
        }
      }
    }
    const Duration age = running ? workloads::age(instance.start_time) : Duration{0};
    all.push_back({std::move(instance), running, age});
  }
  for (RecoveredInstance& one : all)
    one.is_stranded = one.running && is_stranded(one.stored.assignment, context);
  resume_guards(all, context);
  return all;
}

}  // namespace muster::agent
