// What does a command touch, and who may have it proposed?
//
// Core. What holds for all commands of a kind is said beside its struct (base/model/command.h:
// kKind).
#pragma once

#include <cstddef>
#include <optional>

#include "base/model/command.h"
#include "base/model/identity.h"

namespace muster::agent {

[[nodiscard]] bool is_dry_run(const CommandBody& body);
inline constexpr std::size_t kCommandKinds = kCommandTable.size();

// The least role of a client that may have it proposed; nothing: no client may.
[[nodiscard]] std::optional<Role> required_role(const CommandBody& body);

// Makes it the command of this client, whatever whoever passes it on says of that.
void attribute(Command& command, const Actor& actor);

// Applying it may change what every agent has to know (agent/core/facts.h).
[[nodiscard]] inline bool changes_facts(const CommandBody& body) {
  return kind_of(body).changes_facts;
}

// Applying it changes nothing that placements and alerts rest on: keys, leases, tokens, ...
[[nodiscard]] inline bool leaves_plan(const CommandBody& body) { return kind_of(body).leaves_plan; }

}  // namespace muster::agent
