// Sends the notifications that the cores request, and reports each outcome.
//
// A driver (alerting/receivers/curl_notifier.h). Lives on the control thread.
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
  // Pre: the referenced objects outlive this object.
  AsioNotifications(asio::io_context& io, collector::Instruments& instruments, Happened happened)
      : io_(io), instruments_(instruments), happened_(std::move(happened)) {}

  void act(alerting::Deliver& effect);
  // Sends one test alert through each integration of the receiver. `done` gets all their outcomes.
  void test(const View& view, const std::string& receiver, std::function<void(ApiResponse)> done);

 private:
  void deliver(alerting::Deliver order, std::function<void(alerting::DeliveryOutcome)> done);

  asio::io_context& io_;
  collector::Instruments& instruments_;
  Happened happened_;
  alerting::CurlNotifier notifier_;
};

}  // namespace muster::agent
