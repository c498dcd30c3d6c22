#include "rollouts_mode.h"

#include <array>

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kReleaserTick = 20ms;
constexpr std::size_t kReleaserMasters = 3;

WorkloadSpec random_rollout_spec(Rng& rng) {
  const auto below = [&](std::uint64_t most) {
    return static_cast<std::uint32_t>(rng.below(most));
  };
  WorkloadSpec spec;
  spec.name = "web";
  spec.data = DataKind::None;
  spec.on_every_node = rng.chance(20);
  spec.port = rng.chance(25) ? 80 : 0;
  spec.replicas = 1 + below(spec.port != 0 ? 3 : 8);
  spec.restart.initial = rng.chance(70) ? 200ms : 5s;  // 5 s: the rollout times out first
  spec.restart.cap = 5s;
  UpdateSpec& update = spec.update.emplace();
  update.canary = rng.chance(70) ? 1 : below(4);
  update.max_surge = rng.chance(50) ? Portion{25, true} : Portion{below(3)};
  if (rng.chance(40) || update.max_surge.value == 0) update.max_unavailable = Portion{1 + below(2)};
  update.min_ready = 2s;
  update.deadline = 8s;
  update.on_failure = rng.chance(80) ? OnFailure::Revert : OnFailure::Pause;
  return spec;
}

WorkloadSpec minutely_job() {
  WorkloadSpec spec;
  spec.name = "job";
  spec.command = {"ends"};
  spec.restart.when = RestartWhen::Never;
  spec.job = JobSpec{.schedule = "* * * * *"};
  return spec;
}

}  // namespace

Releaser::Releaser(World& world, std::uint64_t seed)
    : world_(world),
      rng_(seed),
      spec_(random_rollout_spec(rng_)),
      checker_(world),
      loses_nodes_(rng_.chance(30)),
      sets_clocks_(rng_.chance(30)),
      clocks_by_(rng_.chance(70) ? 2h : -2h) {
  for (std::size_t i = 0; i < kReleaserMasters; ++i)
    world_.configure(world_.names()[i]).info.takes_workloads = false;
  world_.refuses = [](const NodeName& node, const WorkloadSpec& spec) {
    return spec.command.front() == "refused" || spec.command.front() == "refused on " + node;
  };
  world_.lasts = [this](const WorkloadSpec& spec) -> std::optional<std::pair<Duration, bool>> {
    if (spec.job) return {{rng_.below(Duration(3s)), false}};
    if (spec.command.front() == "crashes" || poisoned_)
      return {{100ms + rng_.below(Duration(1s)), true}};
    return std::nullopt;
  };
  tick();
}

void Releaser::calm() {
  on_ = false;
  poisoned_ = false;
  if (!clocks_set_.empty()) set_clocks();
  for (const NodeName& name : world_.names()) {
    if (!world_.alive(name)) world_.start(name);
  }
}

bool Releaser::once_in(std::uint64_t seconds) {
  return rng_.below(seconds * (1s / kReleaserTick)) == 0;
}

const NodeName& Releaser::any_worker() {
  const std::vector<NodeName>& names = world_.names();
  return names[kReleaserMasters + rng_.below(names.size() - kReleaserMasters)];
}

void Releaser::write(CommandBody body) {
  const NodeName& node = any_worker();
  if (world_.alive(node)) world_.write(node, std::move(body));
}

void Releaser::apply(const std::string& behaviour) {
  applied_at_ = world_.now();
  spec_.command = {behaviour, std::to_string(++count_)};
  spec_.resources.cpu_millis = behaviour == "fits nowhere" ? 1'000'000 : 0;
  write(PutWorkload{spec_});
}

void Releaser::kill_coordinator() {
  world_.at(world_.now() + rng_.below(Duration(rng_.chance(50) ? 20ms : 3000ms)), [this] {
    const NodeName leader = world_.coordinator();
    if (!on_ || leader.empty()) return;
    world_.kill_agent(leader);
    world_.at(world_.now() + rng_.below(Duration(3s)), [this, leader] {
      if (!world_.alive(leader)) world_.start(leader);
    });
  });
}

// Changes the coordinator's clock or all clocks, or changes them back.
void Releaser::set_clocks() {
  const bool back = !clocks_set_.empty();
  if (!back) clocks_set_ = rng_.chance(50) ? world_.names() : std::vector{world_.coordinator()};
  for (const NodeName& name : clocks_set_)
    world_.jump_wall_clock(name, back ? -clocks_by_ : clocks_by_);
  checker_.clocks_set(!back && clocks_set_.size() == 1 ? clocks_set_.front() : "");
  if (back) clocks_set_.clear();
}

void Releaser::disturb(const WorkloadRecord& record) {
  const WorkloadRollout& roll = record.roll;
  if (once_in(!roll.open() ? 2 : roll.pause != Pause::No ? 4 : 30)) {
    const std::array<std::string, 8> behaviours{
        "fits nowhere", "good",    "good",    "good",
        "crashes",      "crashes", "refused", "refused on " + any_worker()};
    apply(behaviours.at(rng_.below(behaviours.size())));
  }
  if (roll.open() && once_in(roll.pause == Pause::Asked ? 2 : 40))
    write(SteerRollout{"web",
                       roll.pause == Pause::Asked ? RolloutOrder::Resume : RolloutOrder::Pause});
  if (poisoned_ ? once_in(20) : roll.stage == Stage::All && once_in(30)) poisoned_ = !poisoned_;
  if (sets_clocks_ && once_in(20)) set_clocks();
  if (const NodeName& node = any_worker(); loses_nodes_ && once_in(15) && world_.alive(node)) {
    checker_.loses_power(node);
    world_.power_off(node);
    world_.at(world_.now() + rng_.below(Duration(10s)), [this, node] {
      if (!world_.alive(node)) world_.start(node);
    });
  }
}

void Releaser::tick() {
  world_.at(world_.now() + kReleaserTick, [this] { tick(); });
  const NodeName leader = world_.coordinator();
  if (leader.empty()) return;
  const ClusterState state = world_.node(leader).master()->state();
  checker_.observe(state, leader);
  if (state.nodes.size() < world_.names().size()) return;
  if (!state.jobs.contains("job") && once_in(1)) write(PutWorkload{minutely_job()});
  const auto found = state.workloads.find("web");
  const bool first = found == state.workloads.end();
  if (first || !on_) {
    const bool is_good = !first && found->second.spec.command.front() == "good" &&
                         found->second.roll.pause == Pause::No;
    if (!is_good && world_.now() - applied_at_ > 1s) apply("good");
    return;
  }
  const WorkloadRecord& record = found->second;
  const std::tuple step(record.revision, record.roll.stage, state.next_instance);
  if (std::exchange(seen_, step) != step && rng_.chance(20)) kill_coordinator();
  disturb(record);
}

}  // namespace muster::sim
