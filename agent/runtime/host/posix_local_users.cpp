#include "agent/runtime/host/posix_local_users.h"

#include <string>

#include "agent/net/posix_clock.h"
#include "base/io/posix_socket_user.h"
#include "workloads/process/posix_user.h"

namespace muster::agent {
namespace {

constexpr Duration kKnownFor = std::chrono::seconds(1);

Caller local_caller(const std::string& name, Role role) {
  return {{name, std::string(to_text(role)), {}}, role, {}};
}

Caller look_up(std::uint32_t id) {
  const Result<workloads::User> user = workloads::find_user(std::to_string(id));
  const bool is_admin = user && workloads::is_in_group(*user, kAdminGroup);
  return local_caller("local:" + (user && !user->name.empty() ? user->name : std::to_string(id)),
                      is_admin ? Role::Admin : Role::Viewer);
}

}  // namespace

Caller PosixLocalUsers::caller_of(std::optional<std::uint32_t> user) {
  if (is_root_or_own_user(user)) return local_caller("local", Role::Admin);
  if (!user) return local_caller("local:unknown", Role::Viewer);
  {
    const std::lock_guard lock(mutex_);
    if (const Instant now = control_now(); now >= forget_at_) {
      known_.clear();
      forget_at_ = now + kKnownFor;
    }
    if (const auto found = known_.find(*user); found != known_.end()) return found->second;
  }
  const Caller caller = look_up(*user);
  const std::lock_guard lock(mutex_);
  return known_[*user] = caller;
}

}  // namespace muster::agent
