// The driver of instances whose program muster only probes and does not run (kNoDriver).
//
// It starts and stops nothing, but reports each start and stop as done.
#pragma once

#include <utility>

#include <asio/io_context.hpp>
#include <asio/post.hpp>

#include "agent/runtime/workloads/instance_driver.h"

namespace muster::agent {

class AsioStandIns : public InstanceDriver {
 public:
  AsioStandIns(asio::io_context& io, Happened happened) : io_(io), happened_(std::move(happened)) {}

  void start(const Permitted<StartProcess>& permitted) override {
    post(ProcessStarted{permitted.order().instance, permitted.order().attempt, 0, 1});
  }
  void watch(const WatchProcess& /*order*/) override {}
  void signal(const SignalProcess& order) override {
    post(ProcessExited{order.instance, order.pid, false, "it is not probed any more"});
  }

 private:
  void post(Event event) {
    asio::post(io_, [this, event = std::move(event)] { happened_(event); });
  }

  asio::io_context& io_;
  Happened happened_;
};

}  // namespace muster::agent
