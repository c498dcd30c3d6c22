#include "api/command_kinds.h"

#include <algorithm>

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

std::uint32_t version_of(const CommandBody& body) {
  if (is_dry_run(body)) return kRelease0_12;
  const auto is_regex = [](const Matcher& matcher) {
    return matcher.kind == MatchKind::Regex || matcher.kind == MatchKind::NotRegex;
  };
  const auto* put = get_if<PutSilence>(&body);
  const bool regex = put != nullptr && std::any_of(put->silence.matchers.begin(),
                                                   put->silence.matchers.end(), is_regex);
  const auto* ping = get_if<PingCheck>(&body);
  if ((put != nullptr && (put->silence.is_downtime || !put->silence.during.empty())) ||
      (ping != nullptr && (ping->event != JobEvent::Succeeded || !ping->message.empty())))
    return kRelease0_11;
  if (const auto* check = get_if<PutCheck>(&body)) return read_since(check->spec);
  const auto* token = get_if<PutToken>(&body);
  const auto* stop = get_if<StopWorkload>(&body);
  const auto* join = get_if<UseJoinToken>(&body);
  const auto* first = get_if<RecordCertificate>(&body);
  const auto* set = get_if<PutConfig>(&body);
  const auto* secret = get_if<PutSecret>(&body);
  if ((token != nullptr && token->token.kind == TokenKind::Ping) ||
      (stop != nullptr && stop->keep) || (join != nullptr && !join->dns_names.empty()) ||
      (first != nullptr && !first->dns_names.empty()) ||
      (set != nullptr && !are_small(set->files)) || (secret != nullptr && !secret->more.empty()))
    return kRelease0_10;
  const auto* workload = get_if<PutWorkload>(&body);
  const std::uint32_t spec = workload != nullptr ? read_since(workload->spec) : 1;
  if (workload != nullptr && (workload->retry || !workload->comment.empty()))
    return std::max(kRelease0_9, spec);
  return std::max(regex ? kRelease0_9 : kind_of(body).since, spec);
}

}  // namespace muster::agent
