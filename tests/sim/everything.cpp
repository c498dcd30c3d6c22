#include "everything.h"

#include <array>

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kEverythingTick = 250ms;
constexpr std::size_t kEverythingMasters = 3;
constexpr std::array<const char*, 8> kWorkloadNames{"migrate", "web",  "api", "only",
                                                    "db",      "edge", "log", "urgent"};

void shape(WorkloadSpec& spec, Rng& rng) {
  const std::string& name = spec.name;
  spec.replicas = 1 + static_cast<std::uint32_t>(rng.below(std::uint64_t{3}));
  if (name == "web") spec.after = {"migrate"};
  if (name == "api") spec.port = 80;
  if (name == "api") spec.data = DataKind::None;
  if (name == "urgent") spec.priority = 10;
  if (name == "log" || name == "only") spec.replicas = 1;
  if (name == "db" || name == "edge") spec.replicas = 2;
  spec.on_every_node = name == "log";
  spec.exclusive = name == "only";
  if (name == "db") spec.group = GroupSpec{1, {"up"}, {"down"}, {}, 5s, {}, false};
  if (name == "db" || name == "edge" || name == "only")
    spec.floating_address = {"10.9.0." + std::to_string(name.front()) + "/24", "eth0"};
}

}  // namespace

Everything::Everything(World& world, std::uint64_t seed) : world_(world), rng_(seed) {
  const bool masters_work = rng_.chance(50);
  for (std::size_t i = 0; i < kEverythingMasters; ++i)
    world_.configure(world_.names()[i]).info.takes_workloads = masters_work;
  world_.refuses = [this](const NodeName& node, const WorkloadSpec& spec) {
    return spec.command.front() == "refused" || without_programs_.contains(node);
  };
  world_.is_never_ready = [](const WorkloadSpec& spec) { return spec.command.front() != kGood; };
  world_.lasts = [this](const WorkloadSpec& spec) -> std::optional<std::pair<Duration, bool>> {
    if (spec.job) return {{rng_.below(Duration(1s)), false}};
    if (spec.command.front() == "crashes") return {{rng_.below(Duration(1s)), true}};
    return std::nullopt;
  };
  tick();
}

const NodeName& Everything::any_node() { return world_.names()[rng_.below(world_.names().size())]; }

const NodeName& Everything::any_worker() {
  const std::vector<NodeName>& names = world_.names();
  return names[kEverythingMasters + rng_.below(names.size() - kEverythingMasters)];
}

WorkloadSpec Everything::random_spec(const std::string& name, const ClusterState& state) {
  constexpr std::array<const char*, 6> kBehaviours{kGood,       kGood,     kGood,
                                                   kNeverReady, "crashes", "refused"};
  const bool first = !state.workloads.contains(name);
  WorkloadSpec spec;
  spec.name = name;
  spec.command = {
      first || name == "migrate" ? kGood : kBehaviours.at(rng_.below(kBehaviours.size())),
      std::to_string(++applied_)};
  if (name == "migrate") {
    spec.restart.when = RestartWhen::Never;
    spec.job = JobSpec{.schedule = !first && rng_.chance(30) ? "* * * * *" : ""};
    return spec;
  }
  spec.restart.initial = 200ms;
  spec.restart.cap = 5s;
  spec.stop_grace = 3s;
  spec.readiness.emplace().period = 1s;
  spec.readiness->kind = ProbeKind::Exec;
  spec.readiness->command = {"ready"};
  UpdateSpec& update = spec.update.emplace();
  update.min_ready = 1s;
  update.deadline = name == "web" && rng_.chance(50) ? 10min : 8s;
  update.canary = rng_.chance(70) ? 1 : 0;
  update.promote = update.canary != 0 && rng_.chance(20) ? Promotion::Manual : update.promote;
  update.on_failure = rng_.chance(80) ? OnFailure::Revert : OnFailure::Pause;
  shape(spec, rng_);
  return spec;
}

CommandBody Everything::node_command() {
  const NodeName& node = any_node();
  switch (rng_.below(std::uint64_t{6})) {
    case 0: return MaintainNode{node, Maintenance::Draining, rng_.chance(50) ? Duration(5s) : 1h};
    case 1: return MaintainNode{node, Maintenance::Cordoned};
    case 2: return Rebalance{};
    case 3: return SwitchOver{rng_.chance(50) ? "db" : "edge", node};
    default: return MaintainNode{node, Maintenance::None};
  }
}

CommandBody Everything::workload_command(const std::string& name, const ClusterState& state) {
  const auto record = state.workloads.find(name);
  if (record == state.workloads.end()) return PutWorkload{random_spec(name, state)};
  switch (rng_.below(std::uint64_t{14})) {
    case 0: return StopWorkload{name};
    case 1: return RestartWorkload{name};
    case 2:
      return ScaleWorkload{name, 1 + static_cast<std::uint32_t>(rng_.below(std::uint64_t{4}))};
    case 3: return SteerRollout{name, RolloutOrder::Pause};
    case 4: return SteerRollout{name, RolloutOrder::Resume};
    case 5: return SteerRollout{name, RolloutOrder::Promote};
    case 6: return SteerRollout{name, RolloutOrder::Revert};
    case 7: return ManageWorkload{name, rng_.chance(80)};
    case 8: {
      WorkloadSpec labelled = record->second.spec;
      labelled.labels["change"] = std::to_string(++applied_);
      return PutWorkload{labelled};
    }
    default: return PutWorkload{random_spec(name, state)};
  }
}

void Everything::operate() {
  const NodeName leader = world_.coordinator();
  if (leader.empty()) return;
  const ClusterState state = world_.node(leader).master()->state();
  for (const char* name : kWorkloadNames) {
    if (applied_ < 2 * kWorkloadNames.size() && !state.workloads.contains(name) && rng_.chance(50))
      world_.write(leader, PutWorkload{random_spec(name, state)});
  }
  if (!rng_.chance(25)) return;
  const char* name = kWorkloadNames.at(rng_.below(kWorkloadNames.size()));
  world_.write(leader, rng_.chance(25) ? node_command() : workload_command(name, state));
}

void Everything::make_node_sick() {
  const std::uint64_t kind = rng_.below(std::uint64_t{5});
  if (kind == 0 && std::exchange(has_wrong_clock_, true)) return;
  const NodeName& node = kind == 1 ? any_worker() : any_node();
  sick_.insert(node);
  if (kind == 0) world_.jump_wall_clock(node, rng_.chance(50) ? 25min : -2h);
  if (kind == 1) world_.fill_disk(*full_.insert(node).first, true);
  if (kind == 2) without_programs_.insert(node);
  if (kind == 3) world_.set_link(node, false);
  if (kind == 4) world_.exhaust(node);
}

void Everything::kill() {
  const NodeName& node = any_worker();
  if (!world_.alive(node) || world_.leaving(node)) return;
  sick_.insert(node);
  rng_.chance(80) ? world_.power_off(node) : world_.leave(node);
}

// Sends a last command whose consequences the operator does not repair.
void Everything::send_last_command() {
  const NodeName leader = world_.coordinator();
  if (leader.empty() || rng_.chance(50)) return;
  const ClusterState state = world_.node(leader).master()->state();
  const auto record = state.workloads.find(rng_.chance(50) ? "web" : "urgent");
  if (record == state.workloads.end() || rng_.chance(30))
    return void(world_.write(leader, StopWorkload{"migrate"}));
  WorkloadSpec spec = record->second.spec;
  spec.command = {kNeverReady, std::to_string(++applied_)};
  spec.update->deadline = 10min;
  world_.write(leader, PutWorkload{spec});
}

void Everything::calm() {
  calm_ = true;
  for (const NodeName& node : full_) world_.fill_disk(node, true);
  send_last_command();
  const auto soon = [&] { return world_.now() + 1s + rng_.below(kLastFaultWithin - 1s); };
  if (rng_.chance(40)) world_.at(soon(), [this] { make_node_sick(); });
  if (rng_.chance(70)) world_.at(soon(), [this] { kill(); });
}

void Everything::tick() {
  world_.at(world_.now() + kEverythingTick, [this] { tick(); });
  checker_.observe(calm_);
  outages_.observe();
  if (++ticks_ % 20 == 0) {
    for (const NodeName& node : world_.names()) {
      if (world_.alive(node)) world_.check_state_directory(node);
    }
  }
  if (calm_) return;
  operate();
  if (sick_.size() < 2 && rng_.chance(1)) make_node_sick();
}

}  // namespace muster::sim
