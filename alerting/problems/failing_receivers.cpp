#include "alerting/problems/failing_receivers.h"

#include <algorithm>

#include "alerting/routing.h"

namespace muster::alerting {
namespace {

struct FailedDeliveries {  // to one Way::flow
  const AlertRecord* example = nullptr;
  std::string_view problem;
  WallTime since = WallTime::max();
  std::size_t alerts = 0;
};

std::map<std::uint64_t, FailedDeliveries> failed_deliveries(const ClusterState& state) {
  std::map<std::uint64_t, WallTime> accepted;
  for (const auto& [id, record] : state.alerts) {
    for (const AlertTold& told : record.told) {
      if (told.problem.empty())
        accepted[told.flow] = std::max(accepted[told.flow], told.accepted_at);
    }
  }
  std::map<std::uint64_t, FailedDeliveries> failed;
  for (const auto& [id, record] : state.alerts) {
    for (const AlertTold& told : record.told) {
      // A refusal stays on record, also when the receiver has accepted other alerts since.
      const bool outdated =
          told.accepted_at != WallTime{} && told.accepted_at < accepted[told.flow];
      if (told.problem.empty() || outdated) continue;
      // Otherwise that alert would keep itself firing.
      if (text_in(record.labels, "alertname") == "ReceiverFailing") continue;
      FailedDeliveries& one = failed[told.flow];
      one = {&record, told.problem, std::min(one.since, told.since), one.alerts + 1};
    }
  }
  return failed;
}

}  // namespace

FailingReceivers find_failing_receivers(const ClusterState& state, const Document& document,
                                        const WholeMatch& whole_match) {
  FailingReceivers found;
  for (const auto& [flow, failed] : failed_deliveries(state)) {
    for (const Way& way :
         ways_of(document, alert_of(*failed.example), whole_match, failed.example)) {
      if (way.flow != flow) continue;
      FailingReceiver& one = found[way.to->name];
      one = {way.to->receiver, std::string(failed.problem), std::min(one.since, failed.since),
             one.alerts + failed.alerts};
    }
  }
  return found;
}

}  // namespace muster::alerting
