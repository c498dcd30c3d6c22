#include "api/command_kinds.h"

namespace muster::agent {

bool is_dry_run(const CommandBody& body) {
  const auto* manifest = get_if<ApplyManifest>(&body);
  return manifest != nullptr && manifest->dry_run;
}

std::optional<Role> required_role(const CommandBody& body) {
  if (is_dry_run(body)) return Role::Viewer;
  const auto* put = get_if<PutConfig>(&body);
  const auto* erase = get_if<DeleteConfig>(&body);
  const bool own = (put != nullptr && is_builtin_set(put->name)) ||
                   (erase != nullptr && is_builtin_set(erase->name));
  return own ? Role::Admin : kind_of(body).role;
}

void attribute(Command& command, const Actor& actor) {
  command.by = actor;
  if (auto* token = get_if<PutToken>(&command.body)) token->token.created_by = actor.name;
  if (auto* silence = get_if<PutSilence>(&command.body)) {
    silence->silence.created_by = actor.name;
  }
}

}  // namespace muster::agent
