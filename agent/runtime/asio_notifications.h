// Sends the notifications that the cores request, and reports each outcome.
//
// A driver (alerting/receivers/curl_notifier.h). Lives on the control thread.
#pragma once

#include <functional>
#include <string>

#include <asio/io_context.hpp>

#include "agent/core/events.h"
#include "alerting/receivers/curl_notifier.h"
#include "alerting/receivers/offline_receivers.h"
#include "api/response.h"
#include "api/view.h"
#include "collector/exposition/prometheus_exposition.h"

namespace muster::agent {

class AsioNotifications {
 public:
  // `interface` has this node's address, or is empty. Pre: the referenced objects outlive this
  // object.
  AsioNotifications(asio::io_context& io, collector::Instruments& instruments,
                    std::string interface, Happened happened)
      : io_(io),
        instruments_(instruments),
        interface_(std::move(interface)),
        happened_(std::move(happened)) {}

  void published(const View& view);
  void look_at_link();  // call every few seconds

  void act(alerting::Deliver& effect);
  // Sends one test alert through each integration of the receiver. `done` gets all their outcomes.
  void test(const View& view, const std::string& receiver,
            const std::function<void(ApiResponse)>& done);

 private:
  void deliver(alerting::Deliver order, std::function<void(alerting::DeliveryOutcome)> done);

  asio::io_context& io_;
  collector::Instruments& instruments_;
  const std::string interface_;
  Happened happened_;
  bool judges_alone_ = true;  // it needs no quorum to report another node as failed
  bool is_offline_ = false;
  alerting::OfflineReceivers offline_;
  alerting::CurlNotifier notifier_;
};

}  // namespace muster::agent
