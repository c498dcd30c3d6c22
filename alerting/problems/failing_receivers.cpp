#include "alerting/problems/failing_receivers.h"

#include <algorithm>

#include "alerting/routing.h"

namespace muster::alerting {
namespace {

struct FailedDeliveries {  // The failures of one DeliveryPath::flow.
  const AlertRecord* example = nullptr;
  std::string_view problem;
  WallTime since = WallTime::max();
  std::size_t alerts = 0;
};

std::map<std::uint64_t, FailedDeliveries> failed_deliveries(const ClusterState& state) {
  std::map<std::uint64_t, WallTime> accepted;
  for (const auto& [id, record] : state.alerts) {
    for (const NotificationRecord& delivery : record.notifications) {
      if (delivery.problem.empty())
        accepted[delivery.flow] = std::max(accepted[delivery.flow], delivery.accepted_at);
    }
  }
  std::map<std::uint64_t, FailedDeliveries> failed;
  for (const auto& [id, record] : state.alerts) {
    for (const NotificationRecord& delivery : record.notifications) {
      // Ignore a rejection if the receiver has accepted other alerts since. The record still shows
      // it.
      const bool outdated =
          delivery.accepted_at != WallTime{} && delivery.accepted_at < accepted[delivery.flow];
      if (delivery.problem.empty() || outdated) continue;
      // Ignore failed deliveries of ReceiverFailing, or that alert would keep itself firing.
      if (text_in(record.labels, "alertname") == "ReceiverFailing") continue;
      FailedDeliveries& one = failed[delivery.flow];
      one = {&record, delivery.problem, std::min(one.since, delivery.since), one.alerts + 1};
    }
  }
  return failed;
}

}  // namespace

FailingReceivers find_failing_receivers(const ClusterState& state, const AlertingConfig& config,
                                        const WholeMatch& whole_match) {
  FailingReceivers found;
  for (const auto& [flow, failed] : failed_deliveries(state)) {
    for (const DeliveryPath& path :
         delivery_paths_of(config, alert_of(*failed.example), whole_match, failed.example)) {
      if (path.flow != flow) continue;
      FailingReceiver& one = found[path.to->name];
      one = {path.to->receiver, std::string(failed.problem), std::min(one.since, failed.since),
             one.alerts + failed.alerts};
    }
  }
  return found;
}

}  // namespace muster::alerting
