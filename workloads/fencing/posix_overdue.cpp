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

constexpr Duration kSystemdPatience = std::chrono::seconds(2);

using MembersByGroup = std::map<std::string, std::vector<ProcStat>, std::less<>>;

// The entry of the group that `path` is or lies in. Containers and users have units with the same
// names as the node's: those alone lie in nothing but slices.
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

// Where their directories are, only who started them knows.
MembersByGroup members_by_group(const OverdueCopies::Due& due, std::string GuardedCopy::*group_of) {
  MembersByGroup wanted;
  for (const auto& [slot, entry] : due) {
    if (!(entry.copy.*group_of).empty()) wanted.try_emplace(entry.copy.*group_of);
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

// `members`: of its control group. Returns those that were found.
std::vector<ProcStat> kill_hook(const GuardedCopy& copy, std::vector<ProcStat> members) {
  Lineage hook;
  for (const ProcStat& one : members) {
    const std::vector<std::string> groups = control_groups_of(one.pid, copy.hook_group);
    if (groups.empty()) continue;  // it has ended since
    hook.control_group = groups.front();
    kill_all(hook);
    break;
  }
  signal_each(members, SIGKILL);
  if (!members.empty() || !copy.promoting) return members;
  // Where there are no control groups, its variables are all that a hook is known by.
  hook.marks = {{"MUSTER_AGENT_ID", copy.agent},
                {kPromotingVariable, std::to_string(copy.instance)}};
  std::vector<ProcStat> found = members_of(hook);
  signal_each(found, SIGSTOP);  // what they start meanwhile is known by its parent alone
  if (!found.empty()) kill_all(hook);
  return found;
}

}  // namespace

bool OverdueCopies::kill(const GuardedCopy& copy, std::vector<ProcStat> members,
                         Chase& chase) const {
  // What systemd runs of it now is its ExecStop= or ExecStopPost=, and may clean up.
  if (units_.done(copy.group)) members.clear();
  Lineage lineage;
  if (!members.empty()) {
    chase.grouped = true;
    for (const std::string& group : control_groups_of(members.front().pid, copy.group)) {
      if (kill_control_group(group)) break;
    }
  } else if (copy.driver == "process" && !chase.grouped) {
    lineage.leader = copy.leader;
    lineage.marks = {{"MUSTER_CLUSTER", copy.cluster},
                     {"MUSTER_NODE", copy.node},
                     {"MUSTER_INSTANCE_ID", std::to_string(copy.instance)}};
    lineage.owner = {{"MUSTER_AGENT_ID", copy.agent}};
    members = members_of(lineage);
    signal_each(members, SIGSTOP);  // what they start meanwhile is known by its parent alone
    if (!members.empty()) kill_all(lineage);
  }
  const auto leader = read_stat(copy.leader.pid);
  if (leader && leader->start_time == copy.leader.start_time && leader->runs()) {
    members.push_back(*leader);
  }
  signal_each(members, SIGKILL);
  (void)signal_group(copy.leader.pid, copy.leader.start_time, SIGKILL);
  for (const ProcStat& one : members) chase.killed.insert({one.pid, one.start_time});
  return !members.empty();
}

// Its successor may run already, so nothing of it may: not even a process that Restart= begins.
void OverdueCopies::end_pause(const GuardedCopy& copy, Chase& chase, Instant now) {
  const Result<std::string> group = freezer_of(copy);
  if (!group || chase.spared_until != Instant{}) return;
  const bool frozen = is_frozen(*group);
  if (copy.driver == "systemd" && (frozen ? seal_frozen(*group).has_value() : is_sealed(*group))) {
    chase.spared_until = now + kSystemdPatience;
  } else if (frozen) {
    kill_frozen(*group);
  }
}

OverdueCopies::Outcome OverdueCopies::end(const Due& due, Instant now) {
  std::set<std::string> units;
  std::map<std::uint64_t, Chase> chases;
  for (const auto& [slot, entry] : due) {
    const GuardedCopy& copy = entry.copy;
    chases[entry.sum] = std::move(chases_[entry.sum]);
    if (copy.driver == "systemd") units.insert(copy.group);
    if (copy.driver.empty()) continue;
    (void)signal_group(copy.leader.pid, copy.leader.start_time, SIGSTOP);
    end_pause(copy, chases[entry.sum], now);
  }
  chases_ = std::move(chases);
  MembersByGroup hooks = members_by_group(due, &GuardedCopy::hook_group);
  for (const auto& [slot, entry] : due) {  // before its unit is stopped, which it may start again
    if (!entry.copy.promoting && entry.copy.driver.empty()) continue;  // only its address is due
    for (const ProcStat& one : kill_hook(entry.copy, hooks[entry.copy.hook_group])) {
      chases_[entry.sum].killed.insert({one.pid, one.start_time});
    }
  }
  units_.pursue(units);
  hooks = members_by_group(due, &GuardedCopy::address_hook_group);
  for (const auto& [slot, entry] : due) {
    const GuardedCopy hook{.hook_group = entry.copy.address_hook_group};
    for (const ProcStat& one : kill_hook(hook, hooks[hook.hook_group]))
      chases_[entry.sum].killed.insert({one.pid, one.start_time});
  }

  MembersByGroup members = members_by_group(due, &GuardedCopy::group);
  Outcome outcome;
  for (const auto& [slot, entry] : due) {
    const GuardedCopy& copy = entry.copy;
    Chase& chase = chases_[entry.sum];
    if (now < chase.spared_until && !units_.done(copy.group)) continue;
    const bool found = !copy.driver.empty() && kill(copy, members[copy.group], chase);
    std::erase_if(chase.killed,
                  [](const Process& one) { return has_ended(one.pid, one.start_time); });
    if (found || !chase.killed.empty()) {
      outcome.survivors = true;
    } else if (copy.driver != "systemd" || units_.done(copy.group)) {
      outcome.ended.push_back(slot);
    }
  }
  for (const auto& [slot, entry] : due) {
    if (!std::exchange(chases_[entry.sum].addressed, true)) remove_addresses(entry.copy);
  }
  return outcome;
}

}  // namespace muster::workloads
