// The data and the operations that are available to the handler of an API request.
//
// Pure. api/routes.h assigns a handler to each route. Everything except the view and the
// agent is untrusted input.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "alerting/matchers.h"
#include "api/http_ports.h"
#include "api/live_board.h"
#include "api/query.h"
#include "api/response.h"
#include "api/routes.h"
#include "api/view.h"
#include "base/error.h"
#include "base/model/command.h"
#include "base/time.h"

namespace muster::agent {

// A read that can be answered from a View.
struct ViewRead {
  const View& view;
  const std::string& name;  // RouteMatch::name
  const Query& query;

  // Both are valid only for a route whose source is not Source::Agent.
  [[nodiscard]] const MasterView& master() const { return *view.master; }
  [[nodiscard]] const ClusterState& state() const { return *view.master->state; }
};

// A request that cannot be answered from a View alone. It occupies a server thread until it is
// answered. The blocking methods wait at most for the server's timeout, and their error then states
// what may have happened.
struct Request {
  Request(const HttpPorts& agent_of, const Route& its_route) : agent(agent_of), route(its_route) {}
  virtual ~Request() = default;
  Request(const Request&) = delete;
  Request& operator=(const Request&) = delete;

  const HttpPorts& agent;
  const Route& route;
  std::string name;  // RouteMatch::name
  Query query;
  Caller caller;
  // Only for requests that change something:
  std::string id;       // stays the same when the client retries
  std::string body;     // at most Route::body_bytes
  std::string subject;  // AuditRecord::subject; set by the handler
  WallTime now{};

  [[nodiscard]] virtual std::string_view path() const = 0;       // raw, percent-encoded
  [[nodiscard]] virtual std::string_view raw_query() const = 0;  // raw, percent-encoded
  // Empty if the request has no such header.
  [[nodiscard]] virtual std::string_view header(const char* field) const = 0;

  // Blocks until the masters have accepted or rejected the command. If one request proposes several
  // commands, each needs its own ID.
  virtual Result<Outcome> propose(CommandBody command, std::string command_id) = 0;
  Result<Outcome> propose(CommandBody command) { return propose(std::move(command), id); }
  // Reads the cluster state, and blocks until the response arrives.
  virtual ApiResponse read(ReadRequest asked) = 0;
  // Blocks until it can return a state that includes every change acknowledged so far.
  virtual Result<ReadAnswer> newest_state() = 0;
  // Sends the task to the coordinator, and blocks until the response arrives.
  virtual ApiResponse operate(Task task) = 0;
  // Streams the state and its changes while the client stays connected, or returns an error
  // response.
  virtual ApiResponse follow(LiveTopics topics) = 0;

  // The following methods are virtual because they need libraries that only drivers may use.
  //
  // Parses the workloads and checks in the body. Fails with an InvalidArgument that lists every
  // problem.
  [[nodiscard]] virtual Result<ApplyManifest> workloads() const = 0;
  [[nodiscard]] virtual alerting::WholeMatch whole_match() const = 0;
  // Encodes the whole cluster state, as `muster snapshot` saves it. Fails with DataLoss if the
  // result could not be loaded again. Pre: view.master.
  [[nodiscard]] virtual Result<std::string> snapshot(const View& view) const = 0;
};

}  // namespace muster::agent
