#include "api/access.h"

#include <nlohmann/json.hpp>

#include "alerting/matchers.h"
#include "api/json.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

using nlohmann::json;

std::int64_t milliseconds(WallTime at) { return at.time_since_epoch().count(); }

json token_json(const TokenRecord& token) {
  const bool join = token.kind == TokenKind::Join;
  const bool ping = token.kind == TokenKind::Ping;
  return {{"id", token.id},
          {"kind", join ? "join" : "api"},
          {"role", join ? json() : json(ping ? kPingRole : to_text(token.role))},
          {"check", ping ? json(token.check) : json()},
          {"join", join ? json(to_text(token.node_role)) : json()},
          {"uses_left", join ? json(token.uses_left) : json()},
          {"description", token.description},
          {"created", time_json(token.created)},
          {"created_by", token.created_by},
          {"expires", time_json(token.expires)}};
}

json lease_json(const std::string& name, const LeaseRecord& lease) {
  return {{"name", name},
          {"holder", lease.holder},
          {"token", lease.token},
          {"ttl_ms", lease.ttl_ms},
          {"granted", rfc3339(lease.granted_at)},
          {"renewed_index", lease.renewed}};
}

json changed_json(const Outcome& outcome) {
  return {{"index", outcome.index}, {"result", outcome.text}, {"changed", outcome.changed}};
}

}  // namespace

std::string_view token_description(const ClusterState& state, const std::string& id) {
  const auto token = state.tokens.find(id);
  return token == state.tokens.end() ? std::string_view() : token->second.description;
}

json silence_json(const std::string& id, const SilenceRecord& silence, WallTime now) {
  json matchers = json::array();
  for (const Matcher& matcher : silence.matchers) {
    const alerting::WrittenMatcher written = alerting::write_matcher(matcher);
    matchers.push_back({{"label", written.label}, {"op", written.op}, {"value", written.value}});
  }
  const char* state = "active";
  if (now < silence.starts) state = "pending";
  if (now >= silence.ends) state = "over";
  return {{"id", id},
          {"state", state},
          {"matchers", std::move(matchers)},
          {"starts", rfc3339(silence.starts)},
          {"starts_ms", milliseconds(silence.starts)},
          {"ends", rfc3339(silence.ends)},
          {"ends_ms", milliseconds(silence.ends)},
          {"created_by", silence.created_by},
          {"downtime", silence.is_downtime},
          {"during", silence.during},
          {"comment", silence.comment}};
}

ApiResponse self_response(const Actor& actor, bool secured) {
  return ok_json({{"name", actor.name},
                  {"role", actor.role},
                  {"address", actor.address},
                  {"authenticated", secured}});
}

ApiResponse token_list(const ViewRead& read) {
  const MasterView& master = read.master();
  json list = json::array();
  for (const auto& [id, token] : master.state->tokens) list.push_back(token_json(token));
  return listing("tokens", std::move(list), master);
}

ApiResponse user_certificate_list(const ViewRead& read) {
  const MasterView& master = read.master();
  json list = json::array();
  for (const auto& [serial, one] : master.state->user_certificates) {
    if (one.expires <= read.view.now || !master.state->authorities.contains(one.authority))
      continue;
    list.push_back({{"serial", serial},
                    {"name", one.name},
                    {"role", to_text(one.role)},
                    {"issued", time_json(one.issued)},
                    {"issued_by", one.issued_by},
                    {"expires", time_json(one.expires)}});
  }
  return listing("certificates", std::move(list), master);
}

ApiResponse silence_list(const ViewRead& read) {
  const MasterView& master = read.master();
  json list = json::array();
  for (const auto& [id, silence] : master.state->silences) {
    list.push_back(silence_json(id, silence, read.view.now));
    list.back()["created_by_description"] = token_description(*master.state, silence.created_by);
  }
  return listing("silences", std::move(list), master);
}

ApiResponse lease_list(const ViewRead& read) {
  const MasterView& master = read.master();
  json list = json::array();
  for (const auto& [name, lease] : master.state->leases) list.push_back(lease_json(name, lease));
  return listing("leases", std::move(list), master);
}

ApiResponse one_lease(const ViewRead& read) {
  const ClusterState& state = read.state();
  const std::string& name = read.name;
  const auto lease = state.leases.find(name);
  if (lease == state.leases.end()) {
    return indexed(problem(Error{Code::NotFound, "no holder has the lease " + in_quotes(name)}),
                   state);
  }
  json body = lease_json(name, lease->second);
  body["index"] = state.index;
  return indexed(ok_json(body), state);
}

ApiResponse gossip_key_list(const ViewRead& read) {
  const MasterView& master = read.master();
  json list = json::array();
  for (const GossipKey& key : master.state->gossip_keys.keys) {
    list.push_back({{"id", key.id}, {"seals", key.id == master.state->gossip_keys.primary}});
  }
  return listing("keys", std::move(list), master);
}

ApiResponse rotation_list(const ViewRead& read) {
  const MasterView& master = read.master();
  json list = json::array();
  for (const RotationView& one : master.rotations) {
    list.push_back(
        {{"what", one.what}, {"phase", one.phase}, {"waits_for", one.waits_for}, {"why", one.why}});
  }
  return listing("rotations", std::move(list), master);
}

ApiResponse authority_bundle(const ViewRead& read) {
  std::string bundle;
  for (const auto& [id, authority] : read.state().authorities) bundle += authority.certificate;
  if (bundle.empty()) {
    return problem(404, "not found", "this cluster has no certificate authority",
                   "make a secured cluster with \"muster init\"");
  }
  return indexed({200, "application/x-pem-file", std::move(bundle)}, read.state());
}

ApiResponse changed_response(const Outcome& outcome) { return ok_json(changed_json(outcome)); }

ApiResponse made_response(const std::string& id, const Outcome& outcome) {
  json body = changed_json(outcome);
  body["id"] = id;
  return ok_json(body);
}

ApiResponse lease_response(const CommandBody& asked, const Outcome& outcome) {
  json body = changed_json(outcome);
  if (const auto* grant = get_if<GrantLease>(&asked)) {
    body["name"] = grant->name;
    body["holder"] = grant->holder;
  } else if (const auto* renewal = get_if<RenewLease>(&asked)) {
    body["name"] = renewal->name;
    body["holder"] = renewal->holder;
  }
  body["token"] = outcome.token;
  return ok_json(body);
}

ApiResponse token_made_response(const TokenRecord& token, const std::string& secret,
                                const Outcome& outcome) {
  json body = token_json(token);
  for (const char* later : {"created", "created_by"}) body.erase(later);
  body["index"] = outcome.index;
  body["token"] = secret;
  body["changed"] = true;
  return ok_json(body);
}

}  // namespace muster::agent
