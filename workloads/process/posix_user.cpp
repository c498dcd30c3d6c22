#include "workloads/process/posix_user.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <system_error>

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kGroupsMax = 65536;  // the limit in Linux

struct Entry {
  passwd fields{};
  std::vector<char> texts = std::vector<char>(65536);  // storage that `fields` points into
  bool found = false;
  int error = 0;
};

Entry look_up(const std::string& name) {
  Entry entry;
  passwd* found = nullptr;
  entry.error =
      ::getpwnam_r(name.c_str(), &entry.fields, entry.texts.data(), entry.texts.size(), &found);
  entry.found = found != nullptr;
  return entry;
}

Entry look_up(uid_t uid) {
  Entry entry;
  passwd* found = nullptr;
  entry.error = ::getpwuid_r(uid, &entry.fields, entry.texts.data(), entry.texts.size(), &found);
  entry.found = found != nullptr;
  return entry;
}

// The results with which getpwnam_r(3) reports that the entry does not exist.
bool is_absent(int error) {
  return error == 0 || error == ENOENT || error == ESRCH || error == EBADF || error == EPERM;
}

// After these errors the entry may still exist. Other errors come from NSS services that this
// machine does not run.
bool is_transient_lookup_error(int error) {
  return error == EINTR || error == EAGAIN || error == EIO || error == EMFILE || error == ENFILE ||
         error == ENOMEM || error == ERANGE;
}

tl::unexpected<Error> cannot_look_up(const std::string& user, int error) {
  const bool full = error == EMFILE || error == ENFILE || error == ENOMEM;
  return fail(full ? Code::Exhausted : Code::Internal,
              "cannot look up the user " + user + ": " +
                  std::error_code(error, std::generic_category()).message());
}

Status add_groups(User& user) {
  int count = 64;
  user.groups.resize(static_cast<std::size_t>(count));
  while (::getgrouplist(user.name.c_str(), user.gid, user.groups.data(), &count) < 0) {
    const auto grown = std::max(static_cast<std::size_t>(count), user.groups.size() * 2);
    if (grown > kGroupsMax) return fail(Code::Internal, user.name + " has no end of groups");
    user.groups.resize(grown);
    count = static_cast<int>(grown);
  }
  user.groups.resize(static_cast<std::size_t>(count));
  return {};
}

}  // namespace

Result<User> find_user(const std::string& user) {
  const uid_t self = ::geteuid();
  const std::optional<std::uint32_t> number = user_number(user);
  const bool by_number = user.empty() || number;
  const Entry entry = by_number ? look_up(number.value_or(self)) : look_up(user);
  if (!entry.found &&
      (is_transient_lookup_error(entry.error) || !(by_number || is_absent(entry.error)))) {
    return cannot_look_up(by_number ? std::to_string(number.value_or(self)) : user, entry.error);
  }
  User found;
  found.uid = number.value_or(self);
  found.gid = number.value_or(::getegid());
  found.name = std::to_string(found.uid);
  found.home = "/";
  if (entry.found) {
    found.uid = entry.fields.pw_uid;
    found.gid = entry.fields.pw_gid;
    found.name = entry.fields.pw_name;
    found.home = entry.fields.pw_dir;
  } else if (!by_number) {
    return fail(Code::NotFound, "there is no user " + user + " on this node");
  }
  if (user.empty()) return found;
  found.change = self == 0 || found.uid != self;
  if (!entry.found) {
    found.groups = {found.gid};
  } else if (Status added = add_groups(found); !added) {
    return tl::unexpected(added.error());
  }
  return found;
}

bool is_in_group(const User& user, const std::string& group) {
  struct group fields {};
  struct group* found = nullptr;
  std::vector<char> texts(std::size_t{1} << 20);
  ::getgrnam_r(group.c_str(), &fields, texts.data(), texts.size(), &found);
  return found != nullptr && std::ranges::contains(user.groups, found->gr_gid);
}

Status become_owner_of(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0 || status.st_uid == ::geteuid()) return {};
  return find_user(std::to_string(status.st_uid)).and_then([](const User& user) -> Status {
    if (::setgroups(user.groups.size(), user.groups.data()) == 0 && ::setgid(user.gid) == 0 &&
        ::setuid(user.uid) == 0)
      return {};
    return fail(Code::PermissionDenied, "cannot become the user " + user.name);
  });
}

}  // namespace muster::workloads
