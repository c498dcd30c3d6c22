// What does the HTTP server ask of the agent?
//
// Plain values and functions, so that the server knows no Node and Node knows no server. Every
// function is called on the server's threads, several at once; every `done` comes on any thread, at
// most once, possibly never (at shutdown).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "api/history.h"
#include "api/logs.h"
#include "api/response.h"
#include "api/view.h"
#include "api/web_ui.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/model/command.h"
#include "base/model/identity.h"
#include "base/model/rpc.h"
#include "base/setting.h"
#include "collector/exposition/scrape.h"
#include "collector/history/history_series.h"

namespace muster::agent {

// Who asks, once that is known.
struct Caller {
  Actor actor;
  Role role = Role::Admin;
  // The bearer token that proved it, a secret: whoever answers for a forwarded request checks it
  // once more. Empty: there was none.
  std::string authorization;
};
// Its members are admins of an agent without identity. The package creates it.
inline constexpr const char* kAdminGroup = "muster-admin";
inline constexpr const char* kLocalAdminRemedy =
    "run this as root, or as a member of the group muster-admin";

// What a request came with.
struct Credentials {
  std::string_view authorization;           // of the header of this name
  std::string address;                      // of the client, numeric, without a port
  std::optional<UserIdentity> certificate;  // that the client proved to have
  std::string pinged{};  // the check that the request pings; empty: it does something else
};

struct WriteRequest {
  CommandBody body;
  std::string id;  // the same on a retry: then it is done once
  Caller caller;
  std::uint64_t asked = 0;        // Command::asked
  std::size_t request_bytes = 0;  // as the client has sent it
};
struct ReadRequest {
  std::string path;
  std::string query;
  Caller caller;
};
// The state as it is after every write that was acknowledged before the read came, for the server
// to answer from; or the answer of the one who has that state.
using ReadAnswer = std::variant<std::shared_ptr<const View>, ApiResponse>;

struct ChangeMasters {
  rpc::MasterChange change = rpc::MasterChange::Add;
  NodeName name;  // Transfer: empty lets the coordinator choose
};
struct JoinNode {
  std::string body;  // JSON; holds a secret
};
struct RotateAuthority {};
struct RotateGossipKeys {};
using Task = std::variant<ChangeMasters, JoinNode, RotateAuthority, RotateGossipKeys,
                          rpc::CertifyUser>;  // the last without who asks
struct TaskRequest {
  Task task;
  std::string id;
  Caller caller;
};

struct NewSecret {     // of a token
  std::string id;      // public
  std::string secret;  // the whole token, as it is shown once
  std::string sha256;  // what the masters keep of it
};

// One line of the audit log: who did what, from where, with which outcome.
struct AuditRecord {
  Actor by;
  std::string method;
  std::string path;     // with its query
  std::string subject;  // what it is about where the path does not say: "node n4"; never a secret
  int status = 0;
  std::string request_id;
  std::uint64_t skipped = 0;  // requests of this caller since its last line (audit_limits.h)
};

template <class Value>
using Done = std::function<void(Result<Value>)>;

struct HttpPorts {
  std::function<std::shared_ptr<const View>()> view;  // the newest published; never null
  // The whole body of /metrics, compressed if that is asked for. InvalidArgument: no such
  // collector.
  std::function<Result<std::string>(const collector::ScrapeRequest&)> metrics;
  // How long ago this master heard the leader; nothing: not since its start, or it is no master.
  std::function<std::optional<Duration>()> since_leader;
  std::function<Result<LogText>(InstanceId, const LogQuery&)> log_read;
  std::function<std::vector<StoredLog>()> logs_kept;

  // Both left out, or Unavailable: no history is recorded.
  std::function<Result<HistoryRead>(const HistoryQuery&)> history;
  std::function<Result<std::set<std::string>>()> history_series;
  std::function<std::vector<Setting>()> settings;    // may be left out
  std::function<collector::InstanceUsages()> usage;  // likewise
  std::function<collector::Measured()> measured;     // the newest value of each history series
  std::function<ApiResponse()> diagnose;             // likewise; takes two seconds at most
  PageOptions page;
  // A read of kLivePath with this query, from this master's own state however old that is.
  std::function<void(std::string query, Done<ApiResponse>)> live_here;

  // Fails with PermissionDenied when nobody is known by these, Unavailable when that cannot be
  // found out now. Left out in a plain cluster.
  std::function<Result<Caller>(const Credentials&)> authenticate;
  // In a plain cluster: the caller for a user of this machine, without its address. Left out with
  // `insecure`: then everybody who reaches the port is an admin.
  std::function<Caller(std::optional<std::uint32_t> user)> local_caller;
  // This body of a request to join has a token that is good now, as far as is known here. May be
  // left out.
  std::function<bool(const std::string& body)> knows_join_token;

  std::function<void(WriteRequest, Done<Outcome>)> write;
  std::function<void(ReadRequest, Done<ReadAnswer>)> read;
  // Something large is moving between this agent and another, so an answer may only be slow. May be
  // left out.
  std::function<bool()> is_transferring;
  std::function<void(health::TtlUpdated)> update_ttl;  // of a check that runs on this node
  // Writes this PingCheck as soon as a coordinator answers. False: too many wait. May be left out.
  std::function<bool(WriteRequest, WallTime arrived)> keep_ping;
  // Calls `ask` at once; the agent takes its writes and reads in one turn. May be left out.
  std::function<void(const std::function<void()>& ask)> together;
  std::function<void(TaskRequest, Done<ApiResponse>)> operate;
  std::function<Result<NewSecret>(const TokenRecord&)> new_secret;  // left out: no identity

  std::function<void(const AuditRecord&)> audit;                    // may be left out
  std::function<void(const std::string& metric, double by)> count;  // may be left out
  // Not all that `from` has posted was taken: its sender may tell nobody. May be left out.
  std::function<void(const std::string& from, const std::string& why)> refused_alerts;
};

}  // namespace muster::agent
