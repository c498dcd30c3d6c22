// Passes DNS queries on to the node's own resolvers, which /etc/resolv.conf names.
//
// A driver (UDP and TCP), for the thread of PosixDnsServer, which it never blocks. Each attempt has
// its own socket, and so a random source port. A resolver that fails, refuses or is silent for a
// second is followed by the next one. Nothing is cached.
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
  static constexpr std::size_t kQueriesMax = 512;  // with one more, the oldest fails
  using Done = std::function<void(std::string response)>;

  // `done` is called once, by a later serve() or forward(). It gets SERVFAIL if no resolver
  // answers.
  void forward(std::string query, bool tcp, Done done);

  [[nodiscard]] bool is_idle() const { return queries_.empty(); }
  void add_descriptors(std::vector<pollfd>& all) const;
  // `polled`: what add_descriptors() has added, with no forward() since. To be called every 100 ms
  // unless it is idle.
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
    std::string response{};  // the best so far
    bool is_answered = false;
  };
  [[nodiscard]] const std::vector<NameServer>& resolvers();
  static void try_next(Query& query, Clock::time_point now);
  [[nodiscard]] static bool proceed(Query& query, Attempt& attempt);  // false: it has ended
  static void finish(Query& query);

  std::list<Query> queries_;
  std::vector<NameServer> resolvers_;
  Clock::time_point read_again_at_{};
};

}  // namespace muster::discovery
