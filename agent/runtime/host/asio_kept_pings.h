// Buffers the pings of heartbeat checks that no coordinator has accepted, and sends them later.
//
// A driver (Asio's timer). Any thread may call keep(); the rest runs on the control thread. For
// each check, the latest start ping and the latest end ping are buffered, in memory.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "api/http_ports.h"

namespace muster::agent {

class AsioKeptPings {
 public:
  // Submits a write, and calls its callback on the control thread.
  using Write = std::function<void(WriteRequest, Done<Outcome>)>;

  AsioKeptPings(asio::io_context& io, Write write)
      : io_(io), write_(std::move(write)), timer_(io) {}

  // Returns false if the buffer is full. Pre: the body of `request` is a PingCheck.
  [[nodiscard]] bool keep(WriteRequest request, WallTime arrived);

 private:
  using Key = std::pair<std::string, bool>;  // the check's name, and whether this is a start ping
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
  bool has_failed_ = false;  // a ping of the current batch got no answer
  std::mutex mutex_;         // guards the next two members
  std::map<Key, Kept> kept_;
  bool is_sending_ = false;
};

}  // namespace muster::agent
