// Passes DNS queries on to other servers, by default to the node's resolvers in /etc/resolv.conf.
//
// A driver (UDP and TCP), for the thread of PosixDnsServer, which it never blocks. Each attempt has
// its own socket, and so a random source port. If a resolver fails, refuses or is silent for a
// second, the next resolver is asked. Nothing is cached.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <string>
#include <vector>

#include <poll.h>

#include "base/io/posix_file.h"
#include "discovery/names/forwarding.h"

namespace muster::discovery {

class PosixDnsForwarder {
 public:
  static constexpr std::size_t kQueriesMax = 512;  // above this, the oldest query fails
  using Done = std::function<void(std::string response)>;

  // `done` is called once, by a later serve() or forward(). It gets SERVFAIL if no resolver
  // answers. If `servers` is empty, the node's resolvers are asked.
  void forward(std::string query, bool tcp, const std::vector<NameServer>& servers, Done done);

  [[nodiscard]] bool is_idle() const { return queries_.empty(); }
  void add_descriptors(std::vector<pollfd>& all) const;
  // `polled` points to the entries that add_descriptors() has added; forward() must not be called
  // in between. Call this every 100 ms unless the forwarder is idle.
  void serve(const pollfd* polled);

 private:
  using Clock = std::chrono::steady_clock;
  struct Attempt {
    Descriptor socket;
    std::string out;  // not sent yet
    std::string in{};
  };
  struct Query {
    std::string message;
    bool tcp = false;
    Done done;
    std::vector<NameServer> untried;
    Clock::time_point until;
    Clock::time_point next_at{};
    std::list<Attempt> attempts{};
    std::string response{};  // the best response so far
    bool is_answered = false;
  };
  [[nodiscard]] const std::vector<NameServer>& resolvers();
  static void try_next(Query& query, Clock::time_point now);
  // false if the attempt is over
  [[nodiscard]] static bool proceed(Query& query, Attempt& attempt);
  static void finish(Query& query);

  std::list<Query> queries_;
  std::vector<NameServer> resolvers_;
  Clock::time_point read_again_at_{};
};

}  // namespace muster::discovery
