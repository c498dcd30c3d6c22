// A queue for low-priority work of the control thread, so that urgent events are not delayed.
//
// A driver (Asio), on one io_context's thread. The event loop runs every ready handler before it
// polls sockets and timers again, which takes seconds with thousands of agents. Work in this queue
// runs in order, for a few milliseconds at a time.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include <asio/io_context.hpp>

#include "base/time.h"

namespace muster::agent {

class AsioBacklog {
 public:
  // `on_delay` receives the current queueing delay: several times a second while the delay is
  // noticeable, and 0 when it is over. May be empty.
  AsioBacklog(asio::io_context& io, std::function<void(Duration)> on_delay)
      : io_(io), on_delay_(std::move(on_delay)) {}
  ~AsioBacklog() { *alive_ = false; }
  AsioBacklog(const AsioBacklog&) = delete;
  AsioBacklog& operator=(const AsioBacklog&) = delete;

  void add(std::function<void()> work);

 private:
  struct Waiting {
    Instant since{};
    std::function<void()> work;
  };
  void run_later();
  void run_some();
  void report(Instant now);

  asio::io_context& io_;
  std::function<void(Duration)> on_delay_;
  std::deque<Waiting> waiting_;
  bool scheduled_ = false;
  Duration reported_{0};
  Instant reported_at_{};
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace muster::agent
