// The write handlers of api/config_sets.h.
#include <utility>

#include "api/access.h"
#include "api/api.h"
#include "api/command_kinds.h"
#include "api/config_sets.h"
#include "api/write_handlers.h"
#include "api/writes.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

ApiResponse invalid_name_response(const char* of, const std::string& name) {
  return problem(
      Error{Code::InvalidArgument,
            in_quotes(name) + " is not a valid name for a " + of +
                ": write 1 to 63 of a-z, 0-9, - and ., with a letter or digit at both ends"});
}

// The error for a precondition header on a route that would ignore it.
ApiResponse unsupported_precondition() {
  return problem(Error{Code::InvalidArgument, "only a new version of a config set takes If-Match"});
}

ApiResponse change_config_set(Request& request, Result<CommandBody> command) {
  if (!valid_name(request.name)) return invalid_name_response("set", request.name);
  if (is_builtin_set(request.name) && request.caller.role != Role::Admin) {
    return problem(
        Error{Code::PermissionDenied, "only admins can change the config set " + request.name});
  }
  if (!command) return problem(command.error());
  request.subject = "set " + request.name;
  auto* put = get_if<PutConfig>(&*command);
  const auto expected = expected_index(request.header("If-Match"), request.header("If-None-Match"));
  if (!expected) return problem(expected.error());
  if (put == nullptr && *expected) return unsupported_precondition();
  if (put != nullptr) put->expected = *expected;
  const auto outcome = request.propose(std::move(*command));
  if (outcome) return changed_response(*outcome);
  return outcome.error().precondition_failed
             ? problem(412, "precondition failed", outcome.error().text)
             : problem(outcome.error());
}

ApiResponse propose_secrets(Request& request, PutSecret put) {
  if (!request.header("If-Match").empty()) return unsupported_precondition();
  request.subject = "secret " + put.name;
  for (const SecretValue& one : put.more) request.subject += ", " + one.name;
  // Reject the secret before it is forwarded over an unencrypted network connection.
  if (!request.agent.authenticate && !is_loopback(request.agent.view()->self.rpc.host)) {
    return problem(plain_cluster_secret_error());
  }
  return propose_only(request, std::move(put));
}

}  // namespace

ApiResponse put_config_set(Request& request) {
  Result<CommandBody> command = parse_set(request.name, request.body);
  if (auto* put = command ? get_if<PutConfig>(&*command) : nullptr)
    put->keeps_files = !request.query.has("prune");
  return change_config_set(request, std::move(command));
}
ApiResponse revert_config_set(Request& request) {
  return change_config_set(request, parse_revert(request.name, request.body));
}
ApiResponse delete_config_set(Request& request) {
  return change_config_set(request, CommandBody(DeleteConfig{request.name}));
}

ApiResponse pause_agents(Request& request) {
  return propose_only(request, SteerConfig{ConfigRolloutOrder::Pause});
}
ApiResponse resume_agents(Request& request) {
  return propose_only(request, SteerConfig{ConfigRolloutOrder::Resume});
}
ApiResponse promote_agents(Request& request) {
  return propose_only(request, SteerConfig{ConfigRolloutOrder::Promote});
}

ApiResponse put_secret(Request& request) {
  if (!valid_name(request.name)) return invalid_name_response("secret", request.name);
  return propose_secrets(
      request, {request.name, {"", std::make_shared<const std::string>(std::move(request.body))}});
}

ApiResponse put_secrets(Request& request) {
  Result<PutSecret> put = parse_secrets(request.body);
  return put ? propose_secrets(request, std::move(*put)) : problem(put.error());
}

ApiResponse delete_secret(Request& request) {
  if (!valid_name(request.name)) return invalid_name_response("secret", request.name);
  if (!request.header("If-Match").empty()) return unsupported_precondition();
  request.subject = "secret " + request.name;
  return propose_only(request, DeleteSecret{request.name});
}

}  // namespace muster::agent
