#include "agent/core/master/decision_notices.h"

#include <algorithm>
#include <string>

namespace muster::agent {
namespace {

constexpr std::size_t kNewInstancesNamedMax = 32;

}  // namespace

std::optional<Notice> DecisionNotices::of(const Command& command, const ClusterState& state) {
  const auto is = [&]<class... Kinds>() { return (holds_alternative<Kinds>(command.body) || ...); };
  if (!is.operator()<PlaceInstance, StopInstance, Activate, SetBrake>()) return std::nullopt;
  const auto* place = get_if<PlaceInstance>(&command.body);
  if (place != nullptr && place->replaces == 0 && ++new_instances_ > kNewInstancesNamedMax)
    return std::nullopt;
  // The event of an exclusive instance is followed by those of the instances that it ends.
  const auto event = std::find_if(
      state.events.rbegin(), state.events.rend(),
      [&](const EventRecord& one) { return place == nullptr || one.kind == "placed"; });
  if (event == state.events.rend()) return std::nullopt;
  return Notice{event->kind == "brake-engaged" ? Level::Warning : Level::Info,
                "decided: " + event->text(),
                {.workload = event->workload()}};
}

std::optional<Notice> DecisionNotices::summary() const {
  if (new_instances_ <= kNewInstancesNamedMax) return std::nullopt;
  return Notice{Level::Info, "decided: new instances placed, " +
                                 std::to_string(new_instances_ - kNewInstancesNamedMax) +
                                 " more; `muster why workload NAME` has the details"};
}

}  // namespace muster::agent
