// Keeps the pings of heartbeat checks that no coordinator has taken, and hands them over later.
//
// A driver (Asio's timer). keep() is for any thread; the rest runs on the control thread. Of each
// check, the latest start and the latest end are kept, in memory.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "agent/api/http_ports.h"

namespace muster::agent {

class AsioKeptPings {
 public:
  using Write = std::function<void(WriteRequest, Done<Outcome>)>;  // `done` on the control thread

  AsioKeptPings(asio::io_context& io, Write write)
      : io_(io), write_(std::move(write)), timer_(io) {}

  [[nodiscard]] bool keep(WriteRequest request,
                          WallTime arrived);  // Pre: it is a PingCheck. False: too many wait

 private:
  using Key = std::pair<std::string, bool>;  // the check; it is a start
  struct Kept {
    WriteRequest request;
    Instant since;
  };
  void send(std::size_t most);
  void on_written(const Key& key, Instant since, const Result<Outcome>& outcome);

  asio::io_context& io_;
  Write write_;
  asio::steady_timer timer_;
  std::size_t unanswered_ = 0;
  bool has_failed_ = false;  // one of those that were sent together
  std::mutex mutex_;         // of the next two
  std::map<Key, Kept> kept_;
  bool is_sending_ = false;
};

}  // namespace muster::agent
