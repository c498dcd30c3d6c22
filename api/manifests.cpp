#include "api/manifests.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/api.h"
#include "api/dry_run.h"
#include "api/json.h"
#include "api/writes.h"
#include "base/problem.h"
#include "workloads/spec/consul_definition.h"
#include "workloads/spec/workload_check.h"

namespace muster::agent {
namespace {

std::string audit_subject_of(const ApplyManifest& manifest) {
  std::string text;
  const auto add = [&](const std::string& one) { text += (text.empty() ? "" : ", ") + one; };
  for (const PutWorkload& put : manifest.workloads)
    add((text.empty() ? "workload " : "") + put.spec.name);
  for (const RegisterService& put : manifest.services) add("service " + in_quotes(put.service.id));
  for (const PutCheck& put : manifest.checks) add("check " + put.spec.name);
  return text;
}

ApiResponse results_response(const std::vector<std::string>& results, bool changed) {
  return {200, std::string(kJsonType), results_json(results, changed)};
}

// For a repeated request, the masters remember only the start of the result.
ApiResponse manifest_response(const Outcome& outcome, std::size_t documents) {
  std::vector<std::string> results;
  std::string_view rest = outcome.text;
  for (std::size_t end = 0; (end = rest.find('\n')) != std::string_view::npos;) {
    results.emplace_back(rest.substr(0, end));
    rest.remove_prefix(end + 1);
  }
  if (!rest.empty() || results.size() < documents)
    results.emplace_back("all the rest is applied too");
  return results_response(results, outcome.changed);
}

// Pre: the manifest has exactly one document.
CommandBody only_command_of(const ApplyManifest& manifest) {
  if (!manifest.workloads.empty()) return manifest.workloads.front();
  if (!manifest.services.empty()) return manifest.services.front();
  return manifest.checks.front();
}

ApiResponse propose_document(Request& request, const ApplyManifest& manifest) {
  auto outcome = request.propose(only_command_of(manifest));
  if (outcome) return results_response({std::move(outcome->text)}, outcome->changed);
  const Error& error = outcome.error();
  const bool is_config_error = error.code == Code::InvalidArgument || error.code == Code::Conflict;
  return problem(is_config_error ? manifest.located(0, error) : error);
}

ApiResponse propose_manifest(Request& request, const ApplyManifest& manifest) {
  request.subject = audit_subject_of(manifest);
  if (manifest.size() == 0 && !manifest.prune) return results_response({}, false);
  if (manifest.size() == 1 && !manifest.prune) return propose_document(request, manifest);
  const auto outcome = request.propose(manifest);
  return outcome ? manifest_response(*outcome, manifest.size()) : problem(outcome.error());
}

// Consul definitions are registered at the agent that received the request.
Result<ApplyManifest> read_definitions(const Request& request) {
  if (request.query.has("prune"))
    return fail(Code::InvalidArgument, "prune: Consul's definitions have no labels");
  auto file = workloads::read_consul_file(request.body, "body", request.agent.view()->self.name);
  if (!file) return tl::unexpected(file.error());
  ApplyManifest manifest{.services = std::move(file->services)};
  for (CheckSpec& one : file->checks) manifest.checks.push_back({std::move(one)});
  return manifest;
}

Result<ApplyManifest> read_manifest(Request& request) {
  if (workloads::is_consul_file(request.body)) return read_definitions(request);
  auto manifest = request.workloads();
  if (!manifest) return manifest;
  request.subject = audit_subject_of(*manifest);
  const std::string comment = request.query.text("comment");
  if (comment.size() > kCommentBytesMax || !one_line_text(comment))
    return fail(Code::InvalidArgument, "comment: expected a line of at most " +
                                           std::to_string(kCommentBytesMax) + " bytes");
  auto prune = prune_label_in(request.query);
  if (!prune) return tl::unexpected(prune.error());
  manifest->prune = std::move(*prune);
  for (PutWorkload& put : manifest->workloads) {
    put.comment = comment;
    put.retry = request.query.has("retry");
  }
  return manifest;
}

}  // namespace

Result<PruneLabel> parse_prune_label(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals != std::string_view::npos) {
    PruneLabel label{std::string(text.substr(0, equals)), std::string(text.substr(equals + 1))};
    if (workloads::valid_label_key(label.name) && workloads::valid_label_value(label.value))
      return label;
  }
  return fail(Code::InvalidArgument, "prune: expected LABEL=VALUE, found " + in_quotes(text));
}

Result<std::optional<PruneLabel>> prune_label_in(const Query& query) {
  if (!query.has("prune")) return std::nullopt;
  return parse_prune_label(query.text("prune")).map([](PruneLabel label) {
    return std::optional(std::move(label));
  });
}

ApiResponse put_workloads(Request& request) {
  const auto manifest = read_manifest(request);
  return manifest ? propose_manifest(request, *manifest) : problem(manifest.error());
}

ApiResponse try_workloads(Request& request) {
  auto manifest = read_manifest(request);
  if (!manifest) return problem(manifest.error());
  manifest->dry_run = true;
  const auto outcome = request.propose(std::move(*manifest));
  if (!outcome) return problem(outcome.error());
  nlohmann::json objects = nlohmann::json::array();
  for (const ObjectChange& one : changes_in(outcome->text)) {
    objects.push_back({{"kind", one.kind},
                       {"name", one.name},
                       {"result", one.result},
                       {"effect", one.effect},
                       {"changed", one.changes},
                       {"restarts", one.restarts}});
  }
  return ok_json({{"objects", std::move(objects)}, {"changed", outcome->changed}});
}

ApiResponse put_checks(Request& request) {
  const auto manifest = request.workloads();
  if (!manifest) return problem(manifest.error());
  if (manifest->workloads.empty()) return propose_manifest(request, *manifest);
  request.subject = audit_subject_of(*manifest);
  return problem(Error{Code::InvalidArgument, manifest->workloads.front().spec.name +
                                                  " is a workload: a check has `kind: Check`"});
}

}  // namespace muster::agent
