// The part of Handlers that finds out who asks, and keeps the others out.
#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "agent/http/handlers.h"
#include "api/alertmanager.h"
#include "api/exec.h"
#include "api/problems.h"
#include "api/redaction.h"
#include "base/problem.h"
#include "base/text.h"
#include "identity/join_json.h"
#include "identity/token.h"

namespace muster::agent {
namespace {

constexpr std::size_t kAuditPathBytesMax = 1024;
constexpr std::size_t kSubjectBytesMax = 256;  // likewise in the audit log

Instant boot_now() {
  return Instant(
      std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch()));
}

// "10.0.0.1:7948" and "[::1]" are; a name that a web page brought with it is not.
bool numeric(std::string_view host) {
  if (host.starts_with('[')) return true;
  return !host.empty() && host.find_first_not_of("0123456789.") == std::string_view::npos;
}

ApiResponse too_many(Duration wait) {
  const auto whole = std::chrono::ceil<std::chrono::seconds>(wait).count();
  return problem(429, "too many failures", "too many requests from here failed authentication",
                 "show a valid token or certificate, which is taken at once; without one come "
                 "again later")
      .with("Retry-After", std::to_string(whole));
}

ApiResponse not_admitted(const Error& why, Role needed) {
  if (why.code == Code::Unavailable) return problem(why).with("Retry-After", "1");
  if (why.code != Code::PermissionDenied) return problem(why);
  return problem(401, "not authenticated", why.text,
                 "send \"Authorization: Bearer TOKEN\" with a token of role " +
                     std::string(to_text(needed)) + " or higher")
      .with("WWW-Authenticate", "Bearer realm=\"muster\"");
}

ApiResponse too_low(const Caller& caller, Role needed, bool is_local) {
  return problem(403, "not permitted",
                 "this takes the role " + std::string(to_text(needed)) + ", " +
                     in_quotes(caller.actor.name) + " has " + std::string(to_text(caller.role)),
                 is_local ? kLocalAdminRemedy : "");
}

// Who wants to join, and by which token: names only, and none that nobody could have.
std::string who_joins(const std::string& body) {
  const auto join = identity::parse_join_request(body);
  if (!join || !valid_name(join->name)) return {};
  std::string text = "node " + join->name;
  if (const auto token = identity::parse_join_token(join->token)) text += ", token " + token->id;
  return text;
}

// What root on any node may read without a token: what `status`, `doctor` and `logs` need. The
// agent can answer all of it by itself.
bool is_open_to_own_node(const Route& route, std::string_view path, const NodeName& self) {
  constexpr auto kPaths = std::to_array<std::string_view>(
      {"/v1/status", kProblemsPath, "/v1/logs", "/v1/logs/{instance}", "/v1/nodes/{name}/logs",
       "/v1/nodes/{name}/diagnosis", "/v1/nodes/{name}/settings"});
  if (writes(route) || std::ranges::count(kPaths, route.path) == 0) return false;
  return route.source != Source::Node || node_asked(path) == self;
}

}  // namespace

// A browser believes that a page's host is this one when its name is made to mean this address. A
// plain agent answers whoever asks: so it answers under no name but its own. Health and metrics are
// left out: they are scraped under any name, and tell nothing that is secret.
bool Handlers::misdirected(const Exchange& exchange, const Route& route) {
  const bool is_api = route.path.starts_with("/v1/") || route.path.starts_with(kAlertmanagerPath);
  if (ports_.authenticate || !is_api) return false;
  const std::string_view host = exchange.header("Host");
  if (host.empty() || numeric(host.substr(0, host.rfind(':'))) || numeric(host)) return false;
  const std::string_view name = host.substr(0, host.find(':'));
  const std::string page = origin_of(ports_.page.url);
  const std::string_view there = std::string_view(page).substr(page.rfind('/') + 1);
  if (!there.empty() && equal_ignoring_case(name, there.substr(0, there.find(':')))) return false;
  const auto view = ports_.view();
  for (const std::string& domain : {view->naming.domain, discovery::Naming{}.domain}) {
    if (name == view->self.name + ".node." + domain) return false;
    if (name == "masters." + domain && view->self.master) return false;
  }
  return name != "localhost" && name != view->self.name;
}

Result<Caller> Handlers::authenticate(const Exchange& exchange) {
  if (ports_.authenticate) {
    return ports_.authenticate({exchange.header("Authorization"), exchange.address(),
                                exchange.certificate(),
                                check_pinged(exchange.method(), exchange.path())});
  }
  Caller caller{{"local", std::string(to_text(Role::Admin)), {}}, Role::Admin, {}};
  if (ports_.local_caller) caller = ports_.local_caller(exchange.user());
  caller.actor.address = exchange.address();
  // A Prometheus on this machine has a user of its own, and sends its alerts here.
  if (exchange.method() == "POST" && exchange.path() == "/alertmanager/api/v2/alerts")
    caller.role = std::max(caller.role, Role::Operator);
  return caller;
}

// Counted, and for the audit log as long as there are not too many of them. What is shown is looked
// at however many there were: the secret of a token cannot be guessed, and who shows a good one
// must not suffer from a program beside him that has a bad one.
std::optional<ApiResponse> Handlers::failed(const Exchange& exchange, AuditTrail& trail) {
  identity::Attempts::Failure failure;
  {
    const std::lock_guard lock(attempts_mutex_);
    failure = attempts_.failed(exchange.address(), boot_now());
  }
  if (ports_.count) ports_.count("muster_http_auth_failures_total", 1);
  if (failure.wait > Duration::zero()) return too_many(failure.wait);
  trail.recorded = failure.written;
  return std::nullopt;
}

std::optional<ApiResponse> Handlers::authorize(const Exchange& exchange, const Route& route,
                                               AuditTrail& trail) {
  if (!route.role) return std::nullopt;
  auto admitted = authenticate(exchange);
  // A worker's certificate has no role. That of a master has none while it cannot be checked.
  if (!admitted && exchange.is_own_node() &&
      (!exchange.certificate() || admitted.error().code == Code::Unavailable)) {
    const NodeName self = ports_.view()->self.name;
    if (is_open_to_own_node(route, exchange.path(), self)) {
      trail.caller.role = Role::Viewer;
      trail.caller.actor = {"root@" + self, std::string(to_text(Role::Viewer)), exchange.address()};
      return std::nullopt;
    }
  }
  if (!admitted) {
    if (admitted.error().code == Code::PermissionDenied && !trail.tentative) {
      if (auto refused = failed(exchange, trail)) return refused;
    }
    return not_admitted(admitted.error(), *route.role);
  }
  trail.caller = std::move(*admitted);
  if (trail.caller.role < *route.role)
    return too_low(trail.caller, *route.role, !ports_.authenticate);
  return only_at_masters(exchange, route);
}

// Time has passed since somebody was let in: what he showed may have been taken back since.
std::optional<ApiResponse> Handlers::authorize_again(const OpenRequest& request) {
  const auto role = request.route.role;
  if (!role) return std::nullopt;
  const auto still = authenticate(request.exchange);
  if (!still) return not_admitted(still.error(), *role);
  return still->role < *role ? std::optional(too_low(*still, *role, !ports_.authenticate))
                             : std::nullopt;
}

// A certificate proves something to whom it is shown. What an agent says of it proves nothing to
// the coordinator, which believes masters only.
std::optional<ApiResponse> Handlers::only_at_masters(const Exchange& exchange, const Route& route) {
  if (!exchange.certificate() || route.source == Source::Agent) return std::nullopt;
  const auto view = ports_.view();
  if (view->master != nullptr || node_asked(exchange.path()) == view->self.name)
    return std::nullopt;
  std::string masters;
  for (const auto& [name, member] : *view->members) {
    if (!member.meta.master || member.state != gossip::MemberState::Alive) continue;
    masters += masters.empty() ? "ask " : " or ";
    masters += name + " at https://" + member.meta.http.text();
  }
  return problem(403, "not permitted",
                 "a user's certificate counts at masters only, and " + view->self.name +
                     " is none: it cannot prove to them what it was shown",
                 masters.empty() ? "ask a master, or show a token" : masters + ", or show a token");
}

// The coordinator is not asked for one more request to join from an address that failed too often.
std::optional<ApiResponse> Handlers::must_wait(const Exchange& exchange) {
  Duration wait{};
  {
    const std::lock_guard lock(attempts_mutex_);
    wait = attempts_.wait(exchange.address(), boot_now());
  }
  if (wait == Duration::zero()) return std::nullopt;
  if (ports_.count) ports_.count("muster_http_auth_failures_total", 1);
  return too_many(wait);
}

// Before the coordinator hears of it.
std::optional<ApiResponse> Handlers::admit_joining(OpenRequest& request) {
  request.subject = who_joins(request.body);
  request.may_join = ports_.knows_join_token && ports_.knows_join_token(request.body);
  return request.may_join ? std::nullopt : must_wait(request.exchange);
}

// Who joins proves with a join token, which the coordinator looks at, that he may.
ApiResponse Handlers::join(OpenRequest& request, AuditTrail& trail) {
  ApiResponse response = change(request);
  trail.id = request.id;
  trail.subject = request.subject;
  if (response.status < 400 || response.status == 429) return response;
  const bool proves_nothing =
      response.status == 400 || response.status == 403 || response.status == 413;
  if (proves_nothing && !request.may_join) {
    if (auto refused = failed(request.exchange, trail)) return std::move(*refused);
    return response;
  }
  const std::lock_guard lock(attempts_mutex_);
  trail.recorded = attempts_.may_write(boot_now());
  return response;
}

// Every change of somebody who is known, done or not, and whoever was not let in.
void Handlers::audit(const Exchange& exchange, const AuditTrail& trail, int status) {
  if (!ports_.audit) return;
  const bool reads = exchange.method() == "GET" || exchange.method() == "HEAD";
  const bool refused = status == 401 || status == 403;
  if (reads && trail.id.empty() && !refused) return;
  // What nobody sends fills no disk, unless it was done: a node joined.
  const bool known = !trail.caller.actor.name.empty();
  if (!known && !trail.recorded && (status >= 300 || trail.id.empty())) return;
  AuditRecord record;
  record.by = trail.caller.actor;
  record.method = exchange.method();
  const Route* const route = find_route(exchange.method(), exchange.path()).route;
  if (route != nullptr && route->path == kExecIoPath && !refused) return;  // its start is recorded
  record.path =
      redacted_target(exchange.path(), exchange.query(), route == nullptr ? "" : route->query);
  if (record.path.size() > kAuditPathBytesMax) {
    record.path.resize(kAuditPathBytesMax);
    record.path += "...";
  }
  record.subject = without_secrets(trail.subject.substr(0, kSubjectBytesMax));
  record.status = status;
  record.request_id = without_secrets(trail.id);
  ports_.audit(record);
}

}  // namespace muster::agent
