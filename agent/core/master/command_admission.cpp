#include "agent/core/master/command_admission.h"

#include <algorithm>

#include "agent/core/master/alerting_secrets.h"
#include "failover/state/commands.h"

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

}  // namespace

Status admit_command(const ClusterState& state, const Command& command) {
  if (Status ok = check_token_deletion(state, command); !ok) return ok;
  if (kind_of(command.body).leaves_plan) return {};
  // With this dry run, a bug in apply() aborts this master once, and not every master at each
  // replay of its log. A refusal is ignored here, because the pending commands are applied first.
  ClusterState scratch = state;
  static_cast<void>(failover::apply(scratch, scratch.index + 1, command));
  return check_alerting_secrets(state, scratch, command);
}

}  // namespace muster::agent
