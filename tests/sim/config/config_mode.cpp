#include "config_mode.h"

#include <array>

namespace muster::sim {
namespace {

constexpr Duration kConfigurerTick = std::chrono::milliseconds(100);

}  // namespace

Configurer::Configurer(World& world, std::uint64_t seed) : world_(world), rng_(seed) { tick(); }

void Configurer::write(CommandBody body) {
  const NodeName& node =
      world_.names()[static_cast<std::size_t>(rng_.below(world_.names().size()))];
  if (world_.alive(node)) world_.write(node, std::move(body));
}

void Configurer::put_agents() {
  constexpr std::array kBehaviours{"good",          "good",    "good",   "refused on n5",
                                   "refused on n1", "refused", "crashes"};
  const std::string behaviour =
      kBehaviours.at(static_cast<std::size_t>(rng_.below(kBehaviours.size())));
  write(PutConfig{"agents", {{"all.yaml", behaviour + ": " + std::to_string(++count_)}}});
}

void Configurer::put_workloads() {
  for (const Reaction reaction : {Reaction::Restart, Reaction::Signal}) {
    WorkloadSpec spec;
    spec.name = reaction == Reaction::Restart ? "restarts" : "signalled";
    spec.replicas = 3;
    spec.command = {"service"};
    spec.restart.initial = std::chrono::milliseconds(200);
    spec.restart.cap = std::chrono::seconds(2);
    spec.files["conf"] = {FileSource::Template, "web/conf"};
    spec.on_file_change = {reaction, reaction == Reaction::Signal ? "SIGHUP" : ""};
    spec.update = quick_update();
    write(PutWorkload{spec});
  }
}

void Configurer::kill_coordinator() {
  world_.at(world_.now() + rng_.below(rng_.chance(50) ? kConfigurerTick : std::chrono::seconds(30)),
            [this] {
              const NodeName leader = world_.coordinator();
              if (!on_ || leader.empty()) return;
              world_.kill_agent(leader);
              world_.at(world_.now() + rng_.below(std::chrono::seconds(3)), [this, leader] {
                if (!world_.alive(leader)) world_.start(leader);
              });
            });
}

void Configurer::tick() {
  world_.at(world_.now() + kConfigurerTick, [this] { tick(); });
  const NodeName leader = world_.coordinator();
  if (leader.empty()) return;
  const ClusterState state = world_.node(leader).master()->state();
  const Rollout& rollout = state.rollout;
  const auto once_in = [&](std::uint64_t seconds) { return rng_.below(10 * seconds) == 0; };
  if (!on_) {
    if (rollout.paused) write(SteerConfig{ConfigRolloutOrder::Resume});
    for (const auto& [name, record] : state.workloads) {  // full disks make rollouts fail
      if (record.roll.pause == Pause::Failed && once_in(5))
        write(SteerRollout{name, RolloutOrder::Resume});
    }
    if (!rollout.under_way() ||
        behaviour_of({0, 0, configuration::agents_files(state, rollout.version)}) != "good")
      return;
    world_.promoting = true;
    if (once_in(1)) write(SteerConfig{ConfigRolloutOrder::Promote});
    return;
  }
  const std::pair step(rollout.attempt, rollout.stage);
  if (std::exchange(step_, step) != step && rng_.chance(50)) kill_coordinator();
  if (once_in(rollout.under_way() ? 120 : 3)) put_agents();
  if (once_in(rollout.paused ? 2 : 60))
    write(SteerConfig{rollout.paused ? ConfigRolloutOrder::Resume : ConfigRolloutOrder::Pause});
  if (!state.kv.contains("limit") || once_in(6)) {
    write(PutKey{"limit", std::make_shared<const std::string>(std::to_string(++count_))});
  }
  if (!state.sets.contains("web") || once_in(10)) {
    write(PutConfig{"web", {{"conf", "{{key limit}} " + std::to_string(++count_) + " "}}});
  }
  if (state.kv.contains("limit") && state.sets.contains("web") && state.workloads.size() < 2 &&
      once_in(1))
    put_workloads();
}

}  // namespace muster::sim
