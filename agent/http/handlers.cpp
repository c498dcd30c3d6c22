#include "agent/http/handlers.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include <malloc.h>

#include "agent/net/posix_clock.h"
#include "api/alertmanager.h"
#include "api/problems.h"
#include "api/redaction.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "identity/token.h"

namespace muster::agent {
namespace {

ApiResponse busy(std::string_view with_what) {
  std::string detail = "too many requests ";
  detail += with_what;
  return problem(503, "busy", detail, "try again in a second, or ask another agent")
      .with("Retry-After", "1");
}

// If-None-Match: it has this ETag, or any.
bool same_tag(std::string_view wanted, std::string_view tag) {
  if (wanted.empty() || tag.empty()) return false;
  if (wanted == "*") return true;
  while (!wanted.empty()) {
    std::string_view one = wanted.substr(0, wanted.find(','));
    wanted.remove_prefix(std::min(wanted.size(), one.size() + 1));
    while (one.starts_with(' ')) one.remove_prefix(1);
    if (one.starts_with("W/")) one.remove_prefix(2);
    if (one == tag) return true;
  }
  return false;
}

ApiResponse unless_known(const Request& request, ApiResponse response) {
  if (same_tag(request.header("If-None-Match"), response.header("ETag"))) response.status = 304;
  return response;
}

// For who has the state: without what makes it wait, and with what Accept asks for.
std::string passed_query(const Request& request) {
  std::string query = request.query.raw("index,wait");
  const bool bytes = request.header("Accept") == kBytesType && listed(request.route.query, "raw");
  if (bytes && !request.query.has("raw")) query += query.empty() ? "raw" : "&raw";
  return query;
}

std::uint64_t decimal(std::string_view text) {
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

// Of many clients that all begin at once, not all come back at once.
Duration with_jitter(Duration wait) {
  const auto ticks = std::chrono::steady_clock::now().time_since_epoch().count();
  return wait + wait * (ticks / 64 % 64) / (16 * 64);
}

// The clients of Alertmanager write a blank as forms do.
std::string query_of(const Exchange& exchange) {
  if (!exchange.path().starts_with(kAlertmanagerPath)) return std::string(exchange.query());
  std::string query;
  for (const char c : exchange.query()) query += c == '+' ? "%20" : std::string(1, c);
  return query;
}

// Such JSON took several times its size to make, in small pieces that each thread would keep.
constexpr std::size_t kLargeAnswerBytes = std::size_t{1} << 20;

// An agent that has just started, or whose coordinator died, knows another one within a second or
// so. A change may find that out before the view does.
bool electing(const View& view, bool changes) {
  constexpr Duration kElectionWithin = std::chrono::seconds(3);
  if (view.master != nullptr)
    return !view.master->quorum_lost && (changes || !view.master->has_leader);
  return changes && (view.registered || (view.alone_since != kNever &&
                                         control_now() - view.alone_since < kElectionWithin));
}

// One of the few answers that are made at once: each takes several times its size meanwhile.
class Making {
 public:
  explicit Making(std::counting_semaphore<>& turns) : turns_(turns) { turns_.acquire(); }
  ~Making() { turns_.release(); }
  Making(const Making&) = delete;
  Making& operator=(const Making&) = delete;

 private:
  std::counting_semaphore<>& turns_;
};

}  // namespace

Handlers::Handlers(HttpPorts ports, const CivetwebServer::Options& options)
    : ports_(std::move(ports)), options_(options) {
  watches_.published(ports_.view());
}

int Handlers::serve(Exchange& exchange) {
  const RequestInProgress in_progress(*waiters_);
  AuditTrail trail;
  trail.caller.actor.address = exchange.address();
  return finish(exchange, trail, [&] { return answer(exchange, trail); });
}

int Handlers::finish(Exchange& exchange, const AuditTrail& trail,
                     const std::function<ApiResponse()>& make) {
  ApiResponse response;
  bool large = false;
  try {
    response = make();
    large = response.body.size() >= kLargeAnswerBytes;
    if (exchange.method() == "GET" || exchange.method() == "HEAD")
      encoding_.fit(response, exchange.header("Accept-Encoding"));
  } catch (const std::exception& error) {  // out of memory; it must not unwind into C
    response = problem(500, "internal error", error.what());
  }
  if (response.status == 503 && response.header("Retry-After").empty() &&
      exchange.path().starts_with("/v1/") && electing(*ports_.view(), exchange.method() != "GET")) {
    response.with("Retry-After", "1");
  }
  if (response.status >= 400) response.body = without_secrets(std::move(response.body));
  if ((response.status == 400 || response.status == 413) && exchange.method() == "POST" &&
      exchange.path() == kAmAlertsPath && ports_.refused_alerts) {
    ports_.refused_alerts(exchange.address(), problem_says(response.body, "detail"));
  }
  if (response.status >= 400 && exchange.path().starts_with(kAlertmanagerPath))
    response = am_problem(std::move(response));
  audit(exchange, trail, response.status);
  if (!exchange.streams()) exchange.answer(response, waiters_->stopping());
  if (large) malloc_trim(0);
  return response.status;
}

std::optional<ApiResponse> Handlers::admit(Exchange& exchange, AuditTrail& trail,
                                           std::optional<OpenRequest>& request) {
  if (exchange.bypassed_front()) {
    return problem(403, "not permitted", "this port is for the agent itself",
                   "use the agent's HTTPS port");
  }
  if (exchange.unclear()) {
    return problem(exchange.unclear()->status, "refused", exchange.unclear()->why);
  }
  if (exchange.path().size() + exchange.query().size() > CivetwebServer::kUriBytesMax) {
    return problem(
        414, "too long",
        "the URI has more than " + std::to_string(CivetwebServer::kUriBytesMax) + " bytes");
  }
  RouteMatch match = find_route(exchange.method(), exchange.path());
  if (match.route == nullptr) {
    std::string allowed = allowed_methods(exchange.path());
    if (allowed.empty()) {
      return problem(404, "not found", "no such path: " + in_quotes(exchange.path()),
                     "GET /v1/openapi.yaml lists every path");
    }
    return problem(405, "wrong method", in_quotes(exchange.path()) + " takes " + allowed)
        .with("Allow", allowed);
  }
  const Route& route = *match.route;
  if (misdirected(exchange, route)) {
    return problem(421, "misdirected", "this agent is not asked under that name",
                   "write its address, localhost or its node's name; a proxy must pass on a Host "
                   "that is one of these, or that of page.url");
  }
  if (auto refused = authorize(exchange, route, trail)) return refused;
  auto query = Query::parse(query_of(exchange));
  if (!query) return problem(query.error());
  const bool strict = exchange.path().starts_with("/v1/");
  if (const std::string other = query->unknown(route.query); strict && !other.empty()) {
    std::string takes(route.query.empty() ? "none" : route.query);
    return problem(400, "wrong request",
                   "no such parameter: " + in_quotes(other) + "; this takes " + takes);
  }
  if (match.undecodable) {
    return problem(
        400, "wrong request",
        in_quotes(match.name) + ": a percent sign is followed by two hexadecimal digits");
  }
  if (!route.path.starts_with("/v1/tokens/") && identity::parse_token(match.name)) {
    return problem(400, "wrong request", "there is a token where a name belongs",
                   "it may have been intercepted: delete it, and make another");
  }
  request.emplace(*this, exchange, route);
  request->name = std::move(match.name);
  request->query = std::move(*query);
  request->caller = trail.caller;
  return std::nullopt;
}

ApiResponse Handlers::answer(Exchange& exchange, AuditTrail& trail) {
  std::optional<OpenRequest> admitted;
  if (auto refused = admit(exchange, trail, admitted)) return std::move(*refused);
  OpenRequest& request = *admitted;
  const Route& route = request.route;
  if (route.source == Source::Stream) return stream(request);
  if (!route.role && writes(route)) return join(request, trail);
  ApiResponse response =
      writes(route) || route.source == Source::Operation ? change(request) : read(request);
  trail.id = request.id;
  trail.subject = request.subject;
  return response;
}

Error Handlers::no_answer(Asking asked, Duration waited) {
  if (waiters_->stopping()) {
    if (asked == Asking::Read) return {Code::Unavailable, "this agent is stopping: ask another"};
    return {Code::Unknown, "this agent is stopping: it may or may not have been done; ask another"};
  }
  return {Code::Unknown, "no answer in " + std::to_string(static_cast<int>(seconds(waited))) +
                             " s: it may or may not have been done"};
}

// --- reads ---
ApiResponse Handlers::read(OpenRequest& request) {
  if (const auto* from_agent = std::get_if<FromAgent>(&request.route.answer)) {
    if (request.route.source != Source::Node) return from_agent->answer(request);
    const Admission admission(waiting_, CivetwebServer::kWaitingMax);
    return admission.granted() ? from_agent->answer(request) : busy("wait for other nodes here");
  }
  const bool of_cluster = source_of(request.route, request.query) == Source::Cluster;
  if (of_cluster && (request.route.path == kProblemsPath || request.route.path == kTargetsPath))
    return read_without_quorum(request);
  return unless_known(request, of_cluster ? cluster_read(request) : own_read(request));
}

// These reads are needed most when no coordinator answers. Then this agent lists what it knows
// itself. Root on a worker gets only that list.
ApiResponse Handlers::read_without_quorum(const OpenRequest& request) {
  const bool is_worker_itself = request.exchange.is_own_node() && !request.exchange.certificate();
  if (!is_worker_itself && !is_isolated(*ports_.view())) {
    ApiResponse answer = cluster_read(request);
    if (answer.status < 500 || !is_isolated(*ports_.view())) return answer;
  }
  const Making making(making_);
  const auto view = ports_.view();
  return std::get<FromView>(request.route.answer).answer({*view, request.name, request.query});
}

struct Handlers::KeyRead {
  std::string text;  // what `exchange` points into
  std::optional<Exchange> exchange;
  AuditTrail trail;
  std::optional<OpenRequest> request;
  ReadRequest asked;
};

ProxyBackend::Compose Handlers::shortcut(const std::string& request, std::function<void()> ready) {
  if (!request.starts_with("GET /v1/kv/") || waiters_->stopping()) return nullptr;
  const auto read = std::make_shared<KeyRead>();
  read->text = request;
  ParsedHead head = parse_request_head(read->text);
  if (!head || !*head) return nullptr;
  Exchange& exchange = read->exchange.emplace(std::move(**head), options_.front);
  if (!exchange.query().empty() && exchange.query() != "raw") return nullptr;
  read->trail.tentative = true;
  if (admit(exchange, read->trail, read->request)) return nullptr;
  read->asked = {std::string(exchange.path()), passed_query(*read->request), read->trail.caller};
  const auto slot = std::make_shared<Slot<Result<ReadAnswer>>>();
  shortcuts_.emplace_back(read->asked, [slot, ready = std::move(ready)](Result<ReadAnswer> answer) {
    slot->put(std::move(answer));
    ready();
  });
  return [this, read, slot] {
    finish(*read->exchange, read->trail, [&] {
      return unless_known(*read->request, answer_from(slot->take(Duration::zero()), read->asked));
    });
    return read->exchange->take_written();
  };
}

void Handlers::begin_shortcuts() {
  const auto ask = [this] {
    for (auto& [read, done] : std::exchange(shortcuts_, {}))
      ports_.read(std::move(read), std::move(done));
  };
  ports_.together ? ports_.together(ask) : ask();
}

ApiResponse Handlers::own_read(const OpenRequest& request) {
  if (blocks(request.route)) {
    auto held = blocking(topic_of(request.route), request.name, request.query);
    if (!held) return problem(held.error());
    if (*held) {
      const Admission admission(watching_, CivetwebServer::kWatchingMax);
      if (!admission.granted()) return busy("wait for news here");
      (*held)->wait = with_jitter((*held)->wait);
      if (auto refused = await_change(request, **held)) return std::move(*refused);
    }
  }
  std::optional<Making> making;
  if (request.route.role) making.emplace(making_);  // /healthz and /readyz wait for nobody
  auto answer = answer_read(*ports_.view(), request.exchange.path(), request.exchange.query());
  return answer ? std::move(*answer) : no_coordinator(*ports_.view());
}

ApiResponse Handlers::cluster_read(const OpenRequest& request) {
  std::optional<Blocking> held;
  if (blocks(request.route)) {
    auto parsed = blocking(topic_of(request.route), request.name, request.query);
    if (!parsed) return problem(parsed.error());
    held = std::move(*parsed);
  }
  const bool master = ports_.view()->master != nullptr;
  std::string query = passed_query(request);
  if (held) {
    const Admission admission(watching_, CivetwebServer::kWatchingMax);
    if (!admission.granted()) return busy("wait for news here");
    held->wait = with_jitter(held->wait);
    auto answer = master ? await_change(request, *held) : forwarded_wait(request, *held, query);
    if (answer) return std::move(*answer);
  }
  if (master && request.query.has("stale")) return stale_read(request, query);
  const Admission admission(waiting_, CivetwebServer::kWaitingMax);
  if (!admission.granted()) return busy("wait for the coordinator here");
  return ask({std::string(request.exchange.path()), std::move(query), request.caller});
}

// Nothing: there is news, or the time is over. Else the answer for somebody who may not have it any
// more.
std::optional<ApiResponse> Handlers::await_change(const OpenRequest& request, Blocking& held) {
  const auto until = std::chrono::steady_clock::now() + held.wait;
  while (true) {
    const auto now = std::chrono::steady_clock::now();
    const bool news = watches_.wait(held, std::max(until - now, Duration::zero()), *waiters_);
    if (auto refused = authorize_again(request)) return refused;
    if (news || waiters_->stopping() || std::chrono::steady_clock::now() >= until ||
        is_abandoned(request))
      return std::nullopt;
  }
}

// A master holds a read for some seconds: this asks again until the client's wait is over. Nothing
// when there was no news.
std::optional<ApiResponse> Handlers::forwarded_wait(const OpenRequest& request, Blocking& held,
                                                    const std::string& query) {
  const auto until = std::chrono::steady_clock::now() + held.wait;
  for (auto now = until - held.wait; now < until; now = std::chrono::steady_clock::now()) {
    const Duration wait = std::chrono::ceil<std::chrono::milliseconds>(until - now);
    std::string asked = query.empty() ? "" : query + "&";
    asked += "index=" + std::to_string(held.index);
    asked += "&wait=" + duration_text(std::min(wait, kForwardedWait));
    ApiResponse answer =
        ask({std::string(request.exchange.path()), std::move(asked), request.caller});
    if (auto refused = authorize_again(request)) return refused;
    if (answer.status != 304) return answer;
    if (is_abandoned(request)) break;
    held.index = std::max(held.index, decimal(answer.header(kIndexHeader)));
  }
  return std::nullopt;
}

ApiResponse Handlers::stale_read(const OpenRequest& request, const std::string& query) {
  const Making making(making_);
  const auto view = ports_.view();
  auto answer = answer_read(*view, request.exchange.path(), query);
  if (!answer) return no_coordinator(*view);
  answer->with("Muster-Stale", "true");
  if (const auto since = ports_.since_leader()) {
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(*since).count();
    answer->with("Muster-Last-Contact", std::to_string(ms));
  }
  return std::move(*answer);
}

ApiResponse Handlers::ask(const ReadRequest& read) {
  auto got = waiters_->wait<Result<ReadAnswer>>(
      options_.patience,
      [&](const auto& slot) {
        ports_.read(read, [slot](Result<ReadAnswer> answer) { slot->put(std::move(answer)); });
      },
      ports_.is_transferring);
  const Making making(making_);
  return answer_from(std::move(got), read);
}

// Nothing: no answer has come.
ApiResponse Handlers::answer_from(std::optional<Result<ReadAnswer>> got, const ReadRequest& read) {
  const std::string_view next =
      "try again; a master answers with what it knows when asked with ?stale";
  if (!got) {
    if (waiters_->stopping()) return problem(no_answer());
    return problem(Error{Code::Timeout, "the coordinator did not answer in time"}, next);
  }
  if (!*got) return problem(got->error(), next);
  if (auto* forwarded = std::get_if<ApiResponse>(&**got)) {
    if (forwarded->status != 404 || forwarded->body.find("\"no such path: ") == std::string::npos)
      return std::move(*forwarded);
    return problem(
        404, "not found",
        "the coordinator is older than this agent, and does not know " + in_quotes(read.path),
        "upgrade the masters");
  }
  const auto& view = std::get<std::shared_ptr<const View>>(**got);
  auto answer = answer_read(*view, read.path, read.query);
  return answer ? std::move(*answer) : no_coordinator(*view);
}

}  // namespace muster::agent
