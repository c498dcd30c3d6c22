#include "agent/core/master/command_admission.h"

#include <algorithm>

#include "failover/state/commands.h"
#include "failover/state/limits.h"

namespace muster::agent {
namespace {

// The secret may be a receiver's URL, to which the masters send other credentials.
Status check_secret_change(const ClusterState& state, const Command& command) {
  const auto* put = get_if<PutSecret>(&command.body);
  if (put == nullptr || command.by.role == to_text(Role::Admin)) return {};
  const auto alerts = state.sets.find(kAlertsSet);
  if (alerts == state.sets.end()) return {};
  for (const SecretValue& secret : put->all()) {
    const auto uses_it = [&](const SetVersion& version) {  // any kept version can be reverted to
      return std::ranges::count(version.secrets, secret.name) != 0;
    };
    if (std::ranges::none_of(alerts->second.versions, uses_it)) continue;
    return fail(
        Code::PermissionDenied,
        "secret " + secret.name + " is used by the alerting configuration: only admins change it");
  }
  return {};
}

bool has_older_node(const ClusterState& state) {
  return std::any_of(state.nodes.begin(), state.nodes.end(), [](const auto& node) {
    return node.second.state == NodeState::Alive && node.second.info.state_version < kLimitsSince;
  });
}

}  // namespace

Status admit_command(const ClusterState& state, const Command& command, std::uint32_t version,
                     std::size_t pending) {
  if (kind_of(command.body).leaves_plan) return {};
  if (Status ok = check_secret_change(state, command); !ok) return ok;
  // A bug in apply() then aborts this master once, and not every master at each replay of its log.
  // A refusal means nothing here: the pending commands come first.
  ClusterState scratch = state;
  static_cast<void>(failover::apply(scratch, scratch.index + 1, command));
  // An older agent cannot read a service list that is much longer than that, either.
  Status fits = failover::check_limits_of_older_masters(state, command.body, pending);
  if (fits || std::max(version, state.version) < kLimitsSince || has_older_node(state)) return fits;
  return {};
}

}  // namespace muster::agent
