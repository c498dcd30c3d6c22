// Computes API responses that would block the control thread for too long.
//
// A driver (Asio). Used on the control thread, and has one worker thread.
#pragma once

#include <functional>
#include <optional>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

#include "agent/api/response.h"

namespace muster::agent {

class AsioApiWorker {
 public:
  using Done = std::function<void(ApiResponse)>;

  // `io` outlives this object. `open_max` limits the requests that are running or queued.
  AsioApiWorker(asio::io_context& io, int open_max) : io_(io), open_max_(open_max) {}

  [[nodiscard]] bool full() const { return open_ >= open_max_; }
  // Runs `work` on the worker thread, after all earlier work. An exception becomes a 500 response.
  // `done` is called on the control thread, but perhaps not at shutdown. Pre: !full().
  void run(std::function<ApiResponse()> work, Done done);

 private:
  asio::io_context& io_;
  int open_max_;
  int open_ = 0;
  asio::thread_pool thread_{1};
};

}  // namespace muster::agent
