// Converts HAProxy's cumulative server statistics into request counts per interval.
//
// A core. It remembers the last readings of one HAProxy worker.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "discovery/traffic/request_backlog.h"

namespace muster::discovery {

// Returns the backends that have an open request or connection. `answers` is the output of
// HaproxyCounters::kBackendsCommand.
[[nodiscard]] std::set<std::string> backends_in_use(std::string_view answers);

// Servers are identified by address, because a reload may have renamed a server or removed its
// backend.
struct ServersInUse {
  std::set<std::string> http;
  std::set<std::string> tcp;
};
// `answers` is the output of `show stat`.
[[nodiscard]] ServersInUse servers_in_use(std::string_view answers);

class HaproxyCounters {
 public:
  // Prints one short line per backend, which shows whether its servers are worth reading.
  static constexpr const char* kBackendsCommand = "show stat -1 2 -1";
  // Returns the commands that read the servers of the backends that are `wanted` and in use.
  [[nodiscard]] std::vector<std::string> commands_after(
      std::string_view backends, const std::function<bool(std::string_view backend)>& wanted);

  using OfServers = std::map<std::string, ServerCounts>;  // by server; only servers in use
  // Returns the counts since the last call, by backend. `servers` is the output of the commands
  // from commands_after().
  [[nodiscard]] std::map<std::string, OfServers> take(std::string_view servers);
  void on_deleted(const std::string& server) { servers_.erase(server); }  // "BACKEND/SERVER"

 private:
  struct Backend {
    std::uint64_t sessions = 0;
    int readings_due = 0;
    std::uint64_t resends = 0;
  };
  struct Server {
    RequestCounts totals;
    std::uint64_t broken = 0;  // responses that were missing or cut short
    std::uint64_t open = 0;
    // TCP: total connection attempts at the last two readings
    std::array<std::uint64_t, 2> earlier_attempts{};
    std::uint64_t connections = 0;  // TCP: connections known to have been established
    std::uint64_t responses = 0;    // responses that HAProxy has timed
    double mean_ms = 0;             // the mean that HAProxy reports
    double unreported_ms = 0;  // negative if HAProxy's rounding has caused too much to be reported
  };
  using BrokenResponses = std::vector<std::pair<RequestCounts*, std::uint64_t>>;
  void share_resends(const BrokenResponses& broken);
  static void complete_tcp(Server& server, const RequestCounts& totals, RequestCounts& counts);
  static void add_time(Server& server, std::uint64_t responses, double mean_ms,
                       RequestCounts& counts);

  std::map<std::string, Backend, std::less<>> backends_;
  std::map<std::string, Server> servers_;
  // Resent requests that no server accounts for yet: from the reading before, and from this one.
  std::array<std::uint64_t, 2> resends_{};
};

}  // namespace muster::discovery
