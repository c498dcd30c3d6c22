// Computes "what if" plans on a dedicated thread of the coordinator.
//
// A driver (Asio). Lives on the control thread. One request runs at a time, and a few more may
// wait. Each is answered before the requesting agent times out.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include "agent/config/config.h"
#include "agent/http/asio_api_worker.h"
#include "api/response.h"
#include "api/view.h"

namespace muster::agent {

class AsioPlans {
 public:
  // `io` and `config` outlive this object.
  AsioPlans(asio::io_context& io, const Config& config) : config_(config), worker_(io, kOpenMax) {}
  ~AsioPlans() { stopping_ = true; }
  AsioPlans(const AsioPlans&) = delete;
  AsioPlans& operator=(const AsioPlans&) = delete;

  // `query` is untrusted input; see api/plans.h. `done` is called on the control thread,
  // perhaps within this call, and perhaps not at shutdown.
  void answer(std::string query, std::shared_ptr<const View> view,
              std::function<void(ApiResponse)> done);

 private:
  static constexpr int kOpenMax = 4;

  const Config& config_;
  std::atomic<bool> stopping_{false};
  AsioApiWorker worker_;  // destroyed before the members that it uses
};

}  // namespace muster::agent
