// Who sends what the cores want told, and says what came of it?
//
// A driver (alerting/receivers/curl_notifier.h). Of the control thread.
#pragma once

#include <functional>
#include <string>

#include <asio/io_context.hpp>

#include "agent/api/response.h"
#include "agent/api/view.h"
#include "agent/core/events.h"
#include "alerting/receivers/curl_notifier.h"
#include "collector/exposition/prometheus_exposition.h"

namespace muster::agent {

class AsioNotifications {
 public:
  // Pre: what is referred to outlives this object.
  AsioNotifications(asio::io_context& io, collector::Instruments& instruments, Happened happened)
      : io_(io), instruments_(instruments), happened_(std::move(happened)) {}

  void act(alerting::Deliver& effect);
  // Sends a made-up alert by each way of this receiver, once; `done` gets what each has answered.
  void test(const View& view, const std::string& receiver, std::function<void(ApiResponse)> done);

 private:
  void deliver(alerting::Deliver order, std::function<void(alerting::DeliveryOutcome)> done);

  asio::io_context& io_;
  collector::Instruments& instruments_;
  Happened happened_;
  alerting::CurlNotifier notifier_;
};

}  // namespace muster::agent
