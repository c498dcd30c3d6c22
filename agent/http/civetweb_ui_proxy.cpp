#include "agent/http/civetweb_ui_proxy.h"

#include <array>
#include <atomic>
#include <exception>
#include <mutex>
#include <set>
#include <utility>

#include <civetweb.h>

#include "agent/http/civetweb_exchange.h"
#include "agent/http/encoding.h"
#include "api/kv.h"
#include "api/live_board.h"
#include "api/routes.h"
#include "api/web_ui.h"
#include "identity/openssl_authority.h"

namespace muster::agent {
namespace {

constexpr std::string_view kUiProxyChallenge = "Bearer realm=\"muster page\"";
constexpr std::size_t kUiProxyBodyBytesMax = std::size_t{64} << 10;
constexpr Duration kUiProxyStreamTimeout = std::chrono::hours(24);
constexpr Duration kUiProxyWriteTimeout =
    std::chrono::seconds(65);  // longer than the agent's timeout

std::string random_secret() { return identity::sha256(identity::random_bytes(32)).substr(0, 32); }

}  // namespace

class CivetwebUiProxy::Impl {
 public:
  explicit Impl(Ports ports) : ports_(std::move(ports)) {}
  ~Impl() {
    stopping_ = true;
    if (context_ != nullptr) mg_stop(context_);
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Status start(std::uint16_t port) {
    const std::string at = "127.0.0.1:" + std::to_string(port);
    const std::array<const char*, 11> options{"listening_ports",    at.c_str(), "num_threads", "32",
                                              "decode_url",         "no",       "tcp_nodelay", "1",
                                              "request_timeout_ms", "5000",     nullptr};
    mg_callbacks callbacks{};
    callbacks.begin_request = &Impl::on_request;
    callbacks.log_message = [](const mg_connection*, const char*) { return 1; };
    mg_init_library(0);
    const std::lock_guard lock(mutex_);
    context_ = mg_start(&callbacks, this, const_cast<const char**>(options.data()));
    mg_server_port bound{};
    if (context_ == nullptr || mg_get_server_ports(context_, 1, &bound) != 1)
      return fail(Code::Unavailable, "cannot listen on " + at + ": give another --port, or none");
    port_ = std::to_string(bound.port);
    invite();
    return {};
  }

 private:
  static int on_request(mg_connection* connection) {
    Impl& impl = *static_cast<Impl*>(mg_get_user_data(mg_get_context(connection)));
    Exchange exchange(connection, "");
    ApiResponse answer;
    try {
      answer = impl.answer(exchange);
    } catch (const std::exception& error) {  // out of memory; must not unwind into C code
      answer = problem(500, "internal error", error.what());
    }
    if (!exchange.streams()) exchange.answer(answer, true);
    return answer.status;
  }

  // Issues a new code. Only digests are stored, so the timing of a comparison reveals nothing. Pre:
  // mutex_ is held.
  void invite() {
    const std::string code = random_secret();
    code_ = identity::sha256(code);
    ports_.invite("http://127.0.0.1:" + port_ + "/#code=" + code);
  }

  ApiResponse answer(Exchange& exchange) {
    if (exchange.unclear())
      return problem(exchange.unclear()->status, "refused", exchange.unclear()->why);
    // Accept any port, because the browser may connect through a tunnel.
    const std::string_view host =
        exchange.header("Host").substr(0, exchange.header("Host").find(':'));
    if (host != "127.0.0.1" && host != "localhost")
      return problem(421, "misdirected", "this port is not asked under that name",
                     "write 127.0.0.1");
    const std::string_view path = exchange.path();
    const std::string method(exchange.method() == "HEAD" ? "GET" : exchange.method());
    if (method == "GET" && (path == "/" || path.starts_with("/assets/"))) {
      ApiResponse file = embedded_file(path);
      encoding_.fit(file, exchange.header("Accept-Encoding"));
      return file;
    }
    if (auto refused = refuse_foreign_page(exchange.sender(false), {.mode = "full", .url = ""}))
      return std::move(*refused);
    auto body = exchange.body(kUiProxyBodyBytesMax);
    if (!body) return problem(body.error().status, "refused", body.error().why);
    std::unique_lock lock(mutex_);
    if (exchange.method() == "POST" && path == "/session" && identity::sha256(*body) == code_) {
      const std::string key = random_secret();
      keys_.insert(identity::sha256("Bearer " + key));
      invite();
      return ApiResponse{200, std::string(kTextType), key};
    }
    if (!keys_.contains(identity::sha256(exchange.header("Authorization")))) {
      return problem(401, "no code", "this port requires a one-time code",
                     "open the last address that `muster page` has printed")
          .with("WWW-Authenticate", std::string(kUiProxyChallenge));
    }
    lock.unlock();
    if (!path.starts_with("/v1/")) return problem(404, "not found", "only /v1/ is forwarded");
    return forward_to_agent(exchange, method, std::move(*body));
  }

  ApiResponse forward_to_agent(Exchange& exchange, const std::string& method, std::string body) {
    std::string target(exchange.path());
    if (!exchange.query().empty()) target.append("?").append(exchange.query());
    Result<HttpRequest> request = ports_.request(method.c_str(), target);
    if (!request) return problem(request.error());
    request->body = std::move(body);
    request->keep_header = "content-type";
    request->headers.emplace_back("Via", "1.1 muster-page");
    for (const char* name : {"Last-Event-ID", "Muster-Request-Id", "Content-Type"}) {
      if (exchange.has_header(name)) request->headers.emplace_back(name, exchange.header(name));
    }
    if (method != "GET") {  // use the agent's own origin, so that its page.mode applies
      request->headers.emplace_back("Origin", origin_of(request->url));
      request->timeout = kUiProxyWriteTimeout;
    }
    if (exchange.path() == kLivePath) {
      request->timeout = kUiProxyStreamTimeout;
      request->on_body = [&](std::string_view bytes) {
        if (exchange.streams()) return exchange.stream(bytes) && !stopping_;
        return exchange.begin_stream({200, std::string(kEventStreamType), std::string(bytes)});
      };
    }
    HttpOutcome outcome = run(std::move(*request));
    if (exchange.streams()) return {};
    if (!outcome.reached || outcome.truncated) {
      return problem(502, "no answer",
                     "`muster page` gets no answer from its agent: " + outcome.error,
                     "start it again with the --address of another agent");
    }
    const bool json = outcome.header == kJsonType || outcome.header == kProblemType;
    ApiResponse answer{outcome.status, json ? outcome.header : std::string(kTextType),
                       std::move(outcome.body)};
    if (answer.status == 401) answer.with("WWW-Authenticate", std::string(kUiProxyChallenge));
    if (answer.status == 405) answer.with("Allow", allowed_methods(exchange.path()));
    if (outcome.retry_after)
      answer.with(
          "Retry-After",
          std::to_string(std::chrono::ceil<std::chrono::seconds>(*outcome.retry_after).count()));
    return answer;
  }

  Ports ports_;
  Encoding encoding_;
  std::atomic<bool> stopping_{false};
  std::mutex mutex_;
  std::string port_;
  std::string code_;
  std::set<std::string> keys_;
  mg_context* context_ = nullptr;
};

Result<std::unique_ptr<CivetwebUiProxy>> CivetwebUiProxy::open(std::uint16_t port, Ports ports) {
  auto impl = std::make_unique<Impl>(std::move(ports));
  if (const Status started = impl->start(port); !started) return tl::unexpected(started.error());
  return std::unique_ptr<CivetwebUiProxy>(new CivetwebUiProxy(std::move(impl)));
}

CivetwebUiProxy::CivetwebUiProxy(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
CivetwebUiProxy::~CivetwebUiProxy() = default;

}  // namespace muster::agent
