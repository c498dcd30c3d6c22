#include "week.h"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <utility>

#include <malloc.h>
#include <nlohmann/json.hpp>

#include "tests/sim/config/config_mode.h"
#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kWeekMasters = 5;
constexpr std::size_t kMeasuredAgents = 8;  // the first workers, which no act removes
constexpr Duration kActMax = 180s;
constexpr Duration kRestAfterReturns = 3 * health::kInstabilityHalfLife;

double thread_seconds() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

class Week {
 public:
  explicit Week(const WeekPlan& plan)
      : plan_(plan),
        world_({.nodes = plan.nodes, .masters = kWeekMasters, .link = {}, .disk = {}, .swim = {}},
               plan.seed) {
    for (const NodeName& name : world_.names()) {
      Brakes& brakes = world_.configure(name).master.coordinator.brakes;
      brakes.moves_per_minute = 0;  // this limit would dominate the measurement
      brakes.within = 20s;          // each loss is counted separately
    }
    world_.around_turn = [this](HostId id, const std::function<void()>& handle) {
      if (id >= used_.size()) return handle();
      const double before = thread_seconds();
      handle();
      const double took = thread_seconds() - before;
      used_[id] = {used_[id].seconds + took, std::max(used_[id].longest, took),
                   used_[id].events + 1};
    };
  }

  WeekFigures run() {
    act("start", [&] { world_.start_all(); });
    act("deployment", [&] { deploy(1, "service"); });
    world_.run_for(kRestAfterReturns);
    act("idle", [&] { world_.run_for(20s); });
    lose("node lost", last(1));
    act("coordinator lost", [&] { world_.power_off(gone_ = world_.coordinator()); });
    act("master back", [&] { world_.start(gone_); });
    act("roll-outs", [&] { deploy(10, "newer"); });
    act("drain", [&] { drain(world_.names()[plan_.nodes / 2]); });
    act("agents restarted", [&] { restart_agents(); });
    act("partition", [&] { cut_off(last(plan_.nodes / 10)); });
    world_.run_for(kRestAfterReturns);
    lose("30 % lost", last(plan_.nodes * 30 / 100));
    // Lose other nodes now: those 30 % have come back empty, and nodes without instances do not
    // engage the brake.
    std::vector<NodeName> busy = last(plan_.nodes * 75 / 100);
    busy.resize(plan_.nodes * 45 / 100);
    brake(busy);
    if (figures_.failure.empty()) end();
    return figures_;
  }

 private:
  struct Used {
    double seconds = 0;
    double longest = 0;
    double events = 0;
  };

  [[nodiscard]] std::vector<NodeName> last(std::size_t count) const {
    return {world_.names().end() - static_cast<std::ptrdiff_t>(count), world_.names().end()};
  }
  [[nodiscard]] const ClusterState* state() const {
    const NodeName leader = world_.coordinator();
    return leader.empty() ? nullptr : &world_.node(leader).master()->state();
  }
  void expect(const std::string& what, const std::function<bool()>& holds) {
    for (const Instant end = world_.now() + kActMax; figures_.failure.empty() && !holds();) {
      world_.run_for(50ms);
      figures_.failure = world_.violation();
      if (world_.now() > end)
        figures_.failure = "not in time: " + what + "; " + world_.disagreement();
    }
  }
  void write(CommandBody body) {
    asked_.push_back(world_.write(world_.coordinator(), std::move(body)));
  }
  void await_writes() {
    for (const std::uint64_t request : std::exchange(asked_, {})) {
      expect("a write", [&] { return world_.write_result(request).has_value(); });
      const auto result = world_.write_result(request);
      if (result && !*result) figures_.failure = "refused: " + result->error().text;
    }
  }

  // True if the masters know which nodes are alive, and the wanted number of instances is ready.
  [[nodiscard]] bool is_converged() const {
    const ClusterState* const known = state();
    if (known == nullptr || known->nodes.size() != plan_.nodes) return false;
    for (const auto& [name, node] : known->nodes) {
      if ((node.state == NodeState::Alive) != world_.alive(name)) return false;
    }
    std::size_t wanted = 0;
    for (const auto& [name, workload] : known->workloads) {
      if (workload.roll.open()) return false;
      wanted += workload.spec.replicas;
    }
    std::size_t ready = 0;
    for (const auto& [id, placement] : known->placements)
      ready += placement.wanted == Wanted::Run && !placement.lost &&
                       placement.status.phase == Phase::Ready
                   ? 1U
                   : 0U;
    return ready == wanted;
  }

  void act(const std::string& name, const std::function<void()>& what) {
    if (!figures_.failure.empty()) return;
    std::ranges::fill(used_, Used{});
    const Instant begun = world_.now();
    what();
    await_writes();
    expect(name, [&] { return is_converged(); });
    ActFigures figures{name, seconds(world_.now() - begun)};
    for (std::size_t id = 0; id < used_.size(); ++id) {
      if (id >= kWeekMasters) {
        figures.agent_cpu_seconds += used_[id].seconds / kMeasuredAgents;
        figures.agent_events += used_[id].events / kMeasuredAgents;
        continue;
      }
      figures.master_cpu_seconds = std::max(figures.master_cpu_seconds, used_[id].seconds);
      figures.master_events = std::max(figures.master_events, used_[id].events);
      figures.longest_turn_seconds = std::max(figures.longest_turn_seconds, used_[id].longest);
    }
    figures_.acts.push_back(figures);
  }

  // Applies every `every`th workload. Most have two instances. One in 20 is a service, and one in
  // 100 is exclusive.
  void deploy(std::size_t every, const std::string& command) {
    for (std::size_t i = 0; i < plan_.nodes * plan_.instances_per_node / 2; i += every) {
      WorkloadSpec spec;
      spec.name = "w" + std::to_string(i);
      spec.command = {command};
      spec.resources = {10, std::uint64_t{8} << 20};
      spec.update = quick_update();
      spec.exclusive = i % 100 == 1;
      spec.replicas = spec.exclusive ? 1 : 2;
      spec.auto_port = i % 20 == 0;
      write(PutWorkload{spec});
      if (asked_.size() == 100) await_writes();
    }
  }
  void drain(const NodeName& node) {
    write(MaintainNode{node, Maintenance::Draining, 60s});
    expect("an empty node", [&] { return world_.processes_on(node).empty(); });
    write(MaintainNode{node, Maintenance::None});
  }
  void restart_agents() {
    for (const NodeName& node : last(5)) {
      const auto pids = [&] {
        std::vector<std::int64_t> all;
        for (const auto& [pid, process] : world_.processes_on(node)) all.push_back(pid);
        return all;
      };
      const auto before = pids();
      world_.restart(node);
      expect("the end of an agent", [&] { return !world_.alive(node); });
      if (!figures_.failure.empty()) return;
      world_.start(node);
      world_.run_for(1s);
      if (pids() != before) figures_.failure = "the restart of " + node + " cost an instance";
    }
  }
  void cut_off(const std::vector<NodeName>& nodes) {
    world_.partition({nodes.begin(), nodes.end()});
    world_.run_for(10s);
    world_.heal();
  }
  void bring_back(const std::string& name, const std::vector<NodeName>& nodes) {
    act(name + ", back", [&] {
      for (const NodeName& node : nodes) world_.start(node);
    });
    world_.run_for(kRestAfterReturns + 5s);
  }
  void lose(const std::string& name, const std::vector<NodeName>& nodes) {
    act(name, [&] {
      for (const NodeName& node : nodes) world_.power_off(node);
    });
    bring_back(name, nodes);
  }
  void brake(const std::vector<NodeName>& nodes) {
    if (!figures_.failure.empty()) return;
    for (const NodeName& node : nodes) world_.power_off(node);
    expect("the brake", [&] { return state() != nullptr && state()->brake; });
    world_.run_for(10s);
    act("45 % lost, brake released", [&] { write(ReleaseBrake{}); });
    bring_back("45 % lost", nodes);
  }

  [[nodiscard]] double freed_with(const NodeName& node) {
    const auto in_use = [] {
      const auto heap = mallinfo2();
      return static_cast<double>(heap.uordblks + heap.hblkhd);
    };
    const double before = in_use();
    world_.kill_agent(node);
    return before - in_use();
  }
  void end() {
    expect("agreement", [&] { return world_.membership_disagreement().empty(); });
    world_.check_acknowledged();
    if (figures_.failure.empty()) figures_.failure = world_.violation();
    if (figures_.failure.empty()) figures_.failure = world_.disagreement();
    if (!figures_.failure.empty()) return;
    figures_.agent_heap_bytes = freed_with(world_.names()[kWeekMasters]);
    figures_.coordinator_heap_bytes = freed_with(world_.coordinator());
  }

  WeekPlan plan_;
  World world_;
  // in the current act
  std::vector<Used> used_ = std::vector<Used>(kWeekMasters + kMeasuredAgents);
  std::vector<std::uint64_t> asked_;
  NodeName gone_;
  WeekFigures figures_;
};

}  // namespace

WeekFigures run_week(const WeekPlan& plan) { return Week(plan).run(); }

std::string to_text(const WeekFigures& figures) {
  std::string text =
      "act                         seconds   master: cpu s    events  longest ms   agent: cpu ms  "
      "events\n";
  char line[200];
  for (const ActFigures& act : figures.acts) {
    std::snprintf(line, sizeof line, "%-26s %8.2f %15.3f %9.0f %11.1f %15.1f %7.0f\n",
                  act.name.c_str(), act.seconds, act.master_cpu_seconds, act.master_events,
                  act.longest_turn_seconds * 1000, act.agent_cpu_seconds * 1000, act.agent_events);
    text += line;
  }
  if (!figures.failure.empty()) return text + "VIOLATION: " + figures.failure + "\n";
  std::snprintf(line, sizeof line, "heap: the coordinator %.1f MiB, an agent %.2f MiB\n",
                figures.coordinator_heap_bytes / (1 << 20), figures.agent_heap_bytes / (1 << 20));
  return text + line;
}

std::string to_json(const WeekFigures& figures, const WeekPlan& plan) {
  auto acts = nlohmann::json::array();
  for (const ActFigures& act : figures.acts) {
    acts.push_back({{"name", act.name},
                    {"seconds", act.seconds},
                    {"master_cpu_seconds", act.master_cpu_seconds},
                    {"master_events", act.master_events},
                    {"longest_turn_seconds", act.longest_turn_seconds},
                    {"agent_cpu_seconds", act.agent_cpu_seconds},
                    {"agent_events", act.agent_events}});
  }
  return nlohmann::json{{"nodes", plan.nodes},
                        {"copies_a_node", plan.instances_per_node},
                        {"seed", plan.seed},
                        {"acts", acts},
                        {"coordinator_heap_bytes", figures.coordinator_heap_bytes},
                        {"agent_heap_bytes", figures.agent_heap_bytes},
                        {"failure", figures.failure}}
      .dump();
}

}  // namespace muster::sim
