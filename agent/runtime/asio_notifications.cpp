#include "agent/runtime/asio_notifications.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_address.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "alerting/routing.h"
#include "api/alerts.h"
#include "api/api.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

constexpr Duration kTestTimeout =
    std::chrono::seconds(4);  // an agent waits 5 s for the coordinator

alerting::Notification test_notification(const View& view, const std::string& receiver) {
  alerting::Notification notification;
  notification.receiver = receiver;
  notification.at = wall_now();
  const alerting::Alert alert{
      {{"alertname", "TestAlert"},
       {"cluster", view.cluster},
       {"node", view.self.name},
       {"severity", "info"}},
      {{"summary", "a test of receiver " + receiver},
       {"description", "This is a test from `muster alerts test`: nothing is wrong."}},
      notification.at};
  notification.group_labels = {{"alertname", "TestAlert"}};
  notification.group_key = alerting::group_key(notification.group_labels);
  notification.alerts = {{alert, fingerprint(alert.labels)}};
  notification.external_url = view.master->external_url;
  notification.idempotency_key = alerting::idempotency_key(notification, {});
  return notification;
}

}  // namespace

void AsioNotifications::deliver(alerting::Deliver order,
                                std::function<void(alerting::DeliveryOutcome)> done) {
  const auto ended = [this, to = order.to, begun = control_now(),
                      done = std::move(done)](alerting::DeliveryOutcome out) {
    const bool good = alerting::succeeded(out.status);
    const bool is_rejected = alerting::is_rejection(out.status);
    instruments_.observe("muster_notification_seconds", seconds(control_now() - begun));
    instruments_.count("muster_alerts_notifications_total",
                       {{"receiver", to->receiver}, {"outcome", good ? "accepted" : "failed"}});
    instruments_.count("muster_notifications_total", {{"receiver", to->receiver},
                                                      {"outcome", good          ? "accepted"
                                                                  : is_rejected ? "rejected"
                                                                                : "failed"}});
    if (!out.error.empty()) {
      say(Level::Warning,
          "receiver " + to->receiver +
              (good ? " took a notification, but " : " did not take a notification: ") + out.error);
    }
    asio::post(io_, [done, out = std::move(out)] { done(out); });
  };
  notifier_.deliver(std::move(order), ended);
}

void AsioNotifications::published(const View& view) {
  const ClusterState* state = view.master ? view.master->state.get() : nullptr;
  judges_alone_ = state == nullptr || (state->masters.size() <= 1 && state->nodes.size() > 1);
}

void AsioNotifications::look_at_link() {
  is_offline_ = judges_alone_ && !interface_.empty() && is_link_down(interface_);
  offline_.on_link(is_offline_, control_now());
}

void AsioNotifications::act(alerting::Deliver& effect) {
  const std::uint64_t id = effect.id;
  const std::string name = effect.to->name;
  look_at_link();
  if (!offline_.may_try(name, control_now())) {
    return asio::post(io_, [this, id] {
      happened_(DeliveryEnded{id, {0, {}, "this node's network link is down, or just back", true}});
    });
  }
  deliver(std::move(effect), [this, id, name](alerting::DeliveryOutcome outcome) {
    look_at_link();
    // Otherwise the resolved notification is all that a receiver learns of the alert.
    outcome.is_unsent = outcome.is_unsent && is_offline_;
    if (outcome.is_unsent) offline_.on_unanswered(name, control_now());
    happened_(DeliveryEnded{id, std::move(outcome)});
  });
}

void AsioNotifications::test(const View& view, const std::string& receiver,
                             const std::function<void(ApiResponse)>& done) {
  if (!view.master) return done(no_coordinator(view));
  const alerting::Receiver* found =
      alerting::find_receiver(*view.master->alerting_config, receiver);
  if (found == nullptr)
    return done(problem(Error{Code::NotFound, "no receiver is called " + in_quotes(receiver)}));
  const std::size_t count = found->integrations.size();
  if (count == 0)
    return done(problem(
        Error{Code::Conflict, "receiver " + receiver + " has no integration to send with"}));
  const auto outcomes = std::make_shared<TestOutcomes>();
  for (const alerting::Integration& one : found->integrations) {
    const auto to = std::make_shared<alerting::Integration>(one);
    to->timeout = std::min(to->timeout, kTestTimeout);
    deliver({0, to, test_notification(view, receiver)},
            [=, from = view.self.name](alerting::DeliveryOutcome outcome) {
              outcomes->emplace(to->name, std::move(outcome));
              if (outcomes->size() == count) done(test_response(from, *outcomes));
            });
  }
}

}  // namespace muster::agent
