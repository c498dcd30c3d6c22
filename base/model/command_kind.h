// The static properties of each kind of command.
//
// Plain values, for base/model/command.h and the headers that define some of its commands.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/model/cluster_state.h"
#include "base/model/identity.h"

namespace muster {

// Each command type has a static member kKind of this type.
struct CommandKind {
  int field;              // the field number in Command in base/wire/wire.proto
  std::string_view name;  // used in metrics and in the replay test's golden log
  // The lowest role with which a client may propose the command; nullopt if no client may. CA
  // commands have no role, because CA keys never leave the masters.
  std::optional<Role> role{};
  std::uint32_t since = kOldestPeer;  // the lowest Command::version in which it may be written
  bool changes_facts = false;  // the command may change the rpc::Facts that every agent needs
  // The command changes nothing that placements and alert rules depend on, so it causes no new
  // plan. It also skips the dry run of admit_command().
  bool leaves_plan = false;
};

}  // namespace muster
