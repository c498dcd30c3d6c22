#include "agent/runtime/workloads/gate.h"

namespace muster::agent {
namespace {

constexpr const char* kUnprivilegedUser = "nobody";

// A container's user is no user of the node, and root in a container is the node's root. A dynamic
// user is known to its unit alone.
std::string user_beside(const WorkloadSpec& spec) {
  if (spec.driver == "podman") return "";
  return spec.dynamic_user ? kUnprivilegedUser : spec.user;
}

}  // namespace

NodeAction start_action_of(const WorkloadSpec& spec) {
  NodeAction action{NodeAction::Kind::Run, user_beside(spec), spec.unit};
  if (spec.driver == kNoDriver) action.user = kUnprivilegedUser;  // it starts no program
  // systemd looks the user up itself, so nobody could refuse another name of root.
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
  const NodeAction action{NodeAction::Kind::Run, user_beside(order.spec)};
  return pass(action, std::move(order));
}

Result<Permitted<RunProbe>> Gate::hook(RunProbe order, Hook hook) const {
  if (hook == Hook::PostStart || hook == Hook::Promote || hook == Hook::Acquire)
    return program(std::move(order));
  const NodeAction action{NodeAction::Kind::Finish, user_beside(order.spec)};
  return pass(action, std::move(order));
}

Result<Permitted<health::ProbeOrder>> Gate::probe(health::ProbeOrder order,
                                                  const WorkloadSpec& workload) const {
  // Of all users, only root can be relied on to open the socket of a dynamic user.
  const bool needs_root = workload.dynamic_user && rights_.as_root;
  return probe(std::move(order), needs_root ? "" : user_beside(workload));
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
