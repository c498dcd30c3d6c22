#include "workloads/process/posix_control_groups.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <set>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "base/text.h"
#include "workloads/process/posix_proc.h"

namespace muster::workloads {
namespace {

namespace fs = std::filesystem;

constexpr int kDepthMax = 16;  // of groups that a workload creates below its own

std::string text_of(const std::string& path) { return read_proc(path).value_or(""); }

// Calls `take` with each line, without the newline.
template <class Take>
void for_lines(std::string_view text, const Take& take) {
  while (!text.empty()) {
    const auto end = std::min(text.find('\n'), text.size());
    take(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

// proc(5): mountinfo escapes spaces, tabs, newlines and backslashes in paths as \ and three octal
// digits.
std::string unescaped(std::string_view text) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    unsigned code = 0;
    const char* const digits = text.data() + at + 1;
    if (text[at] == '\\' && at + 3 < text.size() &&
        std::from_chars(digits, digits + 3, code, 8).ptr == digits + 3) {
      plain += static_cast<char>(code);
      at += 3;
    } else {
      plain += text[at];
    }
  }
  return plain;
}

// Returns the directory of group `path` if `root` of its hierarchy is mounted at `point`. Empty if
// the group is outside the mount.
std::string directory_in_mount(const std::string& path, const std::string& root,
                               const std::string& point) {
  if (path.empty() || path.starts_with("/..")) return {};
  std::string_view rest = path;
  if (root != "/") {
    if (!rest.starts_with(root)) return {};
    rest.remove_prefix(root.size());
    if (!rest.empty() && rest.front() != '/') return {};
  }
  return rest == "/" ? point : point + std::string(rest);
}

bool writable(const std::string& path) { return ::access(path.c_str(), W_OK) == 0; }

// cgroups(7): moving a process also requires write access to the group that it comes from.
bool can_create_groups_in(const std::string& directory, const std::string& name) {
  const std::string tried = directory + "/" + name;
  if (::mkdir(tried.c_str(), 0755) != 0 && errno != EEXIST) return false;
  const bool can = writable(tried + "/cgroup.procs") && writable(directory + "/cgroup.procs");
  ::rmdir(tried.c_str());
  return can;
}

std::string name_of(const std::string& directory) { return fs::path(directory).filename(); }

void add_members(const std::string& group, int depth, std::set<std::int64_t>& members) {
  for_lines(text_of(group + "/cgroup.procs"), [&](std::string_view line) {
    std::int64_t pid = 0;
    const auto parsed = std::from_chars(line.data(), line.data() + line.size(), pid);
    if (parsed.ec == std::errc() && pid > 0) members.insert(pid);  // 0: in another pid namespace
  });
  if (depth == kDepthMax) return;
  for (const std::string& below : control_groups_below(group, "")) {
    add_members(below, depth + 1, members);
  }
}

}  // namespace

ControlGroupPaths control_group_paths(std::string_view cgroup) {
  ControlGroupPaths paths;
  for_lines(cgroup, [&](std::string_view line) {  // cgroups(7): ID:CONTROLLERS:PATH
    const auto first = line.find(':');
    const auto second = line.find(':', first + 1);
    if (first == std::string_view::npos || second == std::string_view::npos) return;
    const std::string_view controllers = line.substr(first + 1, second - first - 1);
    const std::string path(line.substr(second + 1));
    if (controllers.empty() && line.substr(0, first) == "0") paths.emplace(kUnified, path);
    for (const std::string_view one : split_nonempty(controllers, ",")) paths.emplace(one, path);
  });
  return paths;
}

std::vector<MountPoint> mount_points(std::int64_t pid) {
  std::vector<MountPoint> mounts;
  const std::string process = pid == 0 ? "self" : std::to_string(pid);
  for_lines(text_of("/proc/" + process + "/mountinfo"), [&](std::string_view line) {
    const std::vector<std::string_view> words = split_nonempty(line, " ");
    if (words.size() > 6) mounts.push_back({unescaped(words[4]), words[6].starts_with("shared:")});
  });
  return mounts;
}

ControlGroupPaths control_group_directories(const ControlGroupPaths& paths,
                                            std::string_view mountinfo) {
  ControlGroupPaths directories;
  for_lines(mountinfo, [&](std::string_view line) {
    const std::vector<std::string_view> words = split_nonempty(line, " ");
    const auto dash = std::find(words.begin(), words.end(), "-");
    if (words.size() < 6 || words.end() - dash < 4) return;
    const auto place = [&](std::string_view hierarchy) {
      const auto path = paths.find(std::string(hierarchy));
      if (path == paths.end() || directories.contains(path->first)) return;
      const std::string found =
          directory_in_mount(path->second, unescaped(words[3]), unescaped(words[4]));
      if (!found.empty()) directories[path->first] = found;
    };
    if (dash[1] == "cgroup2") place(kUnified);
    if (dash[1] != "cgroup") return;
    for (const std::string_view option : split_nonempty(dash[3], ",")) place(option);
  });
  return directories;
}

ControlGroupPaths own_control_groups(const std::string& name) {
  const std::string mountinfo = text_of("/proc/self/mountinfo");
  const ControlGroupPaths paths = control_group_paths(text_of("/proc/self/cgroup"));
  const ControlGroupPaths own = control_group_directories(paths, mountinfo);
  ControlGroupPaths found;
  for (const char* const hierarchy : {kUnified, kNamed, "cpu", "memory", "pids"}) {
    const auto directory = own.find(hierarchy);
    if (directory != own.end() && can_create_groups_in(directory->second, name))
      found.insert(*directory);
  }
  return found;
}

std::vector<std::string> control_groups_of(std::int64_t pid, const std::string& name) {
  std::vector<std::string> groups;
  const ControlGroupPaths paths =
      control_group_paths(text_of("/proc/" + std::to_string(pid) + "/cgroup"));
  for (const auto& [hierarchy, directory] :
       control_group_directories(paths, text_of("/proc/self/mountinfo"))) {
    // A workload may have moved into a group below its own.
    for (fs::path path = directory; path.has_relative_path(); path = path.parent_path()) {
      if (name_of(path) != name) continue;
      groups.push_back(path);
      break;
    }
  }
  return groups;
}

std::string control_group_of(std::int64_t pid) {
  const ControlGroupPaths paths =
      control_group_paths(text_of("/proc/" + std::to_string(pid) + "/cgroup"));
  const ControlGroupPaths found = control_group_directories(paths, text_of("/proc/self/mountinfo"));
  for (const char* const hierarchy : {kUnified, kNamed}) {
    if (found.contains(hierarchy) && paths.at(hierarchy) != "/") return found.at(hierarchy);
  }
  return {};
}

// cgroups(7): cgroup.procs may list a process twice, and groups may come and go during the read.
std::vector<std::int64_t> control_group_members(const std::string& directory) {
  std::set<std::int64_t> members;
  add_members(directory, 0, members);
  return {members.begin(), members.end()};
}

bool kill_control_group(const std::string& directory) {
  const Descriptor file(::open((directory + "/cgroup.kill").c_str(), O_WRONLY | O_CLOEXEC));
  return file.good() && write_all(file.get(), "1");
}

void remove_control_group(const std::string& directory) {
  for (const std::string& group : control_groups_below(directory, "")) remove_control_group(group);
  ::rmdir(directory.c_str());
}

std::vector<std::string> control_groups_below(const std::string& directory,
                                              std::string_view prefix) {
  std::vector<std::string> groups;
  std::error_code error;
  fs::directory_iterator entry(directory, error);
  for (; !error && entry != fs::directory_iterator(); entry.increment(error)) {
    const bool matches = name_of(entry->path()).starts_with(prefix);
    if (matches && entry->is_directory(error) && !error) groups.push_back(entry->path());
  }
  return groups;
}

}  // namespace muster::workloads
