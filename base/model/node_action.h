// The one rule that says what a node does on an operator's behalf, and with which rights.
//
// Pure. The gate of each node enforces it. The coordinator uses it to choose the nodes of a check.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/model/check.h"
#include "base/permitted.h"

namespace muster {

struct NodeAction {
  enum class Kind {
    Observe,      // a network probe, or reading what every user of the node can read
    ReadFile,     // the size and age of a file, or the process id in it
    ReadSocket,   // connect to a Unix socket, and read
    WriteSocket,  // also send to it, which may run commands there
    Run,          // start a program, a container or a unit, or download what that needs
    RestartUnit,
    Finish,  // run a hook that ends an instance. The hook was allowed when the instance started
  };
  Kind kind = Kind::Run;
  std::string user{};  // empty: the agent's own, which counts as root
  std::string unit{};  // the existing systemd unit that it starts or restarts
};

[[nodiscard]] NodeAction action_of(const ProbeSpec& probe, const std::string& user);
// Pre: it has onFailure.
[[nodiscard]] NodeAction repair_action_of(const CheckSpec& check);

// PermissionDenied: the text names the setting or the unit.
[[nodiscard]] Result<Permit> permit_for(const NodeAction& action, ProgramRights rights);

// Why no workload may be this unit; empty: one may. A node needs these units, and stopping or
// moving one would take the node or its agent down.
[[nodiscard]] std::string why_reserved(std::string_view unit);
// Why no check may restart this unit; empty: one may.
[[nodiscard]] std::string why_not_restartable(std::string_view unit);

}  // namespace muster
