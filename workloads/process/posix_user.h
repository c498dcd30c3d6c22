// Looks up the user that a program runs as.
//
// A driver. The machine's user database may be on the network, so a lookup can take seconds.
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
  bool change = false;  // true if the process must switch to this user
};

// `user` is a name, a numeric id, or empty for this process's user. A numeric id needs no database
// entry. Without one, its group has the same number, it has no other groups, and its home is /.
// NotFound: the name is unknown. Exhausted or Internal: the database cannot be read.
[[nodiscard]] Result<User> find_user(const std::string& user);

// False also if there is no such group, or the database cannot be read.
[[nodiscard]] bool is_in_group(const User& user, const std::string& group);

// Permanently switches this whole process to the user who owns `path`. Does nothing if the path
// does not exist. PermissionDenied: the process runs as a different user, and not as root.
[[nodiscard]] Status become_owner_of(const std::string& path);

}  // namespace muster::workloads
