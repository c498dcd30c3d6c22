#include "workloads/process/posix_limits.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "base/quantity.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_proc.h"
#include "workloads/spec/node_limits.h"

namespace muster::workloads {
namespace {

namespace fs = std::filesystem;

// The period of the CPU quota: the default of both the kernel and Kubernetes.
constexpr std::uint64_t kPeriodUs = 100'000;
// version 1: this or more means no limit
constexpr std::uint64_t kUnlimitedBytes = std::uint64_t{1} << 62;

bool cgroup_path_exists(const std::string& path) {
  std::error_code error;
  return fs::exists(path, error);
}

bool has_word(const std::string& text, std::string_view word) {
  std::string_view rest = text;
  while (!rest.empty()) {
    const auto end = std::min(rest.find_first_of(" \n"), rest.size());
    if (rest.substr(0, end) == word) return true;
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return false;
}

// Returns 0 or an errno.
int write_to(const std::string& path, std::string_view value) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return file.good() && write_all(file.get(), value) ? 0 : errno;
}

// Returns the value of `name` in lines of the form "name number", or 0 if there is no such line.
std::uint64_t number_of(const std::string& text, std::string_view name) {
  std::string_view rest = text;
  while (!rest.empty()) {
    const auto end = std::min(rest.find('\n'), rest.size());
    const std::string_view line = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (!line.starts_with(name) || line.size() <= name.size() || line[name.size()] != ' ') continue;
    std::uint64_t number = 0;
    std::from_chars(line.data() + name.size() + 1, line.data() + line.size(), number);
    return number;
  }
  return 0;
}

// Returns the root group of the machine or container.
std::string root_group_of(const std::string& group) {
  fs::path top = group;
  while (cgroup_path_exists(top.parent_path() / "cgroup.controllers")) top = top.parent_path();
  return top;
}

// cgroups(7): except for the root, a version 2 group can limit its children only while it has no
// processes itself. Some controllers could still be enabled, but then no process could enter the
// child groups. This process therefore moves into a child group, if it is alone. An agent that a
// service manager started does not move, because no process could be started in its group again.
bool vacate_group(const std::string& directory, Delegated delegated) {
  const std::string inside = read_proc(directory + "/cgroup.procs").value_or("");
  if (inside.empty() || !cgroup_path_exists(directory + "/cgroup.type")) return true;
  if (inside != std::to_string(::getpid()) + "\n") return false;
  if (delegated == Delegated::No && cgroup_path_exists("/run/systemd/system")) return false;
  const std::string leaf = directory + "/apart";
  if (::mkdir(leaf.c_str(), 0755) != 0 && errno != EEXIST) return false;
  return write_to(leaf + "/cgroup.procs", "0") == 0;
}

std::string missing_controller_reason(const std::string& controller, const std::string& unified,
                                      bool version_1) {
  if (::geteuid() != 0) return "its agent does not run as root";
  const bool known =
      version_1 || (!unified.empty() &&
                    has_word(read_proc(root_group_of(unified) + "/cgroup.controllers").value_or(""),
                             controller));
  if (!known) {
    const bool memory = controller == "memory";
    return "its kernel has no such control groups" +
           std::string(memory ? " (some want cgroup_enable=memory when they boot)" : "");
  }
  if (!version_1 && cgroup_path_exists("/run/systemd/system")) {
    return "its agent was not started by muster.service";
  }
  return "its agent may not change control groups";
}

// Returns 0 or an errno.
int limit_cpu(const std::string& group, std::uint32_t millis) {
  const std::string quota = std::to_string(std::uint64_t{millis} * kPeriodUs / 1000);
  const std::string period = std::to_string(kPeriodUs);
  if (cgroup_path_exists(group + "/cpu.max"))
    return write_to(group + "/cpu.max", quota + " " + period);
  if (const int error = write_to(group + "/cpu.cfs_period_us", period); error != 0) return error;
  const int error = write_to(group + "/cpu.cfs_quota_us", quota);
  return error == EINVAL ? 0 : error;  // EINVAL: an ancestor's lower quota already applies
}

// As in Kubernetes: no swap in addition to the limit, and an OOM kill kills the whole instance if
// the kernel supports that.
int limit_memory(const std::string& group, std::uint64_t bytes) {
  const std::string most = std::to_string(bytes);
  const bool unified = cgroup_path_exists(group + "/memory.max");
  const int error = write_to(group + (unified ? "/memory.max" : "/memory.limit_in_bytes"), most);
  if (error != 0) return error;
  if (unified) write_to(group + "/memory.oom.group", "1");
  const std::string swap = group + (unified ? "/memory.swap.max" : "/memory.memsw.limit_in_bytes");
  return cgroup_path_exists(swap) ? write_to(swap, unified ? "0" : most) : 0;
}

int apply_limit(const std::string& controller, const std::string& group, const Limits& limits) {
  if (controller == "cpu") return limit_cpu(group, limits.cpu_millis);
  if (controller == "memory") return limit_memory(group, limits.memory_bytes);
  return write_to(group + "/pids.max", std::to_string(limits.pids));
}

void add_once(const std::string& directory, std::vector<std::string>& all) {
  if (std::find(all.begin(), all.end(), directory) == all.end()) all.push_back(directory);
}

}  // namespace

std::vector<std::string> ControlGroups::directories() const {
  std::vector<std::string> all;
  if (!members.empty()) all.push_back(members);
  for (const auto& [controller, directory] : limiting) add_once(directory, all);
  return all;
}

std::vector<std::string> enable_controllers(const std::string& directory, Delegated delegated) {
  const std::string known = read_proc(directory + "/cgroup.controllers").value_or("");
  std::vector<std::string> enabled;
  if (known.find_first_not_of(" \n") == std::string::npos || !vacate_group(directory, delegated))
    return enabled;
  for (const std::string controller : kLimitNames) {
    if (!has_word(known, controller)) continue;
    const std::string file = directory + "/cgroup.subtree_control";
    if (write_to(file, "+" + controller) == 0) enabled.push_back(controller);
  }
  return enabled;
}

ControlGroups find_control_groups(const std::string& name, Delegated delegated) {
  const ControlGroupPaths own = own_control_groups(name);
  const auto at = [&](const std::string& hierarchy) {
    const auto found = own.find(hierarchy);
    return found == own.end() ? std::string() : found->second;
  };
  ControlGroups here;
  here.members = at(kUnified).empty() ? at(kNamed) : at(kUnified);
  if (!at(kUnified).empty()) {
    for (const std::string& controller : enable_controllers(at(kUnified), delegated)) {
      here.limiting[controller] = at(kUnified);
    }
  }
  const ControlGroupPaths all = control_group_paths(read_proc("/proc/self/cgroup").value_or(""));
  for (const std::string controller : kLimitNames) {
    if (here.limiting.contains(controller)) continue;
    if (!at(controller).empty()) {
      here.limiting[controller] = at(controller);
    } else {
      here.unenforced[controller] =
          missing_controller_reason(controller, at(kUnified), all.contains(controller));
    }
  }
  return here;
}

Result<std::vector<std::string>> make_limiting_groups(const ControlGroups& here,
                                                      const std::string& name,
                                                      const Limits& limits) {
  std::vector<std::string> groups;
  for (const std::string controller : kLimitNames) {
    const bool wanted = sets_limit(limits, controller);
    const auto cannot = [&](const std::string& why) {
      std::string text = "it cannot be held to limits." + controller;
      text += ": " + why;
      return fail(Code::Unavailable, std::move(text));
    };
    const auto directory = here.limiting.find(controller);
    if (directory == here.limiting.end()) {
      const auto why = here.unenforced.find(controller);
      if (wanted) return cannot(why == here.unenforced.end() ? "nothing limits it" : why->second);
      continue;
    }
    if (!wanted && controller != "memory") continue;
    const std::string group = directory->second + "/" + name;
    int error = ::mkdir(group.c_str(), 0755) != 0 && errno != EEXIST ? errno : 0;
    if (error == 0 && wanted) error = apply_limit(controller, group, limits);
    if (error == 0) add_once(group, groups);
    if (error == 0 || !wanted) continue;
    return cannot(group + ": " + std::error_code(error, std::generic_category()).message());
  }
  return groups;
}

std::string out_of_memory(const std::vector<std::string>& groups) {
  for (const std::string& group : groups) {
    const bool unified = cgroup_path_exists(group + "/memory.events");
    const std::string counts = unified ? "/memory.events" : "/memory.oom_control";
    if (number_of(read_proc(group + counts).value_or(""), "oom_kill") == 0) continue;
    const std::string limit =
        read_proc(group + (unified ? "/memory.max" : "/memory.limit_in_bytes")).value_or("");
    std::uint64_t bytes = 0;  // "max" stays 0
    std::from_chars(limit.data(), limit.data() + limit.size(), bytes);
    const bool own = bytes != 0 && bytes < kUnlimitedBytes;
    constexpr std::uint64_t kMebibyte = std::uint64_t{1} << 20;  // the kernel rounds to pages
    return own ? "out of memory (limit " + size_text(bytes / kMebibyte * kMebibyte) + ")"
               : "the node was out of memory";
  }
  return {};
}

std::string memory_group_of(std::int64_t pid) {
  const std::string groups = read_proc("/proc/" + std::to_string(pid) + "/cgroup").value_or("");
  const ControlGroupPaths directories = control_group_directories(
      control_group_paths(groups), read_proc("/proc/self/mountinfo").value_or(""));
  for (const char* const hierarchy : {"memory", kUnified}) {
    const auto group = directories.find(hierarchy);
    if (group == directories.end()) continue;
    if (cgroup_path_exists(group->second + "/memory.events") ||
        cgroup_path_exists(group->second + "/memory.oom_control")) {
      return group->second;
    }
  }
  return {};
}

}  // namespace muster::workloads
