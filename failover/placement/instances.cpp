#include "failover/placement/instances.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/model/fitness.h"
#include "base/model/ladder.h"
#include "failover/state/revisions.h"

namespace muster::failover {

bool going_nowhere(const Placement& copy) {
  return copy.status.phase == Phase::Backoff || cannot_start(copy.status) ||
         (done(copy) && copy.status.failed);
}

bool Unusual::has_second(const Placement& first) const {
  return std::ranges::any_of(seconds,
                             [&](const auto& one) { return one.second == first.instance; });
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

void sort_into(Copies& copies, const Placement& copy, const WorkloadRecord& record,
               const Unusual& nodes) {
  const bool runs = copy.wanted == Wanted::Run;
  if (runs && copy.is_second && nodes.seconds.contains(copy.instance)) return;
  // An instance that has done its work stays done wherever its node went.
  if (nodes.has_lost(copy) && !done(copy)) {
    if (runs) copies.lost.push_back(&copy);
    return;
  }
  if (runs && copy.replaces != 0) copies.replaced.insert(copy.replaces);
  if (!runs) {
    if (done(copy) || !nodes.cut_off.contains(copy.node)) copies.stopping.push_back(&copy);
  } else if (given_up(record, copy) == GivenUp::There) {
    copies.moving.push_back(&copy);
  } else if (copy.revision == record.revision &&
             (done(copy) || record.spec.on_every_node || !nodes.moves(copy))) {
    copies.current.push_back(&copy);
  } else {
    copies.old.push_back(&copy);
  }
}

Copies sorted(const Placements& placed, const WorkloadRecord& record, const Unusual& nodes) {
  Copies copies;
  for (const Placement* copy : placed) sort_into(copies, *copy, record, nodes);
  return copies;
}

Budget budget_of(const WorkloadSpec& spec, std::uint32_t wanted) {
  const UpdateSpec& update = update_of(spec);
  const Portion usual = spec.on_every_node ? Portion{10, true} : Portion{};
  Budget budget{wanted, spec.on_every_node ? 0 : update.max_surge.rounded_up(wanted),
                std::min(update.max_unavailable.value_or(usual).rounded_down(wanted), wanted),
                std::min(update.canary, wanted)};
  if (budget.surge == 0 && budget.unavailable == 0) budget.unavailable = std::min(wanted, 1U);
  return budget;
}

bool is_available(const WorkloadRecord& record, const Placement& copy) {
  // Of a revision that has not come through, only what has shown itself counts. An active member
  // does: it cannot go before a new one is there, for which a standby must make room.
  const Roll& roll = record.roll;
  const bool half_done =
      roll.stable != 0 && copy.revision > roll.stable && copy.revision != record.revision;
  const bool ready = copy.status.phase == Phase::Ready;
  if (half_done)
    return ready && (copy.proof == Proof::Healthy || copy.status.standing == Standing::Active);
  return is_new(record, copy) ? copy.proof == Proof::Healthy : ready;
}

bool is_gated(const WorkloadRecord& record) {
  return record.roll.open() && record.roll.like == 0 && !update_of(record.spec).gates.empty();
}

bool stands_in(const WorkloadRecord& record, const Placement& copy) {
  return copy.revision == record.roll.stable && copy.placed_at > record.applied_at &&
         !going_nowhere(copy);
}

Tally tally_of(const WorkloadRecord& record, const Copies& copies, const Unusual& nodes) {
  Tally tally;
  for (const Placements* some : {&copies.current, &copies.old, &copies.stopping}) {
    for (const Placement* copy : *some) {
      const bool fresh = is_new(record, *copy);
      const bool ends = copy->wanted == Wanted::Stop;
      tally.fresh += fresh;
      tally.available += !ends && is_available(record, *copy);
      const bool moves = some != &copies.current && nodes.moves(*copy);
      // One that cannot start has nothing to hand over, so it needs no successor beside it.
      if (!moves || cannot_start(copy->status)) ++tally.all;
      if (moves || ends) continue;
      ++tally.staying;
      if (fresh) ++(copy->proof == Proof::Healthy ? tally.healthy : tally.unproven);
    }
  }
  return tally;
}

const Placement* given_up_first(const Placements& among, const std::set<InstanceId>& yielding) {
  const auto rank = [&](const Placement* p) {
    return std::tuple(p->active, !going_nowhere(*p), !yielding.contains(p->instance),
                      p->status.phase == Phase::Ready, ~p->instance);
  };
  return *std::min_element(among.begin(), among.end(),
                           [&](const auto* a, const auto* b) { return rank(a) < rank(b); });
}

const Placement* first_too_many(const ClusterState& state, const Placements& among,
                                const std::set<InstanceId>& yielding) {
  const auto zone_of = [&](const Placement* copy) {
    const auto node = state.nodes.find(copy->node);
    return node == state.nodes.end() ? std::string_view() : node->second.info.zone;
  };
  std::map<std::string_view, std::size_t> in_zone;
  std::map<std::string_view, std::size_t> on_node;
  for (const Placement* copy : among) {
    ++in_zone[zone_of(copy)];
    ++on_node[copy->node];
  }
  return *std::ranges::min_element(among, {}, [&](const Placement* p) {
    return std::tuple(p->active, !going_nowhere(*p), !yielding.contains(p->instance),
                      p->status.phase == Phase::Ready, ~in_zone[zone_of(p)], ~on_node[p->node],
                      ~p->instance);
  });
}

Placements crowded_standbys(const Placements& among) {
  std::map<std::string_view, std::size_t> on_node;
  for (const Placement* copy : among) ++on_node[copy->node];
  Placements crowded;
  std::ranges::copy_if(among, std::back_inserter(crowded), [&](const Placement* copy) {
    return !copy->active && on_node[copy->node] > 1;
  });
  return crowded;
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
