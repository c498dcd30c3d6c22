// Where is "what if" worked out? On a thread of the coordinator that does nothing else.
//
// A driver (asio). Lives on the control thread. One question is worked at at a time, a few wait,
// and each ends before whoever asks has lost patience.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

#include "agent/api/response.h"
#include "agent/api/view.h"
#include "agent/config/config.h"

namespace muster::agent {

class AsioPlans {
 public:
  // Both outlive this object.
  AsioPlans(asio::io_context& io, const Config& config) : io_(io), config_(config) {}
  ~AsioPlans() { ending_ = true; }
  AsioPlans(const AsioPlans&) = delete;
  AsioPlans& operator=(const AsioPlans&) = delete;

  // `query`: as agent/api/plans.h has it; outside data. `done` comes on the control thread, perhaps
  // at once; at shutdown perhaps never.
  void answer(std::string query, std::shared_ptr<const View> view,
              std::function<void(ApiResponse)> done);

 private:
  asio::io_context& io_;
  const Config& config_;
  int open_ = 0;  // questions
  std::atomic<bool> ending_{false};
  std::optional<asio::thread_pool> thread_;  // from the first question on; ends before what it uses
};

}  // namespace muster::agent
