// Hides directories of the node from a workload.
//
// A driver (Linux: mount_namespaces(7)). The program gets its own view of the file system (a mount
// namespace), in which empty directories cover the hidden ones. The node's later mounts appear in
// the view. The program's own mounts stay private, except with MountSharing::Both. This protects
// the hidden files against mistakes, against programs that pass on what they find, and against
// users other than root. docs/SECURITY.md lists the ways in which root can bypass it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/error.h"

namespace muster::workloads {

enum class MountSharing {
  AsNodeHas,  // the node's later mounts appear, unless its / is a private mount
  Inward,     // the node's later mounts always appear: a private / is made shared first
  // The program's mounts also appear on the node. The program gets a view only if it needs one to
  // reach or run a shown path. With a view, this needs Linux 5.15.
  Both,
};

struct MountIsolation {
  std::vector<std::string> hidden;  // absolute directories without links; missing ones are ignored
  std::vector<std::string> shown;   // paths below them that stay visible, with their contents
  // Prefixes of muster's own paths below the hidden directories. Such a path stays hidden even if
  // the program or its working directory is in it, unless it is in `shown`.
  std::vector<std::string> kept;
  MountSharing sharing = MountSharing::AsNodeHas;
};

// True if `path` is on a file system that is mounted noexec.
[[nodiscard]] bool is_mounted_noexec(const std::string& path);
// True for a `shown` path with programs that muster installed, which must run despite noexec.
[[nodiscard]] bool needs_exec(const MountIsolation& isolation, const std::string& path);

// The steps that create the view. The parent prepares them before it forks, because the child must
// not allocate.
class IsolatedView {
 public:
  // `used`: paths that the program needs to start. For such a path below a hidden directory, the
  // top-level entry that contains it is shown, unless it matches `kept`. `is_unprivileged`: the
  // program's user is not root. `mounts_of`: as in ProcessStart.
  IsolatedView(const MountIsolation& isolation, const std::vector<std::string>& used,
               bool is_unprivileged = false, std::int64_t mounts_of = 0);

  // Runs in the child between fork and exec, and makes only raw system calls. Returns 0 or an
  // errno. After a failure, the directories may or may not be hidden.
  int enter() noexcept;

 private:
  struct Shown {
    std::string path;
    std::vector<std::string> parents;  // ancestors below the hidden directory, outermost first
    bool directory = true;
    int tree = -1;
    unsigned long remount = 0;  // remount flags that allow exec; 0 if not needed
  };
  struct Base {  // a mount that contains a hidden directory
    std::string path;
    int on_node = -1;
  };
  void show(const std::string& path);
  [[nodiscard]] int unshare_bases() noexcept;
  void rejoin_bases() noexcept;

  std::vector<std::string> hidden_;
  std::vector<Shown> shown_;
  std::vector<Base> bases_;  // only with MountSharing::Both
  bool shares_root_ = false;
};

// Tests whether this process may create mount namespaces, in a child that exits at once.
[[nodiscard]] Status can_isolate_mounts();

}  // namespace muster::workloads
