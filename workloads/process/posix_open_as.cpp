#include "workloads/process/posix_open_as.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <vector>

#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "workloads/process/posix_user.h"

namespace muster::workloads {
namespace {

constexpr const char* kNobody = "65534";

// The raw system calls affect only the calling thread, while the C library's wrappers affect all
// threads. The real and saved ids stay, so the user can neither signal nor trace this thread.
bool set_thread_ids(uid_t uid, gid_t gid) {
  return ::syscall(SYS_setresgid, -1, gid, -1) == 0 && ::syscall(SYS_setresuid, -1, uid, -1) == 0;
}
bool set_thread_groups(const std::vector<gid_t>& groups) {
  return ::syscall(SYS_setgroups, groups.size(), groups.data()) == 0;
}

Result<Opened> open_as_other(const User& user, OpenFor purpose, const std::string& path) {
  static const int dumpable = ::prctl(PR_GET_DUMPABLE);  // a change of user clears this flag
  const uid_t own_uid = ::geteuid();
  const gid_t own_gid = ::getegid();
  std::vector<gid_t> own_groups(static_cast<std::size_t>(std::max(::getgroups(0, nullptr), 0)));
  CHECK(::getgroups(static_cast<int>(own_groups.size()), own_groups.data()) >= 0);
  const auto cannot = [&] {
    return fail(Code::PermissionDenied, "cannot become the user " + user.name + ": " +
                                            std::generic_category().message(errno));
  };
  if (!set_thread_groups(user.groups)) return cannot();
  Result<Opened> opened =
      set_thread_ids(user.uid, user.gid) ? Result<Opened>(open_path(purpose, path)) : cannot();
  CHECK(set_thread_ids(own_uid, own_gid) && set_thread_groups(own_groups));
  if (dumpable == 1) CHECK(::prctl(PR_SET_DUMPABLE, 1) == 0);
  return opened;
}

}  // namespace

Result<Opened> open_as(const Permit& permit, OpenFor purpose, const std::string& path) {
  const uid_t own_uid = ::geteuid();
  if (permit.user.empty() && (permit.may_be_root || own_uid != 0)) return open_path(purpose, path);
  const Result<User> user = find_user(permit.user.empty() ? kNobody : permit.user);
  if (!user) return fail(Code::PermissionDenied, user.error().text);
  if (user->uid != 0 && user->uid != own_uid) return open_as_other(*user, purpose, path);
  if (permit.may_be_root && user->uid == own_uid) return open_path(purpose, path);
  return fail(Code::PermissionDenied,
              "this node opens nothing as " + user->name + ": name another user");
}

}  // namespace muster::workloads
