// Computes API responses that would block the control thread for too long.
//
// A driver (Asio). Used on the control thread. Adds a limit on requests to an AsioWorker.
#pragma once

#include <functional>
#include <optional>

#include <asio/io_context.hpp>

#include "api/response.h"
#include "base/io/asio_worker.h"

namespace muster::agent {

class AsioApiWorker {
 public:
  using Done = std::function<void(ApiResponse)>;

  // `io` outlives this object. `open_max` limits the requests that are running or queued.
  AsioApiWorker(asio::io_context& io, int open_max) : open_max_(open_max), worker_(io) {}

  [[nodiscard]] bool full() const { return open_ >= open_max_; }
  // Runs `work` on the worker thread, after all earlier work. An exception becomes a 500 response.
  // `done` is called on the control thread, but perhaps not at shutdown. Pre: !full().
  void run(std::function<ApiResponse()> work, Done done);

 private:
  int open_max_;
  int open_ = 0;
  AsioWorker worker_;
};

}  // namespace muster::agent
