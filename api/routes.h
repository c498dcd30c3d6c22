// Which requests does the HTTP API take, and who may send each?
//
// Pure: one table. From it come the methods of an Allow header, the role that a request needs,
// which parameters it may have and who answers it; a row that names nobody does not compile.
// docs/openapi.yaml is held against it by a test.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "api/query.h"
#include "api/response.h"
#include "base/model/identity.h"

namespace muster::agent {

// What a blocking read or a stream waits for: the part of what an agent shows that it is about.
enum class Topic {
  Members,
  Nodes,
  Workloads,
  Events,
  Keys,
  Leases,
  Tokens,
  UserCertificates,
  Silences,
  Masters,
  GossipKeys,
  Alerts,
  Services,
  Config,
  Checks,
  Sessions
};
inline constexpr std::size_t kTopics = 16;

inline constexpr std::string_view kTargetsPath = "/v1/sd/prometheus";

// Where the answer comes from.
enum class Source {
  Agent,      // what this agent knows by itself, at once
  Cluster,    // the replicated state, linearizable; any master's copy of it when asked with ?stale
  Node,       // what the node in its path knows by itself; another's comes through the coordinator
  Stream,     // server-sent events, for as long as the client listens
  Change,     // one command or more to the masters
  Operation,  // something that only the coordinator can do and that is more than a command
};

struct ViewRead;  // both in api/request.h
struct Request;

// Who answers: a function of a View, which any agent that has it may call for another...
struct FromView {
  ApiResponse (*answer)(const ViewRead& read) = nullptr;
  std::optional<Topic> waits_for{};  // for a route that takes index and wait, and for a stream
};
// ...or one that asks more of the agent, or changes something.
struct FromAgent {
  ApiResponse (*answer)(Request& request) = nullptr;
};

struct Route {
  std::string_view method;  // what GET answers, HEAD does too
  std::string_view path;    // {name} is one part of it; {key...} is all that follows, not empty
  Source source = Source::Agent;
  std::optional<Role> role;  // the least that may; nothing: whoever reaches the port
  std::string_view query;    // the parameters that it takes, separated by commas
  std::variant<FromView, FromAgent> answer;
  std::size_t body_bytes = 0;  // at most
  bool keeps_end = false;      // a longer body is accepted, and its last body_bytes are kept
};

[[nodiscard]] std::span<const Route> routes();

struct RouteMatch {
  const Route* route = nullptr;  // null: no route has this path with this method
  std::string name;              // what stood for {name} or {key...}, decoded
  bool undecodable = false;      // it cannot be decoded: `name` is as it came
};
// `path` as it came: percent-encoded, without the query.
[[nodiscard]] RouteMatch find_route(std::string_view method, std::string_view path);
// "GET, HEAD, POST": what the path takes, as in an Allow header; empty: no such path.
[[nodiscard]] std::string allowed_methods(std::string_view path);

// It is a path of api/exec.h: a POST that travels like a read.
[[nodiscard]] bool is_exec(std::string_view path);

// Who has to answer a read of this path, if its source is Node; else empty.
[[nodiscard]] std::string node_asked(std::string_view path);

// The check that this request pings; empty: it does something else.
[[nodiscard]] std::string check_pinged(std::string_view method, std::string_view path);

// Route::source; but of a service every agent knows by itself.
[[nodiscard]] Source source_of(const Route& route, const Query& query);

[[nodiscard]] constexpr bool writes(const Route& route) { return route.method != "GET"; }
// It takes ?index= and ?wait=: the answer comes when there is something new.
[[nodiscard]] constexpr bool blocks(const Route& route) {
  return route.query.find("index,wait") != std::string_view::npos;
}
// What it waits for. Pre: it blocks, or is a stream FromView.
[[nodiscard]] inline Topic topic_of(const Route& route) {
  return std::get<FromView>(route.answer).waits_for.value();
}

}  // namespace muster::agent
