// As whom does a program run?
//
// A driver (the machine's list of users, which may be on the network: it can take seconds).
#pragma once

#include <string>
#include <vector>

#include <sys/types.h>

#include "base/error.h"

namespace muster::workloads {

struct User {
  uid_t uid = 0;
  gid_t gid = 0;
  std::vector<gid_t> groups;
  std::string name;
  std::string home;
  bool change = false;  // this process has to become it; otherwise it is it
};

// `user`: a name, a number, or empty for who this process is. A number needs no entry in the list:
// then its group has the same number, it has no other, and / is its home. NotFound: no such name.
// Exhausted or Internal: the list cannot be read.
[[nodiscard]] Result<User> find_user(const std::string& user);

// This whole process becomes, for good, the user who owns `path`. Nothing changes if the path does
// not exist. PermissionDenied: it is another user, and not root.
[[nodiscard]] Status become_owner_of(const std::string& path);

}  // namespace muster::workloads
