#include "failover/placement/preparation.h"

#include <algorithm>

#include "base/serving/serving.h"
#include "base/text.h"
#include "failover/placement/feasibility.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"
#include "workloads/spec/unit_name.h"

namespace muster::failover {

Preparation prepare(PlanDraft& draft, const WorkloadRecord& record, const NodeName& node) {
  using State = Preparation::State;
  if (const std::string missing = what_is_missing(draft.state(), record.pins); !missing.empty())
    return {State::Waits, "there is no " + missing};
  const auto& preflight = draft.context().preflight;
  if (!preflight) return {};
  const std::optional<rpc::PreflightResult> answer = preflight(node, record);
  draft.plan().preflights[node].insert(record.spec.name);
  if (!answer) return {State::Asked, node + " prepares the start"};
  if (answer->failure.empty()) return {};
  return {answer->waits ? State::Waits : State::Refused,
          node + " cannot start it: " + answer->failure};
}

FoundUnit find_running_unit(PlanDraft& draft, const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  const ClusterState& state = draft.state();
  if (spec.unit.empty() || workloads::is_template(spec.unit) || spec.on_every_node ||
      record.replicas() != 1 || !record.homes.empty() || state.outages.contains(spec.name) ||
      !draft.occupancy().instances_of(spec.name).empty())
    return {};
  std::vector<NodeName> running;
  std::string asked;
  for (const auto& [name, node] : state.nodes) {
    if (!ever_fits(node, spec) || !draft.context().preflight || (node.cut_off && !spec.exclusive))
      continue;
    Preparation one = prepare(draft, record, name);
    if (one.state == Preparation::State::Asked ||
        (one.state == Preparation::State::Waits && spec.exclusive))
      asked = std::move(one.why);
    const auto answer = draft.context().preflight(name, record);
    if (answer && answer->unit_runs) running.push_back(name);
  }
  if (spec.exclusive && running.size() > 1)
    return {{}, spec.unit + " already runs on " + join(running, ", ") + ": stop it on all but one"};
  return {running.empty() ? NodeName() : running.front(), std::move(asked)};
}

std::string why_kept_running(PlanDraft& draft, const WorkloadRecord& record, const Placement& old) {
  const auto node = draft.state().nodes.find(old.node);
  const bool starts =
      old.revision == record.roll.stable && !is_failing(old) && !done(old) && !old.lost;
  if (!(is_ready(old) || starts) || node == draft.state().nodes.end() ||
      !ever_fits(node->second, record.spec))
    return "";
  Preparation found = prepare(draft, record, old.node);
  if (found.state == Preparation::State::Ready) return "";
  if (found.state == Preparation::State::Refused)
    draft.note_refusal({.node = old.node, .why = found.why});
  return instance_text(old) + " keeps running: " + found.why;
}

std::optional<Revision> fallback_of(const ClusterState& state, const WorkloadRecord& record) {
  std::optional<Revision> stable = stable_of(state, record);
  const std::size_t indexes = record.spec.on_every_node ? 1 : record.replicas();
  if (!stable || record.roll.rollback_to != 0 ||
      (forbids_old_code(record) && record.roll.has_run_as.size() >= indexes))
    return std::nullopt;
  const WorkloadSpec& spec = stable->spec;
  const bool same = runs_the_same(spec, record.spec) && same_contents(stable->pins, record.pins);
  if (same || spec.exclusive || spec.on_every_node != record.spec.on_every_node)
    return std::nullopt;
  return stable;
}

std::string starved_for(const PlanDraft& draft, const WorkloadSpec& spec, const NodeName& node) {
  constexpr std::size_t kExaminedMax = 1000;
  const ClusterState& state = draft.state();
  std::size_t count = 0;
  for (const auto& [name, reasons] : state.unplaceable) {
    if (++count > kExaminedMax) break;
    const auto other = state.workloads.find(name);
    if (other == state.workloads.end() || other->second.spec.priority >= spec.priority) continue;
    const auto serves = [&](const Placement* one) {
      return one->wanted == Wanted::Run && can_serve(serving_of(state, other->second.spec, *one));
    };
    if (std::ranges::none_of(draft.occupancy().instances_of(name), serves) &&
        !draft.occupancy().why_not(state.nodes.at(node), other->second.spec))
      return name;
  }
  return "";
}

}  // namespace muster::failover
