#include "failover/placement_copies.h"

#include <algorithm>
#include <tuple>

#include "base/ladder.h"

namespace muster::failover {

bool going_nowhere(const Placement& copy) {
  return copy.status.phase == Phase::Backoff || copy.status.phase == Phase::Refused ||
         (done(copy) && copy.status.failed);
}

std::uint32_t Copies::ready(const Placements& copies) {
  return static_cast<std::uint32_t>(
      std::count_if(copies.begin(), copies.end(),
                    [](const Placement* p) { return p->status.phase == Phase::Ready; }));
}

std::uint32_t Copies::proven() const {
  return ready(current) +
         static_cast<std::uint32_t>(std::count_if(
             current.begin(), current.end(), [](const Placement* p) { return succeeded(*p); }));
}

Copies sorted(const Placements& placed, const WorkloadRecord& record, const Unusual& nodes) {
  Copies copies;
  for (const Placement* copy : placed) {
    const bool runs = copy->wanted == Wanted::Run;
    // A copy that has done its work stays done wherever its node went.
    if (nodes.has_lost(*copy) && !done(*copy)) {
      if (runs) copies.lost.push_back(copy);
      continue;
    }
    if (runs && copy->replaces != 0) copies.replaced.insert(copy->replaces);
    if (!runs) {
      if (done(*copy) || !nodes.cut_off.contains(copy->node)) copies.stopping.push_back(copy);
    } else if (given_up(record, *copy) == GivenUp::There) {
      copies.moving.push_back(copy);
    } else if (copy->revision == record.revision &&
               (done(*copy) || record.spec.on_every_node || !nodes.vacated.contains(copy->node))) {
      copies.current.push_back(copy);
    } else {
      copies.old.push_back(copy);
    }
  }
  return copies;
}

const Placement* given_up_first(const Placements& among, const std::set<InstanceId>& yielding) {
  const auto rank = [&](const Placement* p) {
    return std::tuple(p->active, !going_nowhere(*p), !yielding.contains(p->instance),
                      p->status.phase == Phase::Ready, ~p->instance);
  };
  return *std::min_element(among.begin(), among.end(),
                           [&](const auto* a, const auto* b) { return rank(a) < rank(b); });
}

std::string instance_text(const Placement& copy) {
  return "instance " + std::to_string(copy.instance) + " on " + copy.node;
}

std::string how_it_is(const Placement& copy) {
  const InstanceStatus& status = copy.status;
  const std::string_view phase = copy.wanted == Wanted::Stop      ? "ending"
                                 : done(copy) && status.failed    ? "failed"
                                 : status.phase == Phase::Running ? "running, not ready"
                                 : status.phase == Phase::Backoff ? "in backoff"
                                                                  : to_text(status.phase);
  std::string text = instance_text(copy) + " is " + std::string(phase);
  const std::string& why = status.probe.empty() ? status.why : status.probe;
  if (copy.wanted == Wanted::Run && !why.empty()) text += ": " + why;
  return text;
}

}  // namespace muster::failover
