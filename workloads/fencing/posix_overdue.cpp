#include "workloads/fencing/posix_overdue.h"

#include <algorithm>
#include <csignal>
#include <string>
#include <string_view>
#include <utility>

#include "workloads/fencing/posix_freezer.h"
#include "workloads/fencing/posix_paused.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_lineage.h"

namespace muster::workloads {
namespace {

constexpr Duration kSystemdStopTimeout = std::chrono::seconds(2);

using MembersByGroup = std::map<std::string, std::vector<ProcStat>, std::less<>>;

// Returns the entry of the group that is `path` or an ancestor of it. Containers and users may have
// units with the same names as the node's, so a service matches only if all its ancestors are
// slices.
MembersByGroup::iterator group_around(std::string_view path, MembersByGroup& wanted) {
  for (bool in_slices = true; !path.empty();) {
    path.remove_prefix(1);
    const std::string_view name = path.substr(0, path.find('/'));
    const auto found = wanted.find(name);
    if (found != wanted.end() && (in_slices || !name.ends_with(".service"))) return found;
    in_slices = in_slices && name.ends_with(".slice");
    path.remove_prefix(name.size());
  }
  return wanted.end();
}

// Returns the running processes of each group that `group_of` names. Searches /proc, because only
// the process that created the groups knows their directories.
MembersByGroup members_by_group(const OverdueInstances::Due& due,
                                std::string GuardedInstance::*group_of) {
  MembersByGroup wanted;
  for (const auto& [slot, entry] : due) {
    if (!(entry.guard.*group_of).empty()) wanted.try_emplace(entry.guard.*group_of);
  }
  if (wanted.empty()) return wanted;
  for (const std::int64_t pid : process_ids()) {
    const auto groups = read_proc("/proc/" + std::to_string(pid) + "/cgroup");
    for (const auto& [hierarchy, path] : control_group_paths(groups.value_or(""))) {
      const auto group = group_around(path, wanted);
      if (group == wanted.end()) continue;
      const auto stat = read_stat(pid);
      if (stat && stat->runs()) group->second.push_back(*stat);
      break;
    }
  }
  return wanted;
}

// Kills a hook. `members`: the processes in its control group. Returns the processes found.
std::vector<ProcStat> kill_hook(const GuardedInstance& guard, std::vector<ProcStat> members) {
  Lineage hook;
  for (const ProcStat& one : members) {
    const std::vector<std::string> groups = control_groups_of(one.pid, guard.hook_group);
    if (groups.empty()) continue;  // the process has exited since
    hook.control_group = groups.front();
    kill_all(hook);
    break;
  }
  signal_each(members, SIGKILL);
  if (!members.empty() || !guard.promoting) return members;
  // Without control groups, a hook can be identified only by its environment variables.
  hook.marks = {{"MUSTER_AGENT_ID", guard.agent},
                {kPromotingVariable, std::to_string(guard.instance)}};
  std::vector<ProcStat> found = members_of(hook);
  signal_each(found, SIGSTOP);  // a child forked meanwhile is found only through its parent
  if (!found.empty()) kill_all(hook);
  return found;
}

}  // namespace

bool OverdueInstances::kill(const GuardedInstance& guard, std::vector<ProcStat> members,
                            KillProgress& progress) const {
  // Any process that the stopped unit still has is its ExecStop= or ExecStopPost=. Let it clean up.
  if (units_.done(guard.group)) members.clear();
  Lineage lineage;
  if (!members.empty()) {
    progress.seen_in_group = true;
    for (const std::string& group : control_groups_of(members.front().pid, guard.group)) {
      if (kill_control_group(group)) break;
    }
  } else if (guard.driver == "process" && !progress.seen_in_group) {
    lineage.leader = guard.leader;
    lineage.marks = {{"MUSTER_CLUSTER", guard.cluster},
                     {"MUSTER_NODE", guard.node},
                     {"MUSTER_INSTANCE_ID", std::to_string(guard.instance)}};
    lineage.owner = {{"MUSTER_AGENT_ID", guard.agent}};
    members = members_of(lineage);
    signal_each(members, SIGSTOP);  // a child forked meanwhile is found only through its parent
    if (!members.empty()) kill_all(lineage);
  }
  const auto leader = read_stat(guard.leader.pid);
  if (leader && leader->start_time == guard.leader.start_time && leader->runs()) {
    members.push_back(*leader);
  }
  signal_each(members, SIGKILL);
  (void)signal_group(guard.leader.pid, guard.leader.start_time, SIGKILL);
  for (const ProcStat& one : members) progress.killed.insert({one.pid, one.start_time});
  return !members.empty();
}

// Ends a paused instance without letting it run again, because its replacement may already be
// running. A unit is frozen permanently instead of killed, so that Restart= starts no new process.
void OverdueInstances::end_pause(const GuardedInstance& guard, KillProgress& progress,
                                 Instant now) {
  const Result<std::string> group = freezer_of(guard);
  if (!group || progress.spared_until != Instant{}) return;
  const bool frozen = is_frozen(*group);
  if (guard.driver == "systemd" &&
      (frozen ? freeze_permanently(*group).has_value() : is_frozen_permanently(*group))) {
    progress.spared_until = now + kSystemdStopTimeout;
  } else if (frozen) {
    kill_frozen(*group);
  }
}

OverdueInstances::Outcome OverdueInstances::fence(const Due& due, Instant now) {
  std::set<std::string> units;
  std::map<std::uint64_t, KillProgress> current;
  for (const auto& [slot, entry] : due) {
    const GuardedInstance& guard = entry.guard;
    current[entry.sum] = std::move(progress_[entry.sum]);
    if (guard.driver == "systemd") units.insert(guard.group);
    if (guard.driver.empty()) continue;
    (void)signal_group(guard.leader.pid, guard.leader.start_time, SIGSTOP);
    end_pause(guard, current[entry.sum], now);
  }
  progress_ = std::move(current);
  MembersByGroup hooks = members_by_group(due, &GuardedInstance::hook_group);
  for (const auto& [slot, entry] : due) {  // first, as a hook may start the unit again
    if (!entry.guard.promoting && entry.guard.driver.empty()) continue;  // only its address is due
    for (const ProcStat& one : kill_hook(entry.guard, hooks[entry.guard.hook_group])) {
      progress_[entry.sum].killed.insert({one.pid, one.start_time});
    }
  }
  units_.advance(units);
  hooks = members_by_group(due, &GuardedInstance::address_hook_group);
  for (const auto& [slot, entry] : due) {
    const GuardedInstance hook{.hook_group = entry.guard.address_hook_group};
    for (const ProcStat& one : kill_hook(hook, hooks[hook.hook_group]))
      progress_[entry.sum].killed.insert({one.pid, one.start_time});
  }

  MembersByGroup members = members_by_group(due, &GuardedInstance::group);
  Outcome outcome;
  for (const auto& [slot, entry] : due) {
    const GuardedInstance& guard = entry.guard;
    KillProgress& progress = progress_[entry.sum];
    if (now < progress.spared_until && !units_.done(guard.group)) continue;
    const bool found = !guard.driver.empty() && kill(guard, members[guard.group], progress);
    std::erase_if(progress.killed,
                  [](const Process& one) { return has_ended(one.pid, one.start_time); });
    if (found || !progress.killed.empty()) {
      outcome.survivors = true;
    } else if (guard.driver != "systemd" || units_.done(guard.group)) {
      outcome.ended.push_back(slot);
    }
  }
  for (const auto& [slot, entry] : due) {
    if (!std::exchange(progress_[entry.sum].addresses_removed, true)) remove_addresses(entry.guard);
  }
  return outcome;
}

}  // namespace muster::workloads
