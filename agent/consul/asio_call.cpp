#include "agent/consul/asio_call.h"

#include <algorithm>
#include <utility>

#include <asio/post.hpp>

#include "agent/consul/reads.h"
#include "agent/net/posix_clock.h"
#include "api/api.h"
#include "api/redaction.h"
#include "api/transfer_time.h"
#include "api/web_ui.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster::agent {
namespace {

constexpr Duration kConsulStepTimeout = std::chrono::seconds(6);
// How long a step is retried while there is no coordinator. Consul's clients rely on their agent to
// retry during an election.
constexpr Duration kConsulRetryFor = std::chrono::seconds(4);
// Without a coordinator, a read is retried until this long after the last contact with one. A lock
// holder thus survives a short outage, and learns of a long outage before its session ends
// (failover::kFailedNodeGrace).
constexpr Duration kConsulSilenceMax = std::chrono::seconds(8);
constexpr Duration kConsulRetryPause = std::chrono::milliseconds(100);
constexpr std::size_t kConsulBytesInUseMax = std::size_t{128} << 20;
constexpr std::size_t kConsulCallBytes = std::size_t{16} << 10;  // per call, without the body
constexpr std::size_t kConsulAuditBytesMax = 1024;

std::optional<std::string_view> consul_header(const HttpHead& head, std::string_view name) {
  for (const auto& [field, value] : head.fields) {
    if (equal_ignoring_case(field, name)) return value;
  }
  return std::nullopt;
}

std::string consul_authorization(const HttpHead& head, const Query& query) {
  std::string token = query.text("token");
  if (token.empty()) token = consul_header(head, "X-Consul-Token").value_or("");
  if (!token.empty()) return "Bearer " + token;
  return std::string(consul_header(head, "Authorization").value_or(""));
}

ApiResponse response_of(ReadAnswer got, const ReadRequest& request, const View& own) {
  if (auto* forwarded = std::get_if<ApiResponse>(&got)) return std::move(*forwarded);
  auto response =
      answer_read(*std::get<std::shared_ptr<const View>>(got), request.path, request.query);
  return response ? std::move(*response) : no_coordinator(own);
}

std::string random_call_id(std::random_device& random) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string id;
  for (int word = 0; word < 4; ++word) {
    std::uint32_t bits = random();
    for (int digit = 0; digit < 8; ++digit, bits >>= 4) id += kHex[bits & 15];
  }
  return id;
}

}  // namespace

void ConsulContext::post(std::function<void()> work) {
  const std::lock_guard lock(mutex_);
  if (io_ != nullptr) asio::post(*io_, std::move(work));
}

void ConsulContext::close() {
  const std::lock_guard lock(mutex_);
  io_ = nullptr;
}

AsioConsulCall::AsioConsulCall(std::shared_ptr<ConsulContext> context, const ConsulRoute& route,
                               Connection& connection, const HttpHead& head, std::string address)
    : context_(std::move(context)),
      route_(route),
      connection_(&connection),
      path_(head.target.substr(0, head.target.find('?'))),
      raw_query_(head.target.substr(std::min(head.target.size(), path_.size() + 1))),
      reserved_bytes_(kConsulCallBytes +
                      (head.body == HttpBody::Chunked
                           ? route.body_bytes
                           : std::min<std::size_t>(head.length, route.body_bytes))) {
  caller.actor.address = std::move(address);
  context_->bytes_in_use += reserved_bytes_;
  if (route.writes()) id = random_call_id(context_->random);
}

AsioConsulCall::~AsioConsulCall() { context_->bytes_in_use -= reserved_bytes_; }

bool AsioConsulCall::admit(const HttpHead& head) {
  if (auto refusal = refusal_of(head)) answer(std::move(*refusal));
  return !answered_;
}

std::optional<ApiResponse> AsioConsulCall::refusal_of(const HttpHead& head) {
  auto parsed = parse_consul_query(raw_query_);
  // The parser's error is not returned, because it quotes the query, which may hold a token.
  if (!parsed) return consul_refusal(400, "the query is malformed, or has a parameter twice");
  query = std::move(*parsed);
  authorization_ = consul_authorization(head, query);
  if (writes() && !context_->write) {
    return consul_error(Error{Code::PermissionDenied,
                              "this agent's Consul API is read-only: set consul.write: true"});
  }
  if (const Status known = authorize(); !known) return consul_error(known.error());
  const RequestOrigin sender{consul_header(head, "Origin"),
                             consul_header(head, "Sec-Fetch-Site").value_or(""), ""};
  if (writes() && refuse_foreign_page(sender, PageOptions{}))
    return consul_error(Error{Code::PermissionDenied, "web pages may not change anything here"});
  auto decoded = percent_decoded(std::string_view(path_).substr(route_.path.size()));
  if (!decoded)
    return consul_refusal(400, "in the path, a percent sign is followed by two hexadecimal digits");
  name = std::move(*decoded);
  if (head.length > route_.body_bytes) return too_large();
  if (context_->bytes_in_use > kConsulBytesInUseMax)
    return consul_refusal(429, "too many requests are in progress: try again in a second");
  return refuse_unsupported(query, view());
}

Status AsioConsulCall::authorize() {
  if (!route_.role) return {};
  const HttpPorts& agent = context_->agent;
  const std::string needed(to_text(*route_.role));
  Result<Caller> known = Caller{{"local", std::string(to_text(Role::Admin)), {}}, Role::Admin, {}};
  if (agent.authenticate) {
    known = agent.authenticate({authorization_, caller.actor.address, std::nullopt});
  } else {
    if (agent.local_caller) known = agent.local_caller(connection_->user());
    known->actor.address = caller.actor.address;
  }
  if (!known && known.error().code == Code::PermissionDenied) {
    if (agent.count) agent.count("muster_http_auth_failures_total", 1);
    const std::string remedy = "send a muster token of role " + needed + " in X-Consul-Token";
    return fail(Code::PermissionDenied,
                authorization_.empty() ? remedy : known.error().text + "; " + remedy);
  }
  if (!known) return tl::unexpected(known.error());
  caller = std::move(*known);
  if (caller.role >= *route_.role) return {};
  return fail(Code::PermissionDenied,
              "this takes the role " + needed + ", " + in_quotes(caller.actor.name) + " has " +
                  std::string(to_text(caller.role)) +
                  (agent.authenticate ? "" : std::string(": ") + kLocalAdminRemedy));
}

ApiResponse AsioConsulCall::too_large() const {
  return consul_refusal(413, "the body is too large: it may have at most " +
                                 std::to_string(route_.body_bytes) + " bytes");
}

bool AsioConsulCall::add_to_body(std::string_view bytes) {
  if (body.size() + bytes.size() > route_.body_bytes) {
    answer(too_large());
    return false;
  }
  body += bytes;
  body_bytes_ = body.size();
  return true;
}

Instant AsioConsulCall::now() const { return control_now(); }

void AsioConsulCall::answer(ApiResponse response) {
  if (std::exchange(answered_, true)) return;
  const auto self = shared_from_this();
  if (response.status >= 400) response.body = without_secrets(std::move(response.body));
  audit(response.status);
  Connection* const connection = connection_;
  detach();
  if (connection != nullptr) connection->deliver(response);
}

// Audits every change by an authenticated caller, successful or not, and a bounded number of
// refusals of unknown callers.
void AsioConsulCall::audit(int status) {
  if (!context_->agent.audit || (!writes() && status != 403) || (is_routine && status == 200))
    return;
  if (caller.actor.name.empty() && !context_->attempts.failed(caller.actor.address, now()).written)
    return;
  AuditRecord record{caller.actor,
                     std::string(route_.method),
                     redacted_target(path_, raw_query_, route_.query),
                     without_secrets(subject.empty() ? "Consul API" : "Consul API: " + subject),
                     status,
                     writes() ? "consul-" + id : ""};
  for (std::string* text : {&record.path, &record.subject}) {
    if (text->size() > kConsulAuditBytesMax) *text = text->substr(0, kConsulAuditBytesMax) + "...";
  }
  context_->agent.audit(record);
}

template <class Value>
Done<Value> AsioConsulCall::on_server_thread(Done<Value> then) {
  if (connection_ != nullptr)
    connection_->wake_after(kConsulStepTimeout + transfer_time(body_bytes_));
  return [self = shared_from_this(), then = std::move(then)](Result<Value> value) {
    self->context_->post([self, then, value = std::move(value)]() mutable {
      if (!self->answered_) then(std::move(value));
    });
  };
}

void AsioConsulCall::propose(CommandBody command, Done<Outcome> then) {
  CHECK(writes() && route_.role);
  if (const auto role = required_role(command); !role || caller.role < *role)
    return then(fail(Code::PermissionDenied, "the caller's role may not make this change"));
  std::string request = "consul-" + id;
  if (proposals_++ > 0) request += "/" + std::to_string(proposals_);
  retry_until_.reset();
  try_write({std::move(command), std::move(request), caller, 0, body_bytes_}, then);
}

void AsioConsulCall::try_write(const WriteRequest& request, const Done<Outcome>& then) {
  context_->agent.write(request,
                        on_server_thread<Outcome>([this, request, then](Result<Outcome> done) {
                          if (done || done.error().code != Code::Unavailable || !may_retry())
                            return then(std::move(done));
                          retry([this, request, then] { try_write(request, then); });
                        }));
}

void AsioConsulCall::read(std::string path, std::string raw_query,
                          std::function<void(ApiResponse)> then) {
  retry_until_.reset();
  try_read({std::move(path), std::move(raw_query), caller}, then);
}

void AsioConsulCall::try_read(const ReadRequest& request,
                              const std::function<void(ApiResponse)>& then) {
  if (connection_ == nullptr && !writes()) return;
  context_->agent.read(
      request, on_server_thread<ReadAnswer>([this, request, then](Result<ReadAnswer> got) {
        ApiResponse response =
            got ? response_of(std::move(*got), request, view()) : problem(got.error());
        const bool unanswered = response.status == 503 || response.status == 504;
        if (!unanswered || !may_retry()) return then(std::move(response));
        retry([this, request, then] { try_read(request, then); });
      }));
}

bool AsioConsulCall::may_retry() {
  if (!retry_until_) retry_until_ = now() + kConsulRetryFor;
  Instant until = *retry_until_;
  if (const Instant alone_since = view().alone_since; alone_since != kNever)
    until = std::min(writes() ? until : kNever, alone_since + kConsulSilenceMax);
  return connection_ != nullptr && now() < until;
}

void AsioConsulCall::retry(std::function<void()> step) {
  hold(
      kConsulRetryPause, [](const View&) { return false; }, std::move(step));
}

void AsioConsulCall::hold(Duration wait, std::function<bool(const View&)> should_resume,
                          std::function<void()> then) {
  if (connection_ == nullptr) return writes() ? then() : void();
  if (should_resume(view())) return then();
  should_resume_ = std::move(should_resume);
  after_hold_ = std::move(then);
  connection_->wake_after(wait);
}

void AsioConsulCall::end_hold() {
  const auto self = shared_from_this();
  should_resume_ = nullptr;
  const auto then = std::exchange(after_hold_, nullptr);
  // Authorize again, because the token may have been deleted during the wait.
  if (const Status known = authorize(); !known) return answer(consul_error(known.error()));
  then();
}

void AsioConsulCall::on_view() {
  if (should_resume_ && should_resume_(view())) end_hold();
}

void AsioConsulCall::on_deadline() {
  if (after_hold_) return end_hold();
  const auto& is_transferring = context_->agent.is_transferring;
  if (is_transferring && is_transferring() && waited_for_transfers_ < kSlowAnswerMax) {
    waited_for_transfers_ += kConsulStepTimeout;
    return connection_->wake_after(kConsulStepTimeout);
  }
  answer(consul_refusal(500, std::string("the coordinator did not answer in time") +
                                 (proposals_ > 0 ? ": it may or may not have been done" : "")));
}

// Also drops the callbacks of hold(), because they own this call.
void AsioConsulCall::detach() {
  connection_ = nullptr;
  should_resume_ = nullptr;
  after_hold_ = nullptr;
}

}  // namespace muster::agent
