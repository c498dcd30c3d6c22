// What is known of a command by its kind alone?
//
// Plain values, for base/model/command.h and the headers that have a part of its commands.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/model/cluster_state.h"
#include "base/model/identity.h"

namespace muster {

// What is to be known of a kind of command: each has its kKind.
struct CommandKind {
  int field;              // its number in Command of base/wire/wire.proto
  std::string_view name;  // where it is counted, and in the golden log
  // The least role of a client that may have it proposed; nothing: no client may. Authorities have
  // none: their keys never leave the masters.
  std::optional<Role> role{};
  std::uint32_t since = kCommandVersion;  // the least Command::version that has it
  bool changes_facts = false;             // applying it may change what every agent has to know
  // Applying it changes nothing that placements and alerts rest on.
  bool leaves_plan = false;
};

}  // namespace muster
