#include "operations.h"

#include <algorithm>

#include "base/model/instance_index.h"
#include "tests/sim/config/config_mode.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kEpisodes = 2;
constexpr Duration kOperationsSettleWithin = 90s;

bool refounds_cluster(Operation operation) {
  return operation == Operation::Recover || operation == Operation::Restore;
}

// True if the command asks for a change of the holder.
bool moves_holder(const OperationPair& pair) {
  switch (pair.operation) {
    case Operation::Apply:
    case Operation::Restart:
    case Operation::Stop:
    case Operation::Rollback:
    case Operation::Rebalance: return true;
    case Operation::Switch: return pair.target == Target::Standby;
    case Operation::Cordon: return false;
    default: return pair.target == Target::Holder;
  }
}

// True if the pair needs a workload with standbys. An exclusive workload has neither standbys nor a
// failsafe mode.
bool needs_standby(const OperationPair& pair) {
  return pair.target == Target::Standby || pair.situation == Situation::Failsafe ||
         pair.situation == Situation::Switchover;
}

}  // namespace

Operations::Operations(World& world, std::uint64_t seed)
    : world_(world),
      rng_(seed),
      pair_(all_pairs()[seed % all_pairs().size()]),
      spec_(random_spec()),
      operator_(world, spec_, rng_.next()),
      checker_(world),
      releases_(world, spec_.name) {
  world_.on_signalled = [this] { checker_.observe(); };  // it may end before the next tick
  world_.runs_hook = [this](const NodeName& node, const agent::RunHook& hook) {
    return run_hook(node, hook);
  };
  const bool forgets_soon = rng_.chance(30);
  for (const NodeName& name : world_.names()) {
    agent::NodeOptions& options = world_.configure(name);
    options.info.takes_workloads = !options.info.master;
    if (forgets_soon) options.master.coordinator.forget_after = 3s;
  }
  lossy_ = rng_.chance(15);
}

WorkloadSpec Operations::random_spec() {
  WorkloadSpec spec;
  spec.name = "db";
  spec.command = {rng_.chance(20) ? "stubborn" : "service"};
  spec.constraints = {{"closed", false, "yes"}};
  spec.restart.initial = 200ms;
  spec.restart.cap = 2s;
  spec.stop_grace = 2s;
  spec.update = quick_update();
  if (rng_.chance(20)) spec.lease = 4s;
  spec.never_pauses = rng_.chance(10) && pair_.situation != Situation::Paused;
  spec.exclusive = !needs_standby(pair_) && rng_.chance(20);
  spec.replicas = spec.exclusive ? 1 : rng_.chance(70) ? 2 : 3;
  if (!spec.exclusive) spec.anti_affinity = {spec.name};
  if (!spec.exclusive && rng_.chance(75))
    spec.group = GroupSpec{spec.replicas - 1, {"up"}, {"down"}, {}, 5s, {}, false};
  if ((!spec.exclusive && !spec.group) || rng_.chance(50))
    spec.floating_address = {"10.9.0.1/24", "eth0"};
  if (spec.floating_address && rng_.chance(60)) {
    // Replicas that are all cut off run onAcquire after a probe that World does not follow.
    if (spec.exclusive || spec.group) spec.on_acquire = {"attach"};
    spec.on_release = {"detach"};
    spec.await_release = rng_.chance(50);
  }
  return spec;
}

// onAcquire does not fail, because it also runs again for a healthy holder.
std::optional<bool> Operations::run_hook(const NodeName& node, const agent::RunHook& hook) {
  const bool fails = hooks_fail_ && hook.hook != agent::Hook::Acquire && rng_.chance(40);
  releases_.on_hook(node, hook, !fails);
  return fails && rng_.chance(25) ? std::nullopt : std::optional(!fails);
}

void Operations::run() {
  world_.start_all();
  tick();
  if (!settle()) return;
  for (int episode = 0; episode < kEpisodes && operator_.has_all_masters(); ++episode) {
    if (episode != 0) pair_ = all_pairs()[rng_.below(all_pairs().size())];
    if (!play_episode()) return;
  }
}

void Operations::tick() {
  checker_.observe();
  releases_.observe();
  world_.at(world_.now() + 5ms, [this] { tick(); });
}

bool Operations::has_no_violation() const {
  return world_.violations().empty() && world_.halts().empty();
}

bool Operations::settle() {
  const Instant end = world_.now() + kOperationsSettleWithin;
  std::string wrong;
  for (int converged = 0; converged < 3; converged = wrong.empty() ? converged + 1 : 0) {
    operator_.clean_up();
    world_.run_for(500ms);
    if (!has_no_violation()) return false;
    wrong = world_.disagreement();
    if (wrong.empty() && !holder_of(world_, spec_)) wrong = "no instance serves";
    if (wrong.empty() || world_.now() < end) continue;
    world_.report({world_.now(), "after healing all agree within a bound", wrong, {}});
    return false;
  }
  return true;
}

bool Operations::play_episode() {
  operator_.save_snapshot();
  is_rolled_back_ = world_.state()->workloads.at(spec_.name).roll.rollback_to != 0;
  const bool has_history = refounds_cluster(pair_.operation) && rng_.chance(70);
  if (has_history && !change_after_snapshot()) return false;
  if (!find_roles()) return true;
  const LinkQuality calm = world_.network().quality();
  if (lossy_) {
    LinkQuality bad = calm;
    bad.loss_percent = bad.duplicate_percent = bad.spike_percent = 3;
    bad.spike = 400ms;
    world_.network().set_quality(bad);
  } else if (is_holder_wanted()) {
    checker_.watch(spec_, *holder_);
  }
  // The snapshot does not contain the exclusive instance that runs now.
  if (has_history && spec_.exclusive && pair_.operation == Operation::Restore)
    checker_.allow_demotion();
  hooks_fail_ = rng_.chance(50);
  if (create_situation()) {
    reached_.push_back(description());
    give_command();
  }
  if (rng_.chance(20)) add_fault();
  world_.run_for(rng_.below(8s));
  heal();
  hooks_fail_ = false;
  world_.network().set_quality(calm);
  const bool converged = has_no_violation() && settle();
  checker_.allow_demotion();
  return converged;
}

// Makes a change that the snapshot does not contain.
bool Operations::change_after_snapshot() {
  if (!find_roles()) return true;
  operator_.write(spec_.exclusive ? CommandBody(RestartWorkload{spec_.name})
                                  : CommandBody(SwitchOver{spec_.name, standby_}));
  return settle();
}

bool Operations::find_roles() {
  holder_ = holder_of(world_, spec_);
  if (!holder_) return false;
  members_.clear();
  standby_.clear();
  for (const auto state = world_.state();
       const Placement* one : placements_of(*state, spec_.name)) {
    if (one->wanted == Wanted::Stop || one->lost) continue;
    members_.insert(one->node);
    if (one->node != holder_->node) standby_ = one->node;
  }
  return !standby_.empty() || !needs_standby(pair_);
}

// True if the masters still want the holder to run with its lease. An earlier command may have
// stopped the holder, which takes a while to exit.
bool Operations::is_holder_wanted() const {
  const auto state = world_.state();
  const auto record = state->placements.find(holder_->process.instance);
  return record != state->placements.end() && record->second.leased() &&
         record->second.wanted == Wanted::Run &&
         (spec_.exclusive || record->second.status.standing == Standing::Active);
}

bool Operations::is_holder_acting() const {
  const std::optional<Holder> now = holder_of(world_, spec_);
  return now && now->node == holder_->node;
}

bool Operations::create_situation() {
  const Duration lease = lease_of(spec_);
  const NodeName& holder = holder_->node;
  switch (pair_.situation) {
    case Situation::Failsafe:
    case Situation::Healing:
      world_.partition(members_);
      if (spec_.exclusive) checker_.allow_demotion();
      world_.run_for(lease + rng_.below(5s));
      if (pair_.situation == Situation::Failsafe) return is_holder_acting();
      world_.heal();
      world_.run_for(rng_.below(1500ms));
      return true;
    case Situation::NoQuorum:
      if (spec_.exclusive) checker_.allow_demotion();
      world_.power_off("n2");
      world_.power_off(rng_.chance(50) ? "n1" : "n3");
      world_.run_for(lease + rng_.below(2s));
      return world_.coordinator().empty();
    case Situation::Paused:
      checker_.allow_demotion();
      for (const NodeName& node : rng_.chance(50) ? world_.names() : std::vector{holder})
        world_.partition({node});
      world_.run_for(lease * 3 / 4 + rng_.below(lease / 2));
      if (rng_.chance(50)) world_.mend_partition({"n1"});
      return !is_holder_acting() && world_.processes_on(holder).contains(holder_->process.pid);
    case Situation::Extended:
      world_.restart(holder);
      world_.run_for(lease + rng_.below(1s));
      world_.at(world_.now() + rng_.below(4s), [this, holder] {
        if (!world_.alive(holder)) world_.start(holder);
      });
      return !world_.alive(holder) && is_holder_acting();
    case Situation::Switchover:
      checker_.allow_demotion();
      operator_.write(SwitchOver{spec_.name, standby_});
      return world_.run_until([&] { return !is_holder_acting(); }, 1s) && !holder_of(world_, spec_);
  }
  return false;
}

void Operations::give_command() {
  NodeName node;
  if (pair_.target == Target::Holder) node = holder_->node;
  if (pair_.target == Target::Standby) node = standby_;
  if (pair_.target == Target::Bystander) {
    const auto is_member = [&](const NodeName& name) { return members_.contains(name); };
    node = *std::ranges::find_if_not(world_.names().rbegin(), world_.names().rend(), is_member);
  }
  // A bystander may have received a replacement instance, which a switchover can choose.
  const bool has_standby =
      pair_.operation == Operation::Switch && !world_.processes_on(node).empty();
  // Scaling applies the spec again, which failing hooks may have rolled back.
  const bool releases = pair_.operation == Operation::Scale && is_rolled_back_;
  // The lease of a replica expires without the standby's promise. The checker sees that only in a
  // group, whose member is then paused.
  const bool ends_failsafe = pair_.situation == Situation::Failsafe && !spec_.group &&
                             pair_.operation == Operation::StopAgent &&
                             pair_.target == Target::Standby;
  if (moves_holder(pair_) || has_standby || releases || ends_failsafe) checker_.allow_demotion();
  operator_.carry_out(pair_.operation, node);
}

// Powers off a member, or cuts it off for a moment.
void Operations::add_fault() {
  world_.run_for(rng_.below(2s));
  const NodeName victim = standby_.empty() || rng_.chance(50) ? holder_->node : standby_;
  if (victim == holder_->node) checker_.allow_demotion();
  if (rng_.chance(50)) return world_.power_off(victim);
  world_.partition({victim});
  world_.run_for(rng_.below(3s));
  world_.mend_partition({victim});
}

// Repairs the network. In some runs the masters reach the standbys long before they reach the
// holder.
void Operations::heal() {
  const bool cut = pair_.situation == Situation::Failsafe || pair_.situation == Situation::Paused;
  world_.heal();
  if (cut && rng_.chance(40)) {
    checker_.allow_demotion();
    for (const char* master : {"n1", "n2", "n3"}) {
      world_.cut(master, holder_->node);
      world_.cut(holder_->node, master);
    }
    world_.run_for(rng_.below(refounds_cluster(pair_.operation) ? 20s : 8s));
    world_.heal();
  }
  world_.run_for(rng_.below(3s));
}

}  // namespace muster::sim
