#include "agent/runtime/workloads/gate.h"

namespace muster::agent {
namespace {

constexpr const char* kUnprivilegedUser = "nobody";

// The node's user for a workload's programs; empty means root. A container's user does not exist on
// the node, and root in a container is root on the node. A dynamic user exists only in its unit.
std::string node_user_of(const WorkloadSpec& spec) {
  if (spec.driver == "podman") return "";
  return spec.dynamic_user ? kUnprivilegedUser : spec.user;
}

}  // namespace

NodeAction start_action_of(const WorkloadSpec& spec) {
  NodeAction action{NodeAction::Kind::Run, node_user_of(spec), spec.unit};
  if (spec.driver == kNoDriver) action.user = kUnprivilegedUser;  // it starts no program
  // A unit counts as root: systemd resolves the user itself, so the agent could not refuse an alias
  // of root.
  if (spec.driver == "systemd" && !spec.dynamic_user) action.user.clear();
  return action;
}

Status Gate::allows(const NodeAction& action) const {
  return permit_for(action, rights_).map([](const Permit& /*permit*/) {});
}

Result<Permitted<StartProcess>> Gate::instance(StartProcess order) const {
  const NodeAction action = start_action_of(order.spec);
  return pass(action, std::move(order));
}

Result<Permitted<RunProbe>> Gate::program(RunProbe order) const {
  const NodeAction action{NodeAction::Kind::Run, node_user_of(order.spec)};
  return pass(action, std::move(order));
}

Result<Permitted<RunProbe>> Gate::hook(RunProbe order, Hook hook) const {
  if (hook == Hook::PostStart || hook == Hook::Promote || hook == Hook::Acquire)
    return program(std::move(order));
  const NodeAction action{NodeAction::Kind::Finish, node_user_of(order.spec)};
  return pass(action, std::move(order));
}

Result<Permitted<health::ProbeOrder>> Gate::probe(health::ProbeOrder order,
                                                  const WorkloadSpec& workload) const {
  // Only root can reliably open the socket of a dynamic user.
  const bool needs_root = workload.dynamic_user && rights_.as_root;
  return probe(std::move(order), needs_root ? "" : node_user_of(workload));
}

Result<Permitted<health::ProbeOrder>> Gate::probe(health::ProbeOrder order,
                                                  const std::string& user) const {
  const NodeAction action = action_of(order.probe, user);
  return pass(action, std::move(order));
}

Result<Permitted<health::UnitRestart>> Gate::restart(health::UnitRestart order) const {
  const NodeAction action{NodeAction::Kind::RestartUnit, "", order.unit};
  return pass(action, std::move(order));
}

}  // namespace muster::agent
