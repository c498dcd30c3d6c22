#include "workloads/process/posix_mount_isolation.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <string_view>
#include <system_error>

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "workloads/process/posix_control_groups.h"

namespace muster::workloads {
namespace {

namespace fs = std::filesystem;

constexpr unsigned long kCoverFlags = MS_NOSUID | MS_NODEV | MS_NOEXEC;

bool is_below(const std::string& path, const std::string& directory) {
  return path.size() > directory.size() && path.starts_with(directory) &&
         path[directory.size()] == '/';
}

// Enters a new mount namespace that receives the node's later mounts, but propagates none back.
int unshare_mounts() noexcept {
  if (::unshare(CLONE_NEWNS) != 0) return errno;
  return ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 ? 0 : errno;
}

// Bind-mounts `opened`, which was opened before it was covered, at `path` again. Uses
// /proc/self/fd, because open_tree(2) needs Linux 5.2 and a container that allows the call.
void show_again(int opened, const char* path) noexcept {
  constexpr std::string_view kDescriptors = "/proc/self/fd/";
  std::array<char, 32> source{};  // zero-terminated
  char* const number = std::copy(kDescriptors.begin(), kDescriptors.end(), source.begin());
  std::to_chars(number, source.end() - 1, opened);
  ::mount(source.data(), path, nullptr, MS_BIND | MS_REC, nullptr);
}

// Returns the mount that contains `path`, or null.
const MountPoint* mount_with(const std::vector<MountPoint>& mounts, const std::string& path) {
  const MountPoint* found = nullptr;
  for (const MountPoint& one : mounts) {
    const bool has_it = one.path == "/" || one.path == path || is_below(path, one.path);
    if (has_it && (found == nullptr || one.path.size() >= found->path.size())) found = &one;
  }
  return found;
}

}  // namespace

bool is_mounted_noexec(const std::string& path) {
  struct statvfs found {};
  return ::statvfs(path.c_str(), &found) == 0 && (found.f_flag & ST_NOEXEC) != 0;
}

bool needs_exec(const MountIsolation& isolation, const std::string& path) {
  return std::ranges::any_of(isolation.kept,
                             [&](const std::string& own) { return path.starts_with(own); }) &&
         is_mounted_noexec(path);
}

IsolatedView::IsolatedView(const MountIsolation& isolation, const std::vector<std::string>& used,
                           bool is_unprivileged, std::int64_t mounts_of) {
  std::error_code error;
  for (const std::string& directory : isolation.hidden) {
    // Covering / would hide everything.
    if (directory != "/" && fs::is_directory(directory, error)) hidden_.push_back(directory);
  }
  for (const std::string& path : isolation.shown) show(path);
  for (Shown& one : shown_) {
    if (needs_exec(isolation, one.path)) one.remount = MS_REMOUNT | MS_BIND | MS_NOSUID | MS_NODEV;
  }
  for (const std::string& path : used) {
    const std::string real = fs::weakly_canonical(path, error);
    for (const std::string& directory : hidden_) {
      if (error || !is_below(real, directory)) continue;
      const std::string top = real.substr(0, real.find('/', directory.size() + 1));
      const bool kept = std::any_of(isolation.kept.begin(), isolation.kept.end(),
                                    [&](const std::string& own) { return top.starts_with(own); });
      if (!kept) show(top);
    }
  }
  // Sort parents before the paths below them.
  std::sort(shown_.begin(), shown_.end(),
            [](const Shown& a, const Shown& b) { return a.path < b.path; });
  if (isolation.sharing == MountSharing::AsNodeHas) return;
  const std::vector<MountPoint> mounts = mount_points(mounts_of);
  const MountPoint* root = mount_with(mounts, "/");
  shares_root_ = root != nullptr && !root->is_shared;
  if (isolation.sharing != MountSharing::Both) return;
  if (!is_unprivileged && std::ranges::none_of(shown_, &Shown::remount)) hidden_.clear();
  for (const std::string& directory : hidden_) {
    const MountPoint* base = mount_with(mounts, directory);
    if (base != nullptr && std::ranges::count(bases_, base->path, &Base::path) == 0)
      bases_.push_back({base->path});
  }
}

// Enters a new mount namespace that shares all mounts with the node, except those in bases_.
int IsolatedView::unshare_bases() noexcept {
  for (Base& base : bases_) base.on_node = ::open(base.path.c_str(), O_PATH | O_CLOEXEC);
  if (::unshare(CLONE_NEWNS) != 0) return errno;
  for (const Base& base : bases_) {
    if (::mount(nullptr, base.path.c_str(), nullptr, MS_PRIVATE, nullptr) != 0) return errno;
  }
  return 0;
}

// Shares the mounts in bases_ with the node again, while the empty directories that cover the
// hidden ones stay private. This fails for a base that is itself hidden, or that the node does not
// share.
void IsolatedView::rejoin_bases() noexcept {
  constexpr unsigned kFromDescriptor = 0x4;  // MOVE_MOUNT_F_EMPTY_PATH
  constexpr unsigned kSetGroup = 0x100;      // MOVE_MOUNT_SET_GROUP
  for (const Base& base : bases_)
    ::syscall(SYS_move_mount, base.on_node, "", AT_FDCWD, base.path.c_str(),
              kFromDescriptor | kSetGroup);
}

void IsolatedView::show(const std::string& path) {
  std::error_code error;
  Shown shown;
  shown.path = path;
  const fs::file_status status = fs::status(path, error);
  if (error || !fs::exists(status)) return;
  shown.directory = fs::is_directory(status);
  for (const std::string& directory : hidden_) {
    if (!is_below(path, directory)) continue;
    shown.parents.clear();
    for (auto end = path.find('/', directory.size() + 1); end != std::string::npos;
         end = path.find('/', end + 1)) {
      shown.parents.push_back(path.substr(0, end));
    }
    shown_.push_back(shown);
    return;
  }
}

int IsolatedView::enter() noexcept {
  // A failure is ignored: then no program of this agent may mount anything either.
  if (shares_root_) ::mount(nullptr, "/", nullptr, MS_REC | MS_SHARED, nullptr);
  if (hidden_.empty()) return 0;
  if (const int error = bases_.empty() ? unshare_mounts() : unshare_bases(); error != 0)
    return error;
  for (Shown& one : shown_) one.tree = ::open(one.path.c_str(), O_PATH | O_CLOEXEC);
  for (const std::string& directory : hidden_) {
    const char* const path = directory.c_str();
    if (::mount("muster", path, "tmpfs", kCoverFlags, "mode=0755,size=64k") == 0) continue;
    if (errno != ENOENT) return errno;
  }
  for (const Shown& one : shown_) {
    if (one.tree < 0) continue;
    for (const std::string& parent : one.parents) ::mkdir(parent.c_str(), 0755);
    if (one.directory) {
      ::mkdir(one.path.c_str(), 0755);
    } else {
      ::close(::open(one.path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0644));
    }
    show_again(one.tree, one.path.c_str());
    if (one.remount != 0) ::mount(nullptr, one.path.c_str(), nullptr, one.remount, nullptr);
  }
  for (const std::string& directory : hidden_) {
    ::mount(nullptr, directory.c_str(), nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY | kCoverFlags,
            nullptr);
  }
  rejoin_bases();
  // Make all mounts shared, as systemd does, so that containers that the program starts get them.
  ::mount(nullptr, "/", nullptr, MS_REC | MS_SHARED, nullptr);
  return 0;
}

Status can_isolate_mounts() {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(unshare_mounts());
  int status = 0;
  while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  const int error = child < 0 ? errno : WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
  if (error == 0) return {};
  return fail(Code::PermissionDenied, std::error_code(error, std::generic_category()).message());
}

}  // namespace muster::workloads
