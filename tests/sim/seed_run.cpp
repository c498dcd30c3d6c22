#include "seed_run.h"

#include <algorithm>
#include <utility>

#include "base/model/instance_index.h"
#include "everything.h"
#include "tests/sim/alerts/alerts_mode.h"
#include "tests/sim/alerts/page_checker.h"
#include "tests/sim/config/config_mode.h"
#include "tests/sim/leases/operations.h"
#include "tests/sim/placement/healing.h"
#include "tests/sim/rollouts/rollouts_mode.h"

namespace muster::sim {
namespace {

constexpr Duration kSlice = std::chrono::milliseconds(100);
// After the members the masters agree, and what died waits for its back-off before it runs again.
constexpr Duration kRestarts = std::chrono::seconds(27);
constexpr Duration kSteps = std::chrono::seconds(100);  // of a version that nobody promotes

bool has_leases(Mode mode) { return mode == Mode::Leases || mode == Mode::Units; }

// A unit has the same file on all nodes.
UnitFile random_unit_file(std::uint64_t seed, const std::string& unit) {
  Rng rng(seed ^ fnv1a64(unit.substr(0, unit.find('@'))));
  UnitFile file;
  if (rng.chance(75)) file.restart = rng.chance(50) ? "always" : "on-failure";
  if (rng.chance(30)) file.restart_delay = std::chrono::seconds(2);
  if (rng.chance(30)) file.start_limit_burst = 2;
  if (rng.chance(50)) file.ready_after = rng.below(std::chrono::milliseconds(500));
  file.ignores_sigterm = rng.chance(50);
  file.stop_timeout = std::chrono::seconds(3);
  return file;
}

// Somebody applies and stops workloads, through any agent that runs.
class Client {
 public:
  Client(World& world, std::uint64_t seed, Mode mode) : world_(world), rng_(seed), mode_(mode) {}
  void begin() {
    on_ = true;
    next();
  }
  void end() { on_ = false; }

 private:
  void next() {
    world_.at(
        world_.now() + exponential(std::chrono::milliseconds(50), std::chrono::seconds(2), rng_),
        [this] {
          if (!on_) return;
          ask();
          next();
        });
  }
  void ask() {
    const auto& names = world_.names();
    const NodeName& node = names[static_cast<std::size_t>(rng_.below(names.size()))];
    if (!world_.alive(node)) return;
    if (has_leases(mode_)) return ask_for_leased(node);
    WorkloadSpec spec;
    spec.name = "w" + std::to_string(rng_.below(std::uint64_t{3}));
    if (rng_.chance(15)) {
      world_.write(node, StopWorkload{spec.name});
      return;
    }
    spec.replicas = 1 + static_cast<std::uint32_t>(rng_.below(4));
    spec.command = {"service"};
    spec.resources = {100, std::uint64_t{64} << 20};
    spec.update = quick_update();
    if (rng_.chance(30)) {  // processes that die are given up and moved, never everywhere
      spec.restart.attempts = 1;
      spec.restart.moves = 100;
    }
    if (mode_ == Mode::Services) serve(spec);
    world_.write(node, PutWorkload{spec});
  }

  void serve(WorkloadSpec& spec) {
    spec.auto_port = true;
    ServiceSpec& service = spec.service.emplace();
    service.name = rng_.chance(50) ? "shared" : "";
    service.weight = 1 + static_cast<std::uint32_t>(rng_.below(std::uint64_t{3}));
    service.address = rng_.chance(50);
    service.drain = std::chrono::seconds(1);
    if (rng_.chance(30)) spec.external = {{"10.9.0." + std::to_string(service.weight), 80}};
  }

  void ask_for_leased(const NodeName& node) {
    const auto& names = world_.names();
    const NodeName& other = names[static_cast<std::size_t>(rng_.below(names.size()))];
    const std::uint64_t kind = rng_.below(std::uint64_t{4});
    WorkloadSpec spec;
    spec.name = "w" + std::to_string(kind);
    spec.command = {rng_.chance(50) ? "stubborn" : "service"};
    spec.restart.initial = std::chrono::milliseconds(200);
    spec.restart.cap = std::chrono::seconds(2);
    spec.stop_grace = std::chrono::seconds(3);
    spec.update = quick_update();
    if (rng_.chance(20)) spec.lease = std::chrono::seconds(3);
    if (rng_.chance(30)) spec.max_pause = std::chrono::seconds(4);
    spec.never_pauses = spec.max_pause == Duration{0} && rng_.chance(20);
    spec.exclusive = kind < 2;
    spec.replicas = spec.exclusive ? 1 : 2;
    if (kind != 0) spec.floating_address = {"10.9.0." + std::to_string(kind) + "/24", "eth0"};
    if (kind == 2)
      spec.group = GroupSpec{1, {"flaky"}, {"flaky"}, {}, std::chrono::seconds(5), {}, false};
    if (kind != 0 && rng_.chance(50)) spec.on_release = {"flaky"};
    spec.await_release = !spec.on_release.empty() && rng_.chance(50);
    if (mode_ == Mode::Units) {
      spec.command.clear();
      spec.driver = "systemd";
      spec.unit = spec.name + (kind == 3 ? "@.service" : ".service");
      spec.restart.attempts = 1;
      spec.restart.moves = 100;  // a unit at its start limit is moved, and never given up
    }
    const std::uint64_t what = rng_.below(std::uint64_t{20});
    world_.write(node, what == 0   ? CommandBody(StopWorkload{spec.name})
                       : what == 1 ? CommandBody(SwitchOver{"w2", other})
                       : what == 2 ? CommandBody(MaintainNode{names.back(), Maintenance::Draining,
                                                              std::chrono::seconds(5)})
                       : what == 3 ? CommandBody(MaintainNode{names.back(), Maintenance::None})
                                   : CommandBody(PutWorkload{spec}));
  }

  World& world_;
  Rng rng_;
  Mode mode_;
  bool on_ = false;
};

class SeedRun {
 public:
  SeedRun(const SeedOptions& options, bool traced)
      : options_(options), rng_(options.seed), kinds_(draw()) {
    WorldOptions world;
    world.nodes = options_.nodes != 0 ? options_.nodes : 5 + rng_.below(3);
    world.masters = options_.masters != 0 ? options_.masters : (rng_.chance(75) ? 3 : 5);
    if (options_.mode == Mode::Rollouts || options_.mode == Mode::Everything) {
      world.masters = 3;
      world.nodes = std::max<std::size_t>(world.nodes, 6);
    }
    if (options_.mode == Mode::Operations || options_.mode == Mode::Healing) {
      world.masters = 3;
      world.nodes = std::max<std::size_t>(options_.nodes, 7);
    }
    world.skewed_clocks = kinds_.contains(Fault::ClockSkew);
    world.small_snapshots = kinds_.contains(Fault::SmallSnapshots);
    world.without_margin = options_.without_margin;
    world.thaws_unconfirmed = options_.thaws_unconfirmed;
    // Two clocks differ by the bound at most.
    if (has_leases(options_.mode)) world.skew_ppm = failover::kDriftPerMille * 1000 / 2 - 50;
    world_.emplace(world, rng_.next());
    for (const NodeName& name : world_->names()) {
      if (options_.mode == Mode::Units) world_->configure(name).info.drivers = {"systemd"};
      if (has_leases(options_.mode))
        world_->configure(name).coordinator_address = {"10.9.0.9/24", "eth0"};
    }
    world_->unit_file = [seed = options_.seed](const NodeName& /*node*/, const std::string& unit) {
      return random_unit_file(seed, unit);
    };
    if (traced) world_->trace().keep();
    report_.seed = options_.seed;
    report_.nodes = world.nodes;
    report_.masters = world.masters;
    for (const Fault kind : kinds_) report_.faults.emplace_back(to_text(kind));
  }

  SeedReport run() {
    PageChecker pages(*world_);
    if (options_.mode == Mode::Operations) return run_operations();
    if (options_.mode == Mode::Healing) return run_healing();
    Faults faults(*world_, kinds_, rng_.next());
    Client client(*world_, rng_.next(), options_.mode);
    const Instant begun = world_->now();
    const Instant calm = begun + options_.time * 2 / 3;
    if (has_leases(options_.mode)) {
      world_->runs_hook = [this, calm](const NodeName& /*node*/, const agent::RunHook& order) {
        return flaky_result(order, calm);
      };
    }
    std::optional<Alarms> alarms;
    if (options_.mode == Mode::Alerts) alarms.emplace(*world_, rng_.next());
    std::optional<Releaser> releaser;
    if (options_.mode == Mode::Rollouts) releaser.emplace(*world_, rng_.next());
    if (options_.mode == Mode::Everything) return run_everything(faults);
    start_agents();
    std::optional<Configurer> configurer;
    if (options_.mode == Mode::Config) configurer.emplace(*world_, rng_.next());
    if (!configurer && !releaser) client.begin();
    if (go_on(begun + rng_.below(std::chrono::seconds(10)))) {
      faults.begin();
      if (go_on(calm)) {
        client.end();
        faults.end();
        if (alarms) alarms->calm();
        if (configurer) configurer->calm();
        if (releaser) releaser->calm();
        if (alarms) hear_out(*alarms);
        if (!alarms) converge(calm, begun + options_.time);
      }
    }
    client.end();
    finish(begun);
    return std::move(report_);
  }

 private:
  // A hook fails one time in four. It hangs only if its time ends before `calm`. From then on
  // onRelease and a final demote work, because each of their failures waits for an operator.
  std::optional<bool> flaky_result(const agent::RunHook& order, Instant calm) {
    const bool releases =
        order.hook == agent::Hook::Release || order.hook == agent::Hook::LateRelease ||
        order.hook == agent::Hook::FinalDemote || order.hook == agent::Hook::LateDemote;
    if ((releases && world_->now() >= calm) || rng_.chance(75)) return true;
    const bool hangs = world_->now() + order.timeout < calm && rng_.chance(25);
    return hangs ? std::nullopt : std::optional(false);
  }

  SeedReport run_operations() {
    const Instant begun = world_->now();
    Operations operations(*world_, options_.seed);
    operations.run();
    report_.pairs = operations.reached();
    finish(begun);
    for (Violation& one : report_.violations) one.text += " (" + operations.description() + ")";
    return std::move(report_);
  }

  SeedReport run_healing() {
    const Instant begun = world_->now();
    Healing healing(*world_, options_.seed);
    healing.run();
    finish(begun);
    for (Violation& one : report_.violations) one.text += " (" + healing.description() + ")";
    return std::move(report_);
  }

  // It ends when the two rules of AvailabilityChecker have had nothing to wait for for a while.
  SeedReport run_everything(Faults& faults) {
    const Instant begun = world_->now();
    Everything everything(*world_, rng_.next());
    start_agents();
    bool well = go_on(begun + std::chrono::seconds(6));
    faults.begin();
    well = well && go_on(begun + options_.time / 4);
    faults.end();
    everything.calm();
    const Instant calm = world_->now();
    well = well && go_on(calm + Everything::kLastFaultWithin);
    for (Instant content_since = world_->now();
         well && world_->now() - content_since < std::chrono::seconds(4);) {
      well = go_on(world_->now() + kSlice);
      if (!everything.is_satisfied()) content_since = world_->now();
      if (world_->now() - calm < 5 * AvailabilityChecker::kAlertedWithin) continue;
      missed("what runs comes to rest", "it has not");
      well = false;
    }
    report_.converged_after = seconds(world_->now() - calm);
    if (well) world_->check_acknowledged();
    finish(begun);
    return std::move(report_);
  }

  std::set<Fault> draw() {
    std::set<Fault> drawn = draw_faults(all_faults(), rng_);
    // Silences and what was posted end by the wall clock: an hour later, after a jump.
    if (options_.mode == Mode::Alerts) drawn.erase(Fault::ClockJump);
    if (options_.mode == Mode::Everything) {  // it has its own of the first; the rest is rarer
      drawn.erase(Fault::ClockJump);
      std::erase_if(drawn, [&](Fault /*kind*/) { return rng_.chance(60); });
    }
    if (options_.mode == Mode::Rollouts || options_.mode == Mode::Operations ||
        options_.mode == Mode::Healing)
      drawn.clear();  // they have their own
    return options_.faults ? *options_.faults : drawn;
  }

  // Machines are not switched on in the same moment.
  void start_agents() {
    for (const NodeName& name : world_->names()) {
      world_->at(world_->now() + rng_.below(std::chrono::seconds(2)), [this, name] {
        if (!world_->alive(name)) world_->start(name);
      });
    }
  }

  // False once something was found: what comes later says nothing.
  bool go_on(Instant until) {
    while (world_->now() < until) {
      world_->run_for(std::min(kSlice, until - world_->now()));
      if (!world_->violations().empty() || !world_->halts().empty()) return false;
    }
    return true;
  }

  // As their operator does, once processes live on, and hooks and disks work again.
  void resume_failed_rollouts() {
    const NodeName leader = world_->coordinator();
    if (leader.empty()) return;
    const ClusterState state = world_->node(leader).master()->state();
    for (const auto& [name, record] : state.workloads) {
      if (record.roll.pause == Pause::Failed)
        world_->write(leader, SteerRollout{name, RolloutOrder::Resume});
      if (record.failed_release) world_->write(leader, Acknowledge{.workload = name, .node = {}});
      // Only a repeated drain gives up a healthy member for a standby whose promotion has failed.
      const Placements members = placements_of(state, name);
      const auto active = std::ranges::find_if(members, &Placement::active);
      const auto may_take_over = [](const Placement* one) {
        return !one->active && one->failed_promotions == 0;
      };
      if (active == members.end() || members.size() < 2 ||
          std::ranges::any_of(members, may_take_over))
        continue;
      const auto node = state.nodes.find((*active)->node);
      if (node != state.nodes.end() && node->second.maintenance == Maintenance::Draining) {
        world_->write(leader,
                      MaintainNode{node->first, Maintenance::Draining, std::chrono::seconds(5)});
      }
    }
  }

  // Hooks go on failing, so an open rollout may still fail. disagreement() does not see that of a
  // workload that is unplaceable for the moment.
  [[nodiscard]] bool may_need_operator() const {
    const NodeName leader = has_leases(options_.mode) ? world_->coordinator() : "";
    return !leader.empty() &&
           std::ranges::any_of(world_->node(leader).master()->state().workloads,
                               [](const auto& entry) { return entry.second.roll.open(); });
  }

  // A new instance that has crashed may crash again, so its rollout watches it for longer.
  [[nodiscard]] Duration longest_proof() const {
    const NodeName leader = world_->coordinator();
    if (leader.empty()) return {};
    const ClusterState& state = world_->node(leader).master()->state();
    Duration longest{};
    for (const auto& [id, placement] : state.placements) {
      const auto record = state.workloads.find(placement.workload);
      if (record != state.workloads.end() && record->second.roll.open() &&
          placement.revision == record->second.revision && placement.status.restarts != 0)
        longest = std::max(longest, update_of(record->second.spec).deadline / 4);
    }
    return longest;
  }

  void converge(Instant calm, Instant end) {
    const Duration bound = membership_bounds({}, report_.nodes).down;
    const bool in_steps = options_.mode == Mode::Config || options_.mode == Mode::Rollouts;
    const Duration rest = bound + kRestarts + (in_steps ? kSteps : Duration{0});
    // A version that was put just before may not be on record yet.
    if (in_steps && !go_on(calm + std::chrono::seconds(5))) return;
    std::string apart = world_->membership_disagreement();
    std::string differ = world_->disagreement();
    Duration proof{};
    while ((!differ.empty() || may_need_operator()) &&
           world_->now() - calm < (apart.empty() ? rest + proof : bound)) {
      proof = std::max(proof, longest_proof());
      // To compare every table with every other costs the square of their number.
      const auto slices = static_cast<Duration::rep>(1 + report_.nodes / 16);
      if (!go_on(world_->now() + kSlice * slices)) return;
      if (!in_steps) resume_failed_rollouts();
      if (!apart.empty()) {
        apart = world_->membership_disagreement();
        report_.members_after = seconds(world_->now() - calm);
      }
      differ = world_->disagreement();
    }
    report_.converged_after = seconds(world_->now() - calm);
    const char* const rule = "after healing all agree within a bound";
    if (!apart.empty()) return missed(rule, apart);
    if (!expect_agreement(rule)) return;
    if (!go_on(std::max(end, world_->now() + std::chrono::seconds(5)))) return;
    if (expect_agreement("who agrees stays so while nothing happens")) world_->check_acknowledged();
  }

  // What was just decided reaches the other masters with the next heartbeat.
  bool expect_agreement(const std::string& rule) {
    const Instant last = world_->now() + std::chrono::seconds(1);
    std::string differ;
    while (!(differ = world_->disagreement()).empty() && world_->now() < last) {
      if (!go_on(world_->now() + kSlice)) return false;
    }
    if (!differ.empty()) missed(rule, differ);
    return differ.empty();
  }

  void hear_out(Alarms& alarms) {
    const auto comes = [&](const char* rule, std::string (Alarms::*wrong)() const) {
      const Instant end = world_->now() + std::chrono::seconds(90);
      // For three looks in a row: nothing that is late may undo it.
      for (int right = 0; right < 3; right = (alarms.*wrong)().empty() ? right + 1 : 0) {
        if (world_->now() >= end) return missed(rule, (alarms.*wrong)()), false;
        if (!go_on(world_->now() + std::chrono::seconds(1))) return false;
      }
      return true;
    };
    if (!comes("what fires is told", &Alarms::missed_firing_notification)) return;
    alarms.resolve_all();
    comes("whoever was told of a begin is told of its end", &Alarms::missed_resolved_notification);
  }

  void missed(const std::string& rule, const std::string& what) {
    Violation violation{world_->now(), rule, what, {}};
    for (const NodeName& name : world_->names()) {
      if (what.find(name) != std::string::npos) violation.about.push_back(name);
    }
    report_.violations.push_back(std::move(violation));
  }

  void finish(Instant begun) {
    for (const Violation& one : world_->violations().all()) report_.violations.push_back(one);
    for (const std::string& halt : world_->halts()) {
      report_.violations.push_back(
          {world_->now(), "nothing halts unexpectedly", halt, {halt.substr(0, halt.find(':'))}});
    }
    report_.virtual_seconds = seconds(world_->now() - begun);
    report_.node_seconds = world_->node_seconds();
    report_.events = world_->events();
    report_.trace_hash = world_->trace_hash();
    report_.reigns = world_->consensus().reigns();
    report_.acknowledged = world_->consensus().acknowledged();
    if (!report_.violations.empty()) {
      report_.tail = world_->trace().tail(
          options_.tail_of_all ? std::vector<NodeName>() : report_.violations.front().about,
          options_.tail);
    }
  }

  SeedOptions options_;
  Rng rng_;
  std::set<Fault> kinds_;
  std::optional<World> world_;
  SeedReport report_;
};

}  // namespace

SeedReport run_seed(const SeedOptions& options, bool traced) {
  return SeedRun(options, traced).run();
}

}  // namespace muster::sim
