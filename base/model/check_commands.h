// The commands about checks. A part of base/model/command.h, under its rules.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/model/check.h"
#include "base/model/command_kind.h"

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
struct PingCheck {  // a ping token of that check may propose it too
  static constexpr CommandKind kKind{
      .field = 84, .name = "ping-check", .role = Role::Operator, .since = kChecksSince};
  std::string name;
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

}  // namespace muster
