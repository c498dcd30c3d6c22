#include "agent/core/master/command_admission.h"

#include <algorithm>

#include "agent/core/master/alerting_secrets.h"
#include "failover/state/commands.h"
#include "failover/state/limits.h"

namespace muster::agent {
namespace {

Status check_token_deletion(const ClusterState& state, const Command& command) {
  const auto* deletion = get_if<DeleteToken>(&command.body);
  if (deletion == nullptr) return {};
  const auto is_admins_at = [](const TokenRecord& token, WallTime at) {
    return token.kind == TokenKind::Api && token.role == Role::Admin && !expired(token, at);
  };
  const auto token = state.tokens.find(deletion->id);
  if (token == state.tokens.end() || !is_admins_at(token->second, command.at)) return {};
  // A token that is about to expire cannot replace one that lasts longer.
  const WallTime soon = command.at + std::chrono::minutes(30);
  const WallTime needed_at = expired(token->second, soon) ? command.at : soon;
  if (std::any_of(state.tokens.begin(), state.tokens.end(), [&](const auto& other) {
        return other.first != deletion->id && is_admins_at(other.second, needed_at);
      }))
    return {};
  return fail(Code::Conflict, "token " + deletion->id +
                                  " is the last admin token that lasts: first make another with "
                                  "`muster token create --role "
                                  "admin`; nothing was changed");
}

bool has_older_node(const ClusterState& state) {
  return std::any_of(state.nodes.begin(), state.nodes.end(), [](const auto& node) {
    return node.second.state == NodeState::Alive && node.second.info.state_version < kRelease0_10;
  });
}

}  // namespace

Status admit_command(const ClusterState& state, const Command& command, std::uint32_t version,
                     std::size_t pending) {
  if (Status ok = check_token_deletion(state, command); !ok) return ok;
  if (kind_of(command.body).leaves_plan) return {};
  // With this dry run, a bug in apply() aborts this master once, and not every master at each
  // replay of its log. A refusal is ignored here, because the pending commands are applied first.
  ClusterState scratch = state;
  static_cast<void>(failover::apply(scratch, scratch.index + 1, command));
  if (Status ok = check_alerting_secrets(state, scratch, command); !ok) return ok;
  // The limits of older masters also apply while an older agent runs, because that agent cannot
  // read a much longer service list.
  Status fits = failover::check_limits_of_older_masters(state, command.body, pending);
  if (fits || std::max(version, state.version) < kRelease0_10 || has_older_node(state)) return fits;
  return {};
}

}  // namespace muster::agent
