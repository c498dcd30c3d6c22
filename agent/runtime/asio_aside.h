// Where is an answer worked out that would hold up the control thread?
//
// A driver (asio). Lives on the control thread, and has a thread of its own.
#pragma once

#include <functional>
#include <optional>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

#include "agent/api/response.h"

namespace muster::agent {

class AsioAside {
 public:
  using Done = std::function<void(ApiResponse)>;

  // `io` outlives this object. `open_max`: so much is worked at or waits.
  AsioAside(asio::io_context& io, int open_max) : io_(io), open_max_(open_max) {}

  [[nodiscard]] bool full() const { return open_ >= open_max_; }
  // `work` runs on the thread, after all that came before it; what it throws becomes a 500. `done`
  // comes on the control thread; at shutdown perhaps never. Pre: !full().
  void run(std::function<ApiResponse()> work, Done done);

 private:
  asio::io_context& io_;
  int open_max_;
  int open_ = 0;
  asio::thread_pool thread_{1};
};

}  // namespace muster::agent
