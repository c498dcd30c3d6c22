#include "api/write_handlers.h"

#include <memory>
#include <utility>

#include "api/access.h"
#include "api/api.h"
#include "api/kv.h"
#include "api/redaction.h"
#include "api/writes.h"
#include "base/problem.h"
#include "base/serving/check_message.h"
#include "identity/token.h"

namespace muster::agent {
namespace {

// Derives the ID of a new object from the request ID, so that a retry gets the same ID.
std::string id_for_request(const std::string& request_id) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string id;
  for (std::uint64_t bits = fnv1a64(request_id); id.size() < 16; bits >>= 4) id += kHex[bits & 15];
  return id;
}

// Applies the preconditions in If-Match and If-None-Match. A null `value` deletes the key.
ApiResponse change_key(Request& request, std::shared_ptr<const std::string> value) {
  if (Status valid = check_key(request.name); !valid) return problem(valid.error());
  const auto expected = expected_index(request.header("If-Match"), request.header("If-None-Match"));
  if (!expected) return problem(expected.error());
  const bool put = value != nullptr;
  const auto outcome = put ? request.propose(PutKey{request.name, std::move(value), *expected})
                           : request.propose(DeleteKey{request.name, *expected});
  if (outcome) return key_changed_response(*outcome, put);
  if (outcome.error().code != Code::Conflict || !*expected) return problem(outcome.error());
  // Return the current ETag, so that the client can decide without another request.
  const ApiResponse present =
      request.read({"/v1/kv/" + percent_encoded(request.name), "", request.caller});
  ApiResponse refused = problem(412, "precondition failed", outcome.error().text);
  if (present.status == 200) refused.with("ETag", std::string(present.header("ETag")));
  return refused;
}

// Keeps the end of a long body, because the end of a log is the most informative part.
Result<PingCheck> ping_in(const Request& request) {
  PingCheck ping{request.name};
  if (!request.query.has("event")) return ping;
  const std::string event = request.query.text("event");
  if (event != "start" && event != "failure" && event != "success")
    return fail(Code::InvalidArgument, "event: expected start, failure or success");
  ping.event = event == "start"     ? JobEvent::Started
               : event == "failure" ? JobEvent::Failed
                                    : JobEvent::Succeeded;
  std::string text = request.body.substr(0, request.body.find_last_not_of(" \r\n") + 1);
  text.erase(0, text.size() - std::min(text.size(), kCheckMessageBytesMax));
  // The cut may have split a character.
  text.erase(text.begin(), std::ranges::find_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
  std::ranges::replace_if(
      text, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  ping.message = check_message(text);
  return ping;
}

}  // namespace

ApiResponse propose_only(Request& request, CommandBody command) {
  const auto outcome = request.propose(std::move(command));
  return outcome ? changed_response(*outcome) : problem(outcome.error());
}

ApiResponse name_not_found(const char* what, const std::string& name) {
  return problem(
      Error{Code::NotFound, "no " + std::string(what) + " is called " + in_quotes(name)});
}

ApiResponse propose_about(const char* what, Request& request, CommandBody command) {
  if (!valid_name(request.name)) return name_not_found(what, request.name);
  return propose_only(request, std::move(command));
}

// --- workloads and nodes ---
ApiResponse delete_check(Request& request) {
  if (request.name.size() > kCheckNameBytesMax) return name_not_found("check", request.name);
  return propose_only(request, DeleteCheck{request.name});
}

ApiResponse ping_check(Request& request) {
  if (request.name.find(':') != std::string::npos) {
    return problem(Error{Code::Conflict,
                         "only a check of `kind: Check` can be pinged: a registered "
                         "TTL check is updated through Consul's API of its agent"});
  }
  if (!valid_name(request.name)) return name_not_found("check", request.name);
  const Result<PingCheck> ping = ping_in(request);
  if (!ping) return problem(ping.error());
  const auto outcome = request.propose(*ping);
  if (outcome) return changed_response(*outcome);
  const Code code = outcome.error().code;
  const bool is_kept =
      (code == Code::Unavailable || code == Code::Timeout || code == Code::Unknown) &&
      request.agent.keep_ping &&
      request.agent.keep_ping({*ping, request.id + "/kept", request.caller}, request.now);
  if (!is_kept) return problem(outcome.error());
  Outcome kept{"no coordinator answers: this agent keeps the ping of " + request.name +
               " until one does"};
  kept.changed = false;
  return changed_response(kept);
}

ApiResponse deregister_service(Request& request) {
  const std::shared_ptr<const View> view = request.agent.view();
  const Service* service = view->services.find(listed_name(request.name));
  if (service == nullptr) return name_not_found("service", request.name);
  const std::string node = request.query.text("node");
  const std::string id = request.query.text("id");
  std::vector<std::string> results;
  for (const auto& [key, endpoint] : service->endpoints) {
    const Registration* one = endpoint.registered ? &endpoint.registered->service : nullptr;
    if (one == nullptr || (!node.empty() && one->node != node) || (!id.empty() && one->id != id))
      continue;
    auto outcome = request.propose(DeregisterService{one->node, one->id},
                                   request.id + "/" + std::to_string(key));
    if (!outcome && outcome.error().code != Code::NotFound) return problem(outcome.error());
    if (outcome) results.push_back(std::move(outcome->text));
  }
  if (!results.empty()) return {200, std::string(kJsonType), results_json(results, true)};
  return problem(Error{Code::NotFound, "service " + in_quotes(request.name) +
                                           " has no such registered instance: `muster delete` "
                                           "removes the instances of a workload"});
}

ApiResponse stop_workload(Request& request) {
  if (!valid_name(request.name)) return name_not_found("workload", request.name);
  const bool keep = request.query.has("keep");
  const auto outcome = request.propose(StopWorkload{request.name, keep});
  if (!outcome) return problem(outcome.error());
  // The outcome's own text is part of the replicated state, and so cannot be reworded.
  const std::string deleted =
      "workload " + request.name +
      " is deleted, with its revisions; to stop replicas and keep their workload, "
      "use `muster scale NAME 0`";
  return {200, std::string(kJsonType),
          results_json({keep ? outcome->text : deleted}, outcome->changed)};
}

ApiResponse restart_workload(Request& request) {
  if (!valid_name(request.name)) return name_not_found("workload", request.name);
  return propose_only(request, RestartWorkload{request.name});
}

ApiResponse forget_node(Request& request) {
  if (!valid_name(request.name)) return name_not_found("node", request.name);
  return propose_only(request, ForgetNode{request.name});
}

ApiResponse revoke_node(Request& request) {
  return propose_only(request, RevokeNode{request.name});
}

// --- maintenance and brakes ---
ApiResponse drain_node(Request& request) {
  const auto deadline = parse_drain(request.body);
  if (!deadline) return problem(deadline.error());
  return propose_about("node", request,
                       MaintainNode{request.name, Maintenance::Draining, *deadline});
}

ApiResponse cordon_node(Request& request) {
  return propose_about("node", request, MaintainNode{request.name, Maintenance::Cordoned});
}

ApiResponse uncordon_node(Request& request) {
  return propose_about("node", request, MaintainNode{request.name, Maintenance::None});
}

ApiResponse acknowledge_node(Request& request) {
  return propose_about("node", request, Acknowledge{"", request.name});
}

ApiResponse unmanage_workload(Request& request) {
  return propose_about("workload", request, ManageWorkload{request.name, false});
}

ApiResponse manage_workload(Request& request) {
  return propose_about("workload", request, ManageWorkload{request.name, true});
}

ApiResponse acknowledge_workload(Request& request) {
  return propose_about("workload", request, Acknowledge{request.name, ""});
}

ApiResponse switch_over(Request& request) {
  auto node = parse_switch(request.body);
  if (!node) return problem(node.error());
  request.subject = "node " + *node;
  return propose_about("workload", request, SwitchOver{request.name, std::move(*node)});
}

ApiResponse release_brake(Request& request) {
  auto comment = parse_release(request.body);
  if (!comment) return problem(comment.error());
  return propose_only(request, ReleaseBrake{std::move(*comment)});
}

// --- keys and leases ---
ApiResponse put_key(Request& request) {
  return change_key(request, std::make_shared<const std::string>(std::move(request.body)));
}

ApiResponse delete_key(Request& request) { return change_key(request, nullptr); }

ApiResponse delete_keys(Request& request) {
  if (request.query.text("prefix").empty() && !request.query.has("all")) {
    return problem(400, "wrong request",
                   "the prefix is missing or empty, which would delete every key: name a prefix, "
                   "or confirm that with --all (?all)");
  }
  return propose_only(request, DeletePrefix{request.query.text("prefix")});
}

ApiResponse take_lease(Request& request) {
  const auto command = parse_lease(request.name, request.body);
  if (!command) return problem(command.error());
  const auto outcome = request.propose(*command);
  return outcome ? lease_response(*command, *outcome) : problem(outcome.error());
}

ApiResponse release_lease(Request& request) {
  auto command =
      release_of(request.name, request.query.text("holder"), request.query.text("token"));
  if (!command) return problem(command.error());
  return propose_only(request, std::move(*command));
}

// --- tokens, certificates, silences ---
ApiResponse make_token(Request& request) {
  auto token = parse_token_request(request.body, request.now);
  if (!token) return problem(token.error());
  if (!request.agent.new_secret) {
    return problem(409, "conflict", "this cluster has no identity: every client is an admin",
                   "make a secured cluster with \"muster init\"");
  }
  auto created = request.agent.new_secret(*token);
  if (!created) return problem(created.error());
  token->id = created->id;
  token->sha256 = created->sha256;
  request.subject = "token " + token->id;
  const auto outcome = request.propose(PutToken{*token});
  if (!outcome) return problem(outcome.error());
  // If this agent retried the command after losing the coordinator, it still has the secret.
  const bool is_same_token = outcome->text.find(token->id) != std::string::npos;
  if (outcome->repeated && !is_same_token) {
    return problem(409, "conflict",
                   "this request has already created a token, and a secret is shown once",
                   "delete that token and make another");
  }
  return token_made_response(*token, created->secret, *outcome);
}

// Accepts the token's ID, or the full token as it was shown at creation.
ApiResponse delete_token(Request& request) {
  const auto whole = identity::parse_token(request.name);
  std::string id = request.name;
  if (whole) id = std::visit([](const auto& token) { return token.id; }, *whole);
  if (!whole && without_secrets(id) != id) return problem(whole.error());
  request.subject = "token " + id;
  return propose_only(request, DeleteToken{std::move(id)});
}

ApiResponse revoke_certificate(Request& request) {
  return propose_only(request, RevokeUserCertificates{"", request.name});
}

ApiResponse revoke_user(Request& request) {
  return propose_only(request, RevokeUserCertificates{request.name, ""});
}

Result<PutSilence> silence_in(const Request& request, std::string_view body) {
  return parse_silence(body, id_for_request(request.id), request.now, request.whole_match());
}

Result<std::pair<std::string, Outcome>> propose_silence(Request& request, Result<PutSilence> put,
                                                        const std::string& by) {
  if (!put) return tl::unexpected(put.error());
  const bool is_authenticated = request.agent.authenticate != nullptr;
  put->silence.created_by = is_authenticated || by.empty() ? request.caller.actor.name : by;
  const std::string id = put->id;
  request.subject = "silence " + id;
  return request.propose(std::move(*put)).map([&](const Outcome& outcome) {
    return std::pair(id, outcome);
  });
}

ApiResponse make_silence(Request& request) {
  const auto created = propose_silence(request, silence_in(request, request.body), "");
  return created ? made_response(created->first, created->second) : problem(created.error());
}

ApiResponse delete_silence(Request& request) {
  return propose_only(request, DeleteSilence{request.name});
}

// --- alerts ---
ApiResponse put_alerting_config(Request& request) {
  if (request.body.empty())
    return problem(
        Error{Code::InvalidArgument, "body: expected an alerting configuration in YAML"});
  return propose_only(request, PutAlertingConfig{std::move(request.body)});
}

ApiResponse delete_alerting_config(Request& request) {
  return propose_only(request, PutAlertingConfig{});
}

ApiResponse acknowledge_alert(Request& request) {
  auto command = parse_acknowledgement(request.name, request.body);
  if (!command) return problem(command.error());
  return propose_only(request, std::move(*command));
}

}  // namespace muster::agent
