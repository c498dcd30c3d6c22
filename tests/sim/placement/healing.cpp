#include "healing.h"

#include <algorithm>

#include "availability_checker.h"
#include "base/model/instance_index.h"
#include "base/quantity.h"
#include "failover/placement/instances.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kHealingMasters = 3;

std::vector<WorkloadSpec> healed_workloads(bool may_move) {
  std::vector<WorkloadSpec> specs;
  for (const std::string name : {"web", "solo", "only", "edge", "db"}) {
    WorkloadSpec& spec = specs.emplace_back();
    spec.name = name;
    spec.command = {"service"};
    spec.replicas = name == "solo" || name == "only" ? 1 : 2;
    spec.exclusive = name == "only";
    spec.stop_grace = 10s;  // kServedWithin includes a stop that takes its whole time
    if (may_move && spec.replicas == 1) spec.restart.elsewhere = true;
    spec.readiness.emplace().kind = ProbeKind::Exec;
    spec.readiness->command = {"ready"};
    if (name == "db") spec.group = GroupSpec{1, {"up"}, {"down"}, {}, 30s, {}, false};
    if (name == "db" || name == "edge")
      spec.floating_address = {"10.9.0." + std::to_string(name.front()) + "/24", "eth0"};
  }
  return specs;
}

}  // namespace

Healing::Healing(World& world, std::uint64_t seed)
    : world_(world), seed_(seed), rng_(seed), specs_(healed_workloads(seed / 6 % 2 == 0)) {
  const std::vector<NodeName>& names = world_.names();
  const bool masters_work = rng_.chance(30);
  for (std::size_t i = 0; i < kHealingMasters; ++i)
    world_.configure(names[i]).info.takes_workloads = masters_work;
  const std::size_t first = masters_work ? 0 : kHealingMasters;
  sick_ = names[first + rng_.below(names.size() - first)];
  while (other_.empty() || other_ == sick_)
    other_ = names[kHealingMasters + rng_.below(names.size() - kHealingMasters)];
  world_.listens_after = [](const WorkloadSpec& /*spec*/) { return Duration(1s); };
  world_.is_unready_on = [this](const NodeName& node, const std::string& /*workload*/) {
    return stays_unready_ && node == sick_;
  };
  world_.crashes_on = [this](const NodeName& node, const WorkloadSpec& /*spec*/) {
    return crashes_ && node == sick_;
  };
}

// An instance serves clients only if the masters list it as ready and its process really answers.
bool Healing::is_served(const ClusterState& state, const WorkloadSpec& spec) const {
  const std::vector<NodeName> nodes =
      spec.floating_address ? world_.holders_of(spec.floating_address->ip) : world_.names();
  return std::ranges::any_of(nodes, [&](const NodeName& node) {
    return std::ranges::any_of(world_.processes_on(node), [&](const auto& entry) {
      const Process& process = entry.second;
      const auto listed = state.placements.find(process.instance);
      return process.workload == spec.name && world_.answers(node, process) &&
             (!spec.group || process.promoted) && listed != state.placements.end() &&
             listed->second.status.phase == Phase::Ready && !listed->second.lost;
    });
  });
}

// True if the workload has a firing alert and cannot move: every remaining instance is on the sick
// node and has served, may have data or holds a lease there, or the member there may still be
// active. Or its demote fails there, so a disk may still be mounted.
bool Healing::is_stuck_with_alert(const ClusterState& state, const WorkloadSpec& spec) const {
  const auto is_bound = [&](const Placement* one) {
    const bool is_left_alone = one->was_ready || (one->exclusive && one->status.pid != 0);
    return one->lost || (one->node == sick_ &&
                         (keeps_data(spec) || (is_left_alone && spec.restart.elsewhere != true)));
  };
  const bool stays = std::ranges::all_of(placements_of(state, spec.name), is_bound);
  const auto cannot_release = [&](const Placement* one) {
    return one->node == sick_ && one->status.owes_release && !one->status.release_failure.empty();
  };
  return (stays || needs_operator(state, spec) ||
          std::ranges::any_of(placements_of(state, spec.name), cannot_release)) &&
         std::ranges::any_of(state.alerts, [&](const auto& one) {
           return !one.second.over && text_in(one.second.labels, "workload") == spec.name;
         });
}

bool Healing::watch(Duration time) {
  for (const WorkloadSpec& spec : specs_) served_at_[spec.name] = world_.now();
  const auto all_served = [&] {
    return std::ranges::all_of(served_at_,
                               [&](const auto& one) { return one.second == world_.now(); });
  };
  for (const Instant end = world_.now() + time; world_.now() < end || !all_served();) {
    world_.run_for(250ms);
    if (!world_.violations().empty()) return false;
    const NodeName leader = world_.coordinator();
    if (leader.empty()) continue;
    const ClusterState& state = world_.node(leader).master()->state();
    for (const WorkloadSpec& spec : specs_) {
      Instant& at = served_at_[spec.name];
      if (is_served(state, spec) || is_stuck_with_alert(state, spec)) at = world_.now();
      if (world_.now() - at <= kServedWithin) continue;
      std::string text = spec.name + " is not";
      for (const Placement* placement : placements_of(state, spec.name))
        text +=
            "; " + failover::instance_status_text(*placement) + (placement->lost ? ", lost" : "");
      const auto waits = world_.view(leader)->master->waits;
      if (waits && waits->contains(spec.name)) text += "; " + waits->at(spec.name);
      world_.report({world_.now(), "what a healthy node can run is served", text, {leader}});
      return false;
    }
  }
  return true;
}

bool Healing::await_converged(const char* rule, Duration limit) {
  const auto is_converged = [&] {
    const auto state = world_.state();
    return state && state->workloads.size() == specs_.size() && world_.disagreement().empty() &&
           std::ranges::all_of(specs_, [&](const WorkloadSpec& spec) {
             return placements_of(*state, spec.name).size() == spec.replicas;
           });
  };
  for (const Instant end = world_.now() + limit; world_.violations().empty(); world_.run_for(1s)) {
    if (is_converged()) return true;
    if (world_.now() >= end) world_.report({world_.now(), rule, world_.disagreement(), {sick_}});
  }
  return false;
}

// Every third seed has a failing program, because that is the most common fault.
void Healing::make_node_sick() {
  if (seed_ % 3 == 0) {
    (seed_ % 2 == 0 ? crashes_ : stays_unready_) = true;
    description_ = "programs " + std::string(crashes_ ? "crash" : "stay unready") + " on " + sick_;
    return;
  }
  const std::vector<Answers> all = awaited_answers();
  const Answers answers = all[seed_ / 3 % all.size()];
  const std::optional<Duration> late =
      seed_ % 3 == 1 ? std::nullopt : std::optional(500ms + rng_.below(Duration(40s)));
  world_.withhold(sick_, answers, late);
  description_ =
      std::string(answers.effect) + " is answered " +
      (late ? "after " + duration_text(std::chrono::round<std::chrono::seconds>(*late)) : "never") +
      " on " + sick_;
}

void Healing::disturb() {
  const NodeName asked = other_;
  switch (rng_.below(std::uint64_t{4})) {
    case 0: description_ += ", and " + other_ + " dies"; return world_.power_off(other_);
    case 1:
      description_ += ", and " + other_ + " is drained";
      world_.write(asked, MaintainNode{other_, Maintenance::Draining, 1h});
      return;
    case 2:
      description_ += ", and the workloads are changed";
      for (WorkloadSpec& spec : specs_) {
        spec.command.emplace_back("changed");
        spec.update.emplace().deadline = 40s;
        spec.update->on_failure = OnFailure::Revert;
        world_.write(asked, PutWorkload{spec});
      }
      return;
    default:
      description_ += ", and its programs crash once";
      for (const auto processes = world_.processes_on(sick_);
           const auto& [pid, process] : processes)
        world_.kill_process(sick_, pid);
  }
}

void Healing::cure() {
  crashes_ = stays_unready_ = false;
  world_.release_answers(sick_);
  if (!world_.alive(other_)) world_.start(other_);
}

void Healing::run() {
  world_.start_all();
  const auto all_registered = [&] {
    return world_.state() && world_.state()->nodes.size() == world_.names().size();
  };
  CHECK(world_.run_until(all_registered, 30s));
  // In most runs the sick node starts empty, so that it gets the next instances.
  const bool is_empty = rng_.chance(60);
  if (is_empty) world_.write(world_.coordinator(), MaintainNode{sick_, Maintenance::Cordoned});
  for (const WorkloadSpec& spec : specs_) world_.write(world_.coordinator(), PutWorkload{spec});
  if (!await_converged("the workloads start", 30s)) return;
  if (is_empty) world_.write(world_.coordinator(), MaintainNode{sick_, Maintenance::None});
  world_.run_for(2s + rng_.below(Duration(10s)));
  make_node_sick();
  world_.run_for(rng_.below(Duration(2s)));
  disturb();
  if (!watch(5s + rng_.below(kServedWithin))) return;
  cure();
  if (await_converged("all workloads recover when the node is healthy again", 6min))
    world_.check_acknowledged();
}

}  // namespace muster::sim
