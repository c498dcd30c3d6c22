#include "workloads/fencing/posix_freezer.h"

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>

#include <fcntl.h>

#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_proc.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {
namespace {

constexpr const char* kPermanentlyFrozenGroup = "/muster-paused";

Status write_to(const std::string& path, const std::string& text) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (file.good() && write_all(file.get(), text)) return {};
  return fail(Code::Internal, path + ": " + std::generic_category().message(errno));
}

bool is_group_of(const GuardedInstance& guard, const std::string& name) {
  if (guard.driver != "podman") return name == guard.group;
  return name.starts_with("libpod-") && !name.starts_with("libpod-conmon-");
}

// Returns the environment values that identify an instance's main process and its descendants, as
// one string. Empty if the process lacks them.
std::string mark_of(std::int64_t pid) {
  std::string leader;
  std::string instance;
  read_environment(pid, [&](std::string_view name, std::string_view value) {
    if (name == kLeaderVariable) leader = value;
    if (name == "MUSTER_INSTANCE_ID") instance = value;
  });
  return leader.empty() || instance.empty() ? "" : leader + "/" + instance;
}

// Finds descendants that the kernel has reparented because their parent exited, such as daemons.
std::vector<std::int64_t> orphans_of(const std::set<std::int64_t>& members) {
  std::optional<ProcStat> first;
  for (const std::int64_t pid : members) {
    const std::optional<ProcStat> stat = read_stat(pid);
    if (stat && (!first || stat->start_time < first->start_time)) first = stat;
  }
  const std::string mark = first ? mark_of(first->pid) : "";
  if (mark.empty()) return {};
  std::vector<std::int64_t> orphans = children_of({1, first->parent});
  std::erase_if(orphans, [&](std::int64_t pid) {
    // Reading the environment of a process in state D may block until its disk responds.
    const std::optional<ProcStat> stat = read_stat(pid);
    return members.contains(pid) || !stat || stat->start_time < first->start_time ||
           stat->state == 'D' || mark_of(pid) != mark;
  });
  return orphans;
}

// Returns a message on what would keep running during a pause. Empty if the pause stops everything.
std::string what_escapes(const std::string& group) {
  const std::vector<std::int64_t> listed = control_group_members(group);
  const std::set<std::int64_t> members(listed.begin(), listed.end());
  for (const std::int64_t pid : members) {
    std::string name = read_proc("/proc/" + std::to_string(pid) + "/comm").value_or("");
    if (name.ends_with('\n')) name.pop_back();
    if (escapes_pause(name)) return "it runs " + name;
  }
  std::vector<std::int64_t> outside = children_of(members);
  for (const std::int64_t pid : orphans_of(members)) outside.push_back(pid);
  // Read the members again: a process that started while the group was freezing is in the group.
  for (const std::int64_t pid : control_group_members(group)) std::erase(outside, pid);
  for (const std::int64_t pid : outside) {
    if (const auto stat = read_stat(pid); stat && stat->runs())
      return "its process " + std::to_string(pid) + " is outside of its control group";
  }
  return "";
}

}  // namespace

Result<std::string> freezer_of(const GuardedInstance& guard) {
  const std::string cgroup =
      read_proc("/proc/" + std::to_string(guard.leader.pid) + "/cgroup").value_or("");
  if (guard.leader.pid == 0 || has_ended(guard.leader.pid, guard.leader.start_time))
    return fail(Code::NotFound, "its main process is gone");
  const ControlGroupPaths directories = control_group_directories(
      control_group_paths(cgroup), read_proc("/proc/self/mountinfo").value_or(""));
  const auto unified = directories.find(kUnified);
  if (unified != directories.end()) {
    for (std::filesystem::path path = unified->second; path.has_relative_path();
         path = path.parent_path()) {
      if (is_group_of(guard, path.filename())) return path.string();
    }
  }
  return fail(Code::NotFound, "it has no control group of version 2");
}

Status freeze_whole(const std::string& group) {
  if (is_frozen(group)) return {};
  if (Status frozen = set_frozen(group, true); !frozen) return frozen;
  const std::string escapes = what_escapes(group);
  if (escapes.empty()) return {};
  if (Status thawed = set_frozen(group, false); !thawed) return thawed;
  return fail(Code::Conflict, escapes);
}

Status set_frozen(const std::string& group, bool frozen) {
  return write_to(group + "/cgroup.freeze", frozen ? "1" : "0");
}

bool is_frozen(const std::string& group) {
  return read_proc(group + "/cgroup.freeze").value_or("").starts_with('1');
}

void kill_frozen(const std::string& group) {
  if (!kill_control_group(group)) {
    // Frozen processes neither fork nor exit, so the list stays valid.
    for (const std::int64_t pid : control_group_members(group)) {
      if (::kill(static_cast<pid_t>(pid), SIGKILL) != 0 && errno != ESRCH) return;
    }
  }
  (void)set_frozen(group, false);  // fails if the group is already gone
}

Status freeze_permanently(const std::string& group) {
  const std::string subgroup = group + kPermanentlyFrozenGroup;
  std::error_code error;
  std::filesystem::create_directory(subgroup, error);
  if (error) return fail(Code::Internal, subgroup + ": " + error.message());
  if (Status frozen = set_frozen(subgroup, true); !frozen) return frozen;
  for (const std::int64_t pid : control_group_members(group)) {
    if (Status moved = write_to(subgroup + "/cgroup.procs", std::to_string(pid)); !moved)
      return moved;
  }
  return set_frozen(group, false);  // lets the unit's ExecStop= run
}

bool is_frozen_permanently(const std::string& group) {
  return is_frozen(group + kPermanentlyFrozenGroup);
}

}  // namespace muster::workloads
