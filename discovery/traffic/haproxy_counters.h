// Turns the statistics of HAProxy's servers into the requests of an interval.
//
// A core. It remembers the last figures of one worker.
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

// Of answers to HaproxyCounters::kBackendsCommand: those with an open request or connection.
[[nodiscard]] std::set<std::string> backends_in_use(std::string_view answers);

// By address, because a reload may have renamed a server, or removed its backend.
struct ServersInUse {
  std::set<std::string> http;
  std::set<std::string> tcp;
};
[[nodiscard]] ServersInUse servers_in_use(std::string_view answers);  // to `show stat`

class HaproxyCounters {
 public:
  // One short line for each backend. Its answer says whose servers are worth reading.
  static constexpr const char* kBackendsCommand = "show stat -1 2 -1";
  // The commands for the servers of the backends that are `wanted`, and in use.
  [[nodiscard]] std::vector<std::string> commands_after(
      std::string_view backends, const std::function<bool(std::string_view backend)>& wanted);

  using OfServers = std::map<std::string, ServerCounts>;  // by server; only those in use
  // By backend: what has happened since the last call. `servers`: the answers to the commands.
  [[nodiscard]] std::map<std::string, OfServers> take(std::string_view servers);
  void on_deleted(const std::string& server) { servers_.erase(server); }  // "BACKEND/SERVER"

 private:
  struct Backend {
    std::uint64_t sessions = 0;
    int readings_due = 0;
  };
  struct Server {
    RequestCounts totals;
    std::uint64_t open = 0;
    std::array<std::uint64_t, 2> earlier_attempts{};  // TCP: their totals at the last readings
    std::uint64_t connections = 0;                    // TCP: known to have been established
    std::uint64_t responses = 0;                      // that HAProxy has timed
    double mean_ms = 0;                               // HAProxy's
    double unreported_ms = 0;  // negative after its rounding has led to too much
  };
  static void complete_tcp(Server& server, const RequestCounts& totals, RequestCounts& counts);
  static void add_time(Server& server, std::uint64_t responses, double mean_ms,
                       RequestCounts& counts);

  std::map<std::string, Backend, std::less<>> backends_;
  std::map<std::string, Server> servers_;
};

}  // namespace muster::discovery
