// Authorizes everything that the agent does on this node on an operator's behalf.
//
// Pure; used on the control thread. Each function describes its order as a NodeAction and applies
// permit_for() with the current settings. Drivers accept only the Permitted that it returns.
#pragma once

#include <string>
#include <utility>

#include "agent/core/instance_effects.h"
#include "base/model/node_action.h"
#include "base/permitted.h"
#include "health/probes/probe_result.h"

namespace muster::agent {

// The NodeAction for starting an instance of this workload.
[[nodiscard]] NodeAction start_action_of(const WorkloadSpec& spec);

class Gate {
 public:
  explicit Gate(ProgramRights rights = {}) : rights_(rights) {}
  void set_rights(ProgramRights rights) { rights_ = rights; }

  // For work that only prepares a start, such as a download.
  [[nodiscard]] Status allows(const NodeAction& action) const;

  // The functions below fail with PermissionDenied.
  [[nodiscard]] Result<Permitted<StartProcess>> instance(StartProcess order) const;
  // An exec probe, a plugin, a repair action, validateFiles or `muster exec`.
  [[nodiscard]] Result<Permitted<RunProbe>> program(RunProbe order) const;
  [[nodiscard]] Result<Permitted<RunProbe>> hook(RunProbe order, Hook hook) const;
  // Any probe other than exec, of a workload or of a check with this user.
  [[nodiscard]] Result<Permitted<health::ProbeOrder>> probe(health::ProbeOrder order,
                                                            const WorkloadSpec& workload) const;
  [[nodiscard]] Result<Permitted<health::ProbeOrder>> probe(health::ProbeOrder order,
                                                            const std::string& user) const;
  [[nodiscard]] Result<Permitted<health::UnitRestart>> restart(health::UnitRestart order) const;

 private:
  template <class Order>
  [[nodiscard]] Result<Permitted<Order>> pass(const NodeAction& action, Order order) const {
    return permit_for(action, rights_).map([&](Permit permit) {
      return Permitted<Order>(std::move(order), std::move(permit));
    });
  }

  ProgramRights rights_;
};

}  // namespace muster::agent
