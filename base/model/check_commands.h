// The commands about checks, and about the registered services that own some of them. A part of
// base/model/command.h, under its rules.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/model/check.h"
#include "base/model/command_kind.h"
#include "base/model/registration.h"

namespace muster {

struct PutCheck {
  static constexpr CommandKind kKind{
      .field = 82, .name = "put-check", .role = Role::Operator, .since = kChecksSince};
  CheckSpec spec;
  bool operator==(const PutCheck&) const = default;
};
struct DeleteCheck {
  static constexpr CommandKind kKind{
      .field = 83, .name = "delete-check", .role = Role::Operator, .since = kChecksSince};
  std::string name;
  bool operator==(const DeleteCheck&) const = default;
};
enum class JobEvent { Succeeded, Started, Failed };
struct PingCheck {  // a ping token of that check may propose it too
  static constexpr CommandKind kKind{
      .field = 84, .name = "ping-check", .role = Role::Operator, .since = kChecksSince};
  std::string name;
  // These three: since kMonitoringSince.
  JobEvent event = JobEvent::Succeeded;
  std::string message{};
  Duration age{0};  // for which an agent has kept it
  bool operator==(const PingCheck&) const = default;
};

struct CheckChange {  // members as in CheckRecord
  std::string name;
  std::uint64_t version = 0;  // it is ignored if the record has another one
  CheckState state = CheckState::Unknown;
  std::string reason{};
  std::vector<CheckVote> votes{};
  bool operator==(const CheckChange&) const = default;
};
struct ChangeChecks {  // by the coordinator
  static constexpr CommandKind kKind{.field = 85, .name = "change-checks", .since = kChecksSince};
  std::vector<CheckChange> changes;
  bool operator==(const ChangeChecks&) const = default;
};

// A single check is registered with PutCheck, and deregistered with DeleteCheck.
struct RegisterService {
  static constexpr CommandKind kKind{
      .field = 100, .name = "register-service", .role = Role::Operator, .since = kCatalogSince};
  Registration service;
  std::vector<CheckSpec> checks{};
  bool replace_checks = false;  // its other checks are deleted, but maintenance goes on
  bool operator==(const RegisterService&) const = default;
};
struct DeregisterService {  // with its checks
  static constexpr CommandKind kKind{
      .field = 101, .name = "deregister-service", .role = Role::Operator, .since = kCatalogSince};
  NodeName node;
  std::string id;
  // By the coordinator: the check that has failed for too long. Conflict unless that is still so.
  std::string failed_check{};
  bool operator==(const DeregisterService&) const = default;
};

}  // namespace muster
