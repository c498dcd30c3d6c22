// The commands for checks, and for the registered services that own some checks. Included by
// base/model/command.h, whose rules apply.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/model/check.h"
#include "base/model/command_kind.h"
#include "base/model/registration.h"

namespace muster {

struct PutCheck {
  static constexpr CommandKind kKind{.field = 82, .name = "put-check", .role = Role::Operator};
  CheckSpec spec;
  bool operator==(const PutCheck&) const = default;
};
struct DeleteCheck {
  static constexpr CommandKind kKind{.field = 83, .name = "delete-check", .role = Role::Operator};
  std::string name;
  bool operator==(const DeleteCheck&) const = default;
};
enum class JobEvent { Succeeded, Started, Failed };
struct PingCheck {  // also allowed with a ping token for this check
  static constexpr CommandKind kKind{.field = 84, .name = "ping-check", .role = Role::Operator};
  std::string name;
  // These three exist since 0.11.
  JobEvent event = JobEvent::Succeeded;
  std::string message{};
  Duration age{0};  // how long an agent held the ping before forwarding it
  bool operator==(const PingCheck&) const = default;
};

struct CheckChange {  // the members have the same meaning as in CheckRecord
  std::string name;
  std::uint64_t version = 0;  // the change is ignored if the record's version differs
  CheckState state = CheckState::Unknown;
  std::string reason{};
  std::vector<CheckVote> votes{};
  // These two exist since 0.12, and are ignored at a lower state version.
  WallTime began_at{};  // the first of the runs that led to `state`; 0: now
  WallTime seen_at{};
  // If set, the change only adds the time from then until `seen_at` to the history: as an outage if
  // `state` is Failing, and else as unknown. Since 0.13.
  WallTime past_from{};
  bool operator==(const CheckChange&) const = default;
};
struct ChangeChecks {  // proposed by the coordinator
  static constexpr CommandKind kKind{.field = 85, .name = "change-checks"};
  std::vector<CheckChange> changes;
  bool operator==(const ChangeChecks&) const = default;
};

// Registers a service with its checks. A single check is registered with PutCheck, and deregistered
// with DeleteCheck.
struct RegisterService {
  static constexpr CommandKind kKind{
      .field = 100, .name = "register-service", .role = Role::Operator};
  Registration service;
  std::vector<CheckSpec> checks{};
  bool replace_checks = false;  // delete the service's other checks, except for maintenance
  bool operator==(const RegisterService&) const = default;
};
struct DeregisterService {  // also deletes the service's checks
  static constexpr CommandKind kKind{
      .field = 101, .name = "deregister-service", .role = Role::Operator};
  NodeName node;
  std::string id;
  // Set by the coordinator: the check that has been failing for too long. The command fails with
  // Conflict if that is no longer true.
  std::string failed_check{};
  bool operator==(const DeregisterService&) const = default;
};

}  // namespace muster
