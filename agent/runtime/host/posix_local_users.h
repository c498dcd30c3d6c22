// Gives the users of this machine their roles at an agent without identity.
//
// A driver (the user database). Any thread. A lookup can block, so its result is kept for a while.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

#include "api/http_ports.h"

namespace muster::agent {

class PosixLocalUsers {
 public:
  // Root, the agent's own user and the members of kAdminGroup are admins. All others are viewers,
  // also a client whose user is unknown.
  [[nodiscard]] Caller caller_of(std::optional<std::uint32_t> user);

 private:
  std::mutex mutex_;
  std::map<std::uint32_t, Caller> known_;
  Instant forget_at_{};
};

}  // namespace muster::agent
