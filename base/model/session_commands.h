// The commands for sessions and locks. Included by base/model/command.h, whose rules apply.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/model/command_kind.h"
#include "base/model/key_value.h"

namespace muster {

enum class KeyVerb { Set, Acquire, Release, Delete };

// Changes one key by Consul's rules. Error::precondition_failed is set if `expected` does not
// match, or if the lock is not available or not held. Acquire fails with NotFound if the session
// does not exist.
struct ChangeKey {
  static constexpr CommandKind kKind{
      .field = 90, .name = "change-key", .role = Role::Operator, .leaves_plan = true};
  KeyVerb verb = KeyVerb::Set;
  std::string key;
  Blob value;  // never null
  std::uint64_t flags = 0;
  std::optional<std::uint64_t> expected{};  // as in PutKey
  std::string session{};                    // for Acquire and Release
  bool operator==(const ChangeKey& other) const {
    return verb == other.verb && key == other.key && same_bytes(value, other.value) &&
           flags == other.flags && expected == other.expected && session == other.session;
  }
};

enum class TransactionVerb {
  Set,
  CompareAndSet,
  Lock,
  Unlock,
  Get,
  GetOrEmpty,
  GetTree,
  CheckIndex,
  CheckSession,
  CheckNotExists,
  Delete,
  DeleteTree,
  CompareAndDelete,
};
struct KeyOperation {
  TransactionVerb verb = TransactionVerb::Set;
  std::string key;  // a prefix, with GetTree and DeleteTree
  Blob value;       // never null
  std::uint64_t flags = 0;
  std::uint64_t index = 0;
  std::string session{};
  bool operator==(const KeyOperation& other) const {
    return verb == other.verb && key == other.key && same_bytes(value, other.value) &&
           flags == other.flags && index == other.index && session == other.session;
  }
};
inline constexpr std::size_t kKeyOperationsMax = 128;
// A Consul transaction: all operations succeed, or nothing changes. The answer is Consul's
// "Results" list in JSON. With Error::precondition_failed, the error text is Consul's "Errors"
// list.
struct KeyTransaction {
  static constexpr CommandKind kKind{
      .field = 103, .name = "key-transaction", .role = Role::Operator, .leaves_plan = true};
  std::vector<KeyOperation> operations{};
  bool operator==(const KeyTransaction&) const = default;
};

struct CreateSession {
  static constexpr CommandKind kKind{
      .field = 91, .name = "create-session", .role = Role::Operator, .leaves_plan = true};
  std::string id;  // a UUID
  SessionSpec spec;
  bool operator==(const CreateSession&) const = default;
};
// A renewal goes through the log, so that a deposed coordinator cannot acknowledge it.
struct RenewSession {
  static constexpr CommandKind kKind{
      .field = 92, .name = "renew-session", .role = Role::Operator, .leaves_plan = true};
  std::string id;
  bool operator==(const RenewSession&) const = default;
};
struct DestroySession {
  static constexpr CommandKind kKind{
      .field = 93, .name = "destroy-session", .role = Role::Operator, .leaves_plan = true};
  std::string id;
  bool operator==(const DestroySession&) const = default;
};

struct SessionExpiry {
  std::string id;
  // The value of SessionRecord::renewed when the TTL expired. A session that was renewed since is
  // kept. 0 means that the session ends because one of its checks has failed.
  std::uint64_t renewed = 0;
  bool operator==(const SessionExpiry&) const = default;
};
struct LockDelayExpiry {
  std::string key;
  std::uint64_t index = 0;  // see LockDelay::index
  bool operator==(const LockDelayExpiry&) const = default;
};
// Proposed by the coordinator (failover/leases/session_timers.h). Entries that no longer match the
// state are ignored.
struct ExpireSessions {
  static constexpr CommandKind kKind{.field = 94, .name = "expire-sessions", .leaves_plan = true};
  std::vector<SessionExpiry> sessions{};
  std::vector<LockDelayExpiry> lock_delays{};
  bool operator==(const ExpireSessions&) const = default;
};

}  // namespace muster
