// What of this machine does a workload not see, and how is that kept from it?
//
// A driver (Linux: mount_namespaces(7)). The program gets a view of the file system of its own, in
// which empty directories lie over those that are hidden. Mounts that the machine makes later
// appear there; those that the program makes, it sees alone, unless it acts for the node. It keeps
// what is hidden from mistakes, from programs that pass on what they find, and from whoever is not
// root. Root has ways around it: docs/SECURITY.md names them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/error.h"

namespace muster::workloads {

enum class MountSharing {
  AsNodeHas,  // the node's later mounts appear, unless its / is a private mount
  Inward,     // they do appear: a private / is made shared first
  // What the program mounts is mounted on the node too. It gets a view only if it needs one to
  // reach or run what is shown. With a view, this takes Linux 5.15.
  Both,
};

struct MountIsolation {
  std::vector<std::string>
      hidden;  // directories, absolute and without links; that are missing: none
  std::vector<std::string> shown;  // what is seen nevertheless below them, and all that is in it
  // Beginnings of paths below them that no program is shown because it lies or works there.
  std::vector<std::string> kept;
  MountSharing sharing = MountSharing::AsNodeHas;
};

// `path` is on a file system from which no program can be run.
[[nodiscard]] bool is_mounted_noexec(const std::string& path);
// One of `shown` whose programs muster has put there, and which must run in spite of noexec.
[[nodiscard]] bool needs_exec(const MountIsolation& seclusion, const std::string& path);

// The steps, prepared by whoever forks, because the child may allocate nothing.
class SecludedView {
 public:
  // `used`: paths without which the program cannot start. Where one is below a hidden directory,
  // what lies there at the top and holds it is shown, unless it is `kept`.
  // `is_unprivileged`: the program's user is not root. `mounts_of`: as in ProcessStart.
  SecludedView(const MountIsolation& seclusion, const std::vector<std::string>& used,
               bool is_unprivileged = false, std::int64_t mounts_of = 0);

  // In the child, between fork and exec: bare system calls only. 0, or the errno of what failed;
  // then something may be hidden, or nothing.
  int enter() noexcept;

 private:
  struct Shown {
    std::string path;
    std::vector<std::string> parents;  // from the one below the hidden directory down
    bool directory = true;
    int tree = -1;
    unsigned long remount = 0;  // the flags that let programs in it run; 0: they can already
  };
  struct Base {  // a mount with a hidden directory on it
    std::string path;
    int on_node = -1;
  };
  void show(const std::string& path);
  [[nodiscard]] int leave_bases() noexcept;
  void rejoin_bases() noexcept;

  std::vector<std::string> hidden_;
  std::vector<Shown> shown_;
  std::vector<Base> bases_;  // only with MountSharing::Both
  bool shares_root_ = false;
};

// Whether this process may give views; it tries with a child that ends at once.
[[nodiscard]] Status can_seclude();

}  // namespace muster::workloads
