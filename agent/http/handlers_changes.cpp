// The part of Handlers that changes something.
#include <chrono>
#include <random>
#include <utility>

#include "agent/config/yaml_api.h"
#include "agent/http/handlers.h"
#include "agent/net/posix_clock.h"
#include "alerting/re2_whole_match.h"
#include "api/redaction.h"
#include "api/transfer_time.h"
#include "api/web_ui.h"
#include "base/problem.h"
#include "base/wire/protobuf_codec.h"
#include "failover/consensus/found_anew.h"
#include "failover/consensus/state_validation.h"

namespace muster::agent {
namespace {

constexpr std::size_t kRequestIdBytesMax = 128;
constexpr std::size_t kIgnoredBodyBytesMax = std::size_t{1} << 20;

std::string random_request_id() {
  constexpr std::string_view kHex = "0123456789abcdef";
  thread_local std::random_device device;  // to make one asks CPUID, which a virtual machine traps
  std::string id = "http-";
  for (int word = 0; word < 4; ++word) {
    std::uint32_t bits = device();
    for (int digit = 0; digit < 8; ++digit, bits >>= 4) id += kHex[bits & 15];
  }
  return id;
}

ApiResponse too_large(const Route& route, std::size_t bytes_max) {
  const bool value = route.path.starts_with("/v1/kv/");
  std::string detail = value ? "a value" : "the body";
  detail += " may have at most " + std::to_string(bytes_max) + " bytes";
  return problem(
      413, "too large", detail,
      value ? "keep what is larger elsewhere and put its place and its digest here" : "");
}

// A digest of everything that says what is to be changed. None but the body has line ends.
std::uint64_t asked_by(const Exchange& exchange, const std::string& body) {
  std::uint64_t digest = kFnvOffset;
  for (const std::string_view part :
       {exchange.method(), exchange.path(), exchange.query(), exchange.header("If-Match"),
        exchange.header("If-None-Match"), std::string_view(body)}) {
    digest = fnv1a64("\n", fnv1a64(part, digest));
  }
  return digest;
}

}  // namespace

ApiResponse Handlers::change(OpenRequest& request) {
  if (auto refused =
          refuse_foreign_page(request.exchange.sender(ports_.authenticate != nullptr), ports_.page))
    return std::move(*refused);
  const std::string_view given = request.exchange.header("Muster-Request-Id");
  if (given.size() > kRequestIdBytesMax || !one_line_text(given)) {
    return problem(400, "wrong request",
                   "Muster-Request-Id: expected one line of at most 128 bytes");
  }
  if (without_secrets(std::string(given)) != given) {  // it would be remembered
    return problem(400, "wrong request", "Muster-Request-Id: there is a token where an id belongs");
  }
  request.id = given.empty() ? random_request_id() : std::string(given);
  // One that is not asked for is read too: what was cut off must not be done.
  const std::size_t asked_for = request.route.body_bytes;
  const std::size_t bytes_max = asked_for > 0 ? asked_for : kIgnoredBodyBytesMax;
  auto read = request.exchange.body(bytes_max, request.route.keeps_end);
  if (!read && read.error().status == 413) return too_large(request.route, bytes_max);
  if (!read) {
    return problem(read.error().status, "incomplete", read.error().why,
                   "nothing was done: send the whole request again");
  }
  if (asked_for > 0) request.body = std::move(*read);
  request.body_bytes = request.body.size();
  request.asked = asked_by(request.exchange, request.body);
  request.now = wall_now();
  const Admission admission(waiting_, CivetwebServer::kWaitingMax);
  if (!admission.granted()) {
    return problem(503, "busy", "too many requests wait for the coordinator here",
                   "try again in a second, or ask another agent")
        .with("Retry-After", "1");
  }
  const std::string id = request.id;
  auto refused = request.route.role ? std::nullopt : admit_joining(request);
  if (refused) return std::move(*refused).with(kRequestIdHeader, id);
  return std::get<FromAgent>(request.route.answer).answer(request).with(kRequestIdHeader, id);
}

Result<Outcome> Handlers::OpenRequest::propose(CommandBody command, std::string command_id) {
  return handlers.wait_for<Outcome>(
      Asking::Change, handlers.options_.patience + transfer_time(body_bytes),
      [&](Done<Outcome> done) {
        agent.write({std::move(command), std::move(command_id), caller, asked, body_bytes},
                    std::move(done));
      },
      agent.is_transferring);
}

Result<ReadAnswer> Handlers::OpenRequest::newest_state() {
  return handlers.wait_for<ReadAnswer>(Asking::Read, handlers.options_.patience,
                                       [&](Done<ReadAnswer> done) {
                                         agent.read({"/v1/status", "", caller}, std::move(done));
                                       });
}

ApiResponse Handlers::OpenRequest::operate(Task task) {
  if (!agent.operate) return problem(Error{Code::Unavailable, "this agent cannot do that"});
  auto done = handlers.wait_for<ApiResponse>(
      Asking::Change, CivetwebServer::kOperationPatience, [&](Done<ApiResponse> then) {
        agent.operate({std::move(task), id, caller}, std::move(then));
      });
  return done ? std::move(*done) : problem(done.error());
}

Result<ApplyManifest> Handlers::OpenRequest::workloads() const { return parse_writes(body); }

alerting::WholeMatch Handlers::OpenRequest::whole_match() const {
  return alerting::make_whole_match();
}

Result<std::string> Handlers::OpenRequest::snapshot(const View& view) const {
  return snapshot_of(view);
}

Result<std::string> snapshot_of(const View& view) {
  const ClusterState& state = *view.master->state;
  const auto info =
      failover::info_of(state, view.cluster, view.master->term, view.self.name, view.now);
  return failover::encode_loadable_state(protobuf_codec(), state)
      .map([&](const std::string& bytes) { return failover::encode_snapshot(info, bytes); });
}

}  // namespace muster::agent
