#include "workloads/process/posix_lineage.h"

#include <algorithm>
#include <set>

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "workloads/process/posix_control_groups.h"

namespace muster::workloads {
namespace {

constexpr int kKillRounds = 10;

struct Marked {
  bool matches = false;
  std::string leader;  // the value of kLeaderVariable; empty if unset
};

Marked marked(const Lineage& lineage, std::int64_t pid) {
  Marked found;
  std::set<std::string_view> seen;
  bool foreign = false;
  read_environment(pid, [&](std::string_view name, std::string_view value) {
    const auto mark = lineage.marks.find(std::string(name));
    const auto owner = lineage.owner.find(std::string(name));
    if (mark != lineage.marks.end()) {
      seen.insert(mark->first);
      foreign = foreign || mark->second != value;
    }
    if (owner != lineage.owner.end()) foreign = foreign || owner->second != value;
    if (name == kLeaderVariable) found.leader = value;
  });
  found.matches = !lineage.marks.empty() && !foreign && seen.size() == lineage.marks.size() &&
                  in_our_pid_namespace(pid);
  return found;
}

std::vector<ProcStat> all_running() {
  std::vector<ProcStat> running;
  for (const std::int64_t pid : process_ids()) {
    const auto stat = read_stat(pid);
    if (stat && stat->runs() && pid != 1 && pid != ::getpid()) running.push_back(*stat);
  }
  return running;
}

std::vector<ProcStat> members_by_proc(const Lineage& lineage) {
  // A pid is not reused while the leader exists, even as a zombie, or its process group has
  // members.
  const auto holder = start_time_of(lineage.leader.pid);
  const bool taken = holder && *holder != lineage.leader.start_time;
  const std::int64_t leader = lineage.leader.pid > 1 && !taken ? lineage.leader.pid : -1;
  const std::vector<ProcStat> running = all_running();
  std::set<std::int64_t> ids;
  const auto in_session = [&](const ProcStat& one) {
    return (one.session == leader || one.group == leader) &&
           one.start_time >= lineage.leader.start_time;
  };
  for (const ProcStat& one : running) {
    if (in_session(one) || marked(lineage, one.pid).matches) ids.insert(one.pid);
  }
  for (bool grew = true; grew;) {
    grew = false;
    for (const ProcStat& one : running) {
      if (ids.contains(one.parent)) grew = ids.insert(one.pid).second || grew;
    }
  }
  std::vector<ProcStat> members;
  std::copy_if(running.begin(), running.end(), std::back_inserter(members),
               [&](const ProcStat& one) { return ids.contains(one.pid); });
  return members;
}

}  // namespace

std::vector<ProcStat> members_of(const Lineage& lineage) {
  if (lineage.control_group.empty()) return members_by_proc(lineage);
  std::vector<ProcStat> members;
  for (const std::int64_t pid : control_group_members(lineage.control_group)) {
    const auto stat = read_stat(pid);
    if (stat && stat->runs()) members.push_back(*stat);
  }
  return members;
}

void signal_each(const std::vector<ProcStat>& members, int signal) {
  for (const ProcStat& one : members) {
    const Result<int> opened = open_pidfd(one.pid, one.start_time);
    if (opened) {
      const Descriptor process(*opened);
      ::syscall(SYS_pidfd_send_signal, process.get(), signal, nullptr, 0U);
    } else if (opened.error().code == Code::Unavailable && is_running(one.pid, one.start_time)) {
      ::kill(static_cast<pid_t>(one.pid), signal);
    }
  }
}

void kill_all(const Lineage& lineage) {
  if (!lineage.control_group.empty() && kill_control_group(lineage.control_group)) return;
  std::set<Process> killed;
  for (int round = 0; round < kKillRounds; ++round) {
    std::vector<ProcStat> members = members_of(lineage);
    std::erase_if(members, [&](const ProcStat& one) {
      return !killed.insert({one.pid, one.start_time}).second;
    });
    if (members.empty()) return;
    signal_each(members, SIGKILL);
  }
}

std::vector<Process> leaders_among(const std::vector<ProcStat>& members, const Lineage& lineage) {
  std::vector<Process> leaders;
  for (const ProcStat& one : members) {
    if (one.session != one.pid) continue;
    const Marked found = marked(lineage, one.pid);
    if (!found.matches || (!found.leader.empty() && found.leader != std::to_string(one.pid)))
      continue;
    leaders.push_back({one.pid, one.start_time});
  }
  return leaders;
}

}  // namespace muster::workloads
