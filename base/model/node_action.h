// Decides which actions a node may perform on an operator's behalf, and with which rights.
//
// Pure. This is the only place that defines the rule. Each node enforces it in
// agent/runtime/workloads/gate.h, and the coordinator uses it to choose the nodes for a check.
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
    ReadFile,     // read the size and age of a file, or the process ID in it
    ReadSocket,   // connect to a Unix socket, and read
    WriteSocket,  // also write to the socket, which may make the server run commands
    Run,          // start a program, a container or a unit, or download files for it
    RestartUnit,
    Finish,  // run a hook that stops an instance; the hook was allowed when the instance started
  };
  Kind kind = Kind::Run;
  std::string user{};  // empty: the agent's user, which counts as root
  std::string unit{};  // the existing systemd unit that the action starts or restarts
};

[[nodiscard]] NodeAction action_of(const ProbeSpec& probe, const std::string& user);
// Pre: the check has onFailure.
[[nodiscard]] NodeAction repair_action_of(const CheckSpec& check);

// Fails with PermissionDenied and a message that names the setting or the unit.
[[nodiscard]] Result<Permit> permit_for(const NodeAction& action, ProgramRights rights);

// Explains why a workload may not use this unit; empty if it may. A node needs the reserved units:
// stopping or moving one would take down the node or its agent.
[[nodiscard]] std::string why_reserved(std::string_view unit);
// Explains why a check may not restart this unit; empty if it may.
[[nodiscard]] std::string why_not_restartable(std::string_view unit);

}  // namespace muster
