#include "failover/placement/instances.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/model/restart_escalation.h"
#include "failover/state/revisions.h"

namespace muster::failover {

bool SpecialCases::has_second(const Placement& first) const {
  return std::ranges::any_of(seconds,
                             [&](const auto& one) { return one.second == first.instance; });
}

std::uint32_t InstanceSets::ready(const Placements& instances) {
  return static_cast<std::uint32_t>(std::ranges::count_if(
      instances, [](const Placement* p) { return p->status.phase == Phase::Ready; }));
}

std::uint32_t InstanceSets::proven() const {
  const auto has_succeeded = [](const Placement* one) { return succeeded(*one); };
  return ready(current) + static_cast<std::uint32_t>(std::ranges::count_if(current, has_succeeded));
}

void classify_into(InstanceSets& instances, const Placement& placement,
                   const WorkloadRecord& record, const SpecialCases& nodes) {
  const bool runs = placement.wanted == Wanted::Run;
  if (runs && nodes.hidden.contains(placement.instance)) return;
  // An instance that has finished stays done, whatever happens to its node.
  if (nodes.has_lost(placement) && !done(placement)) {
    if (runs) instances.lost.push_back(&placement);
    return;
  }
  if (runs && placement.replaces != 0) instances.replaced.insert(placement.replaces);
  if (!runs) {
    if (done(placement) || !nodes.cut_off.contains(placement.node))
      instances.stopping.push_back(&placement);
  } else if (given_up(record, placement) == GivenUp::There) {
    instances.moving.push_back(&placement);
  } else if (placement.revision == record.revision &&
             (done(placement) || record.spec.on_every_node || !nodes.moves(placement))) {
    instances.current.push_back(&placement);
  } else {
    instances.old.push_back(&placement);
  }
}

InstanceSets classify(const Placements& placed, const WorkloadRecord& record,
                      const SpecialCases& nodes) {
  InstanceSets instances;
  for (const Placement* placement : placed) classify_into(instances, *placement, record, nodes);
  return instances;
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

bool is_available(const WorkloadRecord& record, const Placement& placement) {
  // In a revision whose rollout did not finish, only healthy instances count. An active member
  // counts too: it cannot stop before a new member exists, and a standby must make room for that.
  const WorkloadRollout& roll = record.roll;
  const bool half_done =
      roll.stable != 0 && placement.revision > roll.stable && placement.revision != record.revision;
  const bool ready = placement.status.phase == Phase::Ready;
  if (half_done)
    return ready && (placement.rollout_health == RolloutHealth::Healthy ||
                     placement.status.standing == Standing::Active);
  return is_new(record, placement) ? placement.rollout_health == RolloutHealth::Healthy : ready;
}

bool is_gated(const WorkloadRecord& record) {
  return record.roll.open() && record.roll.rollback_to == 0 &&
         !update_of(record.spec).gates.empty();
}

bool stands_in(const WorkloadRecord& record, const Placement& placement) {
  return placement.revision == record.roll.stable && placement.placed_at > record.applied_at &&
         !is_failing(placement);
}

Tally tally_of(const WorkloadRecord& record, const InstanceSets& instances,
               const SpecialCases& nodes) {
  Tally tally;
  for (const Placement* placement : instances.present()) {
    const bool fresh = is_new(record, *placement);
    const bool ends = placement->wanted == Wanted::Stop;
    tally.fresh += fresh;
    tally.available += !ends && is_available(record, *placement);
    const bool moves =
        nodes.moves(*placement) && !std::ranges::contains(instances.current, placement);
    // An instance that cannot start has nothing to hand over, so its successor need not overlap
    // it.
    if (!ends && (!moves || cannot_start(placement->status))) ++tally.all;
    if (moves || ends) continue;
    ++tally.staying;
    if (fresh)
      ++(placement->rollout_health == RolloutHealth::Healthy ? tally.healthy : tally.unproven);
  }
  return tally;
}

const Placement* first_to_stop(const Placements& among, const std::set<InstanceId>& yielding) {
  return std::ranges::min(among, {}, [&](const Placement* p) {
    return std::tuple(p->active, !is_failing(*p), !yielding.contains(p->instance),
                      p->status.phase == Phase::Ready, ~p->instance);
  });
}

const Placement* first_to_scale_down(const ClusterState& state, const Placements& among,
                                     const std::set<InstanceId>& yielding) {
  const auto zone_of = [&](const Placement* placement) {
    const auto node = state.nodes.find(placement->node);
    return node == state.nodes.end() ? std::string_view() : node->second.info.zone;
  };
  std::map<std::string_view, std::size_t> in_zone;
  std::map<std::string_view, std::size_t> on_node;
  for (const Placement* placement : among) {
    ++in_zone[zone_of(placement)];
    ++on_node[placement->node];
  }
  return *std::ranges::min_element(among, {}, [&](const Placement* p) {
    return std::tuple(p->active, !is_failing(*p), !yielding.contains(p->instance),
                      p->status.phase == Phase::Ready, ~in_zone[zone_of(p)], ~on_node[p->node],
                      ~p->instance);
  });
}

Placements crowded_standbys(const Placements& among) {
  std::map<std::string_view, std::size_t> on_node;
  for (const Placement* placement : among) ++on_node[placement->node];
  Placements crowded;
  std::ranges::copy_if(among, std::back_inserter(crowded), [&](const Placement* placement) {
    return !placement->active && on_node[placement->node] > 1;
  });
  return crowded;
}

std::string instance_text(const Placement& placement) {
  return "instance " + std::to_string(placement.instance) + " on " + placement.node;
}

std::string instance_status_text(const Placement& placement) {
  const InstanceStatus& status = placement.status;
  const std::string_view phase = placement.wanted == Wanted::Stop   ? "ending"
                                 : done(placement) && status.failed ? "failed"
                                 : status.phase == Phase::Running   ? "running, not ready"
                                 : status.phase == Phase::Backoff   ? "in backoff"
                                                                    : to_text(status.phase);
  std::string text = instance_text(placement) + " is " + std::string(phase);
  const std::string& why = status.probe.empty() ? status.why : status.probe;
  if (placement.wanted == Wanted::Run && !why.empty()) text += ": " + why;
  return text;
}

}  // namespace muster::failover
