#include "agent/core/command_admission.h"

#include <algorithm>

#include "failover/state/commands.h"
#include "failover/state/limits.h"

namespace muster::agent {
namespace {

// The secret may be a receiver's URL, to which the masters send other credentials.
Status check_secret_change(const ClusterState& state, const Command& command) {
  const auto* put = std::get_if<PutSecret>(&command.body);
  if (put == nullptr || command.by.role == to_text(Role::Admin)) return {};
  const auto alerts = state.sets.find(kAlertsSet);
  if (alerts == state.sets.end()) return {};
  const std::vector<std::string>& used = alerts->second.versions.back().secrets;
  if (std::find(used.begin(), used.end(), put->name) == used.end()) return {};
  return fail(
      Code::PermissionDenied,
      "secret " + put->name + " is used by the alerting configuration: only admins change it");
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
  if (std::max(version, state.version) >= kLimitsSince) return {};
  return failover::check_limits_of_older_masters(state, command.body, pending);
}

}  // namespace muster::agent
