// The routes of Consul's HTTP API, and the interface between their handlers and the agent.
//
// Pure. There is one route table for services and checks, and one for keys and sessions. A request
// that is in neither is tried as a read of agent/consul/reads.h. Everything else gets 501, because
// Consul's clients interpret 404 as "does not exist".
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "api/http_ports.h"
#include "api/query.h"
#include "api/response.h"
#include "api/view.h"
#include "base/error.h"
#include "base/model/command.h"
#include "base/time.h"

namespace muster::agent {

// One admitted request. A handler never blocks: it either responds, or starts one asynchronous step
// and continues in the callback. All methods and callbacks run on the Consul server's thread. A
// callback is dropped if the request has already been answered, for example after a timeout.
// Without a coordinator, propose() and read() retry for a few seconds.
class ConsulCall {
 public:
  ConsulCall() = default;
  virtual ~ConsulCall() = default;
  ConsulCall(const ConsulCall&) = delete;
  ConsulCall& operator=(const ConsulCall&) = delete;

  std::string name;  // the part of the path after the route's prefix, decoded
  Query query;
  std::string body;         // at most ConsulRoute::body_bytes
  Caller caller;            // unnamed if the route requires no role
  std::string id;           // 32 random hexadecimal digits; empty for a read
  std::string subject;      // AuditRecord::subject; set by the handler
  bool is_routine = false;  // the request repeats a known state, so a success is not audited

  [[nodiscard]] virtual const View& view() const = 0;  // the latest; valid until the next step
  [[nodiscard]] virtual Instant now() const = 0;
  [[nodiscard]] virtual std::optional<Duration> since_leader() const = 0;  // as in HttpPorts
  virtual void answer(ApiResponse response) = 0;

  // Submits a command to the coordinator on behalf of the caller. The command is applied at most
  // once, even if the coordinator changes. Pre: the route writes.
  virtual void propose(CommandBody command, Done<Outcome> then) = 0;
  // Updates a TTL check that runs on this node. Pre: the route writes.
  virtual void update_ttl(health::TtlUpdated update) = 0;
  // A linearizable GET of muster's own API on behalf of the caller. With `index` and `wait` in
  // `raw_query`, a coordinator on another node holds the read for up to 4 s and then answers 304.
  virtual void read(std::string path, std::string raw_query,
                    std::function<void(ApiResponse)> then) = 0;
  // Calls `then` when `should_resume` is true for this agent's view, or after `wait`.
  // `should_resume` is called for every new view and must be cheap.
  virtual void hold(Duration wait, std::function<bool(const View&)> should_resume,
                    std::function<void()> then) = 0;
};
using ConsulCallPtr = std::shared_ptr<ConsulCall>;

struct ConsulRoute {
  std::string_view method;
  std::string_view path;     // if it ends with a slash, ConsulCall::name follows
  std::optional<Role> role;  // the minimum role; nullopt if no token is needed
  std::string_view query;    // parameters whose values the audit log shows, separated by commas
  void (*handle)(const ConsulCallPtr& call) = nullptr;
  std::size_t body_bytes = std::size_t{64} << 10;  // the size limit

  [[nodiscard]] bool writes() const { return method != "GET"; }  // needs consul.write
};

[[nodiscard]] std::span<const ConsulRoute> consul_catalog_routes();
[[nodiscard]] std::span<const ConsulRoute> consul_kv_routes();

// Returns null if no table has the route. `path` is raw: percent-encoded, without the query.
[[nodiscard]] const ConsulRoute* find_consul_route(std::string_view method, std::string_view path);
// Like Query::parse(), but a plus sign is a space.
[[nodiscard]] Result<Query> parse_consul_query(std::string_view raw);
// Returns an error response if the query names another data center, namespace, partition or peer,
// or has a filter expression. Ignoring such a parameter would give a wrong result.
[[nodiscard]] std::optional<ApiResponse> refuse_unsupported(const Query& query, const View& view);
// How long a blocking query may be held. Fails with InvalidArgument.
[[nodiscard]] Result<Duration> consul_wait(const Query& query);

[[nodiscard]] ApiResponse consul_unsupported(std::string_view what);  // 501
// Maps an error to the status that Consul's clients expect: 500 if a retry may help, and never 404.
[[nodiscard]] ApiResponse consul_error(const Error& error);
// The same for an error response of muster's own API, as ConsulCall::read() returns it.
[[nodiscard]] ApiResponse consul_error(const ApiResponse& refusal);

}  // namespace muster::agent
