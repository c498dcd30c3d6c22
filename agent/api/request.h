// What is at hand for who answers a request?
//
// Pure. agent/api/routes.h names who answers each. Everything but the view and the agent is outside
// data.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/api/http_ports.h"
#include "agent/api/live_board.h"
#include "agent/api/query.h"
#include "agent/api/response.h"
#include "agent/api/routes.h"
#include "agent/api/view.h"
#include "alerting/matchers.h"
#include "base/error.h"
#include "base/model/command.h"
#include "base/time.h"

namespace muster::agent {

// A read that a View answers.
struct ViewRead {
  const View& view;
  const std::string& name;  // RouteMatch::name
  const Query& query;

  // Both only of a route whose source is no Agent.
  [[nodiscard]] const MasterView& master() const { return *view.master; }
  [[nodiscard]] const ClusterState& state() const { return *view.master->state; }
};

// Any other request, on a thread of the server for as long as it lasts. What waits here does so for
// as long as the server has patience: then the error says what may have happened.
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
  // Of what changes something:
  std::string id;       // the same when it is sent again
  std::string body;     // at most Route::body_bytes
  std::string subject;  // AuditRecord::subject: who answers says it
  WallTime now{};

  [[nodiscard]] virtual std::string_view path() const = 0;       // as it came, percent-encoded
  [[nodiscard]] virtual std::string_view raw_query() const = 0;  // as it came
  // Empty: it has no such header.
  [[nodiscard]] virtual std::string_view header(const char* field) const = 0;

  // Waits until the masters have taken the command, or refused it. Where one request makes several,
  // each needs an id of its own.
  virtual Result<Outcome> propose(CommandBody command, std::string command_id) = 0;
  Result<Outcome> propose(CommandBody command) { return propose(std::move(command), id); }
  // Waits for the answer to a read of the cluster's state.
  virtual ApiResponse read(ReadRequest asked) = 0;
  // Waits for the state as it is after every change that was acknowledged before.
  virtual Result<ReadAnswer> newest_state() = 0;
  // Waits for the coordinator.
  virtual ApiResponse operate(Task task) = 0;
  // Sends the state and what changes for as long as the client listens, or returns a refusal.
  virtual ApiResponse follow(LiveTopics topics) = 0;

  // What needs a library:
  // The workloads and checks of the body. InvalidArgument: every problem of it.
  [[nodiscard]] virtual Result<ApplyManifest> workloads() const = 0;
  [[nodiscard]] virtual alerting::WholeMatch whole_match() const = 0;
  // All that the masters keep, as `muster snapshot` saves it. DataLoss: it could not be loaded
  // again. Pre: view.master.
  [[nodiscard]] virtual Result<std::string> snapshot(const View& view) const = 0;
};

}  // namespace muster::agent
