// Causes outages of every kind, one at a time and two at once, and checks them with OutageChecker.
#include <array>
#include <cstdlib>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "base/rng.h"
#include "outage_checker.h"
#include "page_checker.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

class OutageRun {
 public:
  explicit OutageRun(std::uint64_t seed) : rng_(seed), world_(options(), seed) {
    for (const NodeName& name : world_.names()) {
      agent::NodeOptions& node = world_.configure(name);
      node.info.takes_workloads = !node.info.master || seed % 2 == 0;
      node.info.state_version = kStateVersion;
    }
    world_.is_unready_on = [this](const NodeName&, const std::string& workload) {
      return unready_.contains(workload);
    };
    world_.crashes_on = [this](const NodeName&, const WorkloadSpec& spec) {
      return crashing_.contains(spec.name);
    };
    world_.start_all();
    EXPECT_TRUE(world_.run_until(
        [&] { return world_.state() && world_.state()->nodes.size() == kNodes; }, 15s));
    for (const char* name : kNames) world_.write(world_.coordinator(), PutWorkload{spec_of(name)});
    tick();
    world_.run_for(20s);
    EXPECT_EQ(world_.state()->workloads.size(), kNames.size());
  }

  // Describes the violation, or returns an empty string.
  std::string run() {
    for (int round = 0; round < 4 && world_.violation().empty(); ++round) {
      const std::function<void()> repair = break_something();
      world_.run_for(3s + rng_.below(Duration(rng_.chance(50) ? 10s : 60s)));
      const std::function<void()> second = rng_.chance(40) ? lose_a_worker() : [] {};
      world_.run_for(rng_.below(Duration(20s)));
      repair();
      second();
      world_.run_for(90s);
      if (world_.state()) checker_.compare_records();
    }
    return world_.violation().empty() ? "" : world_.violation() + "; after" + history_;
  }
  [[nodiscard]] const OutageChecker& checker() const { return checker_; }

 private:
  static constexpr std::size_t kNodes = 7;
  static constexpr std::array<const char*, 5> kNames{"web", "one", "only", "edge", "db"};

  static WorldOptions options() {
    WorldOptions options;
    options.nodes = kNodes;
    return options;
  }

  WorkloadSpec spec_of(const std::string& name) {
    WorkloadSpec spec;
    spec.name = name;
    spec.command = {"service", std::to_string(++revisions_)};
    spec.replicas = name == "one" || name == "only" ? 1 : 2;
    spec.exclusive = name == "only";
    spec.restart.initial = 1s;
    spec.restart.cap = 5s;
    // A probe notices a failure after its period times its threshold.
    spec.readiness.emplace().period = 500ms;
    spec.readiness->kind = ProbeKind::Exec;
    spec.readiness->command = {"ready"};
    if (name == "db") spec.group = GroupSpec{1, {"up"}, {"down"}, {}, 5s, {}, false};
    if (name == "db" || name == "edge")
      spec.floating_address = {"10.9.0." + std::to_string(name.front()) + "/24", "eth0"};
    return spec;
  }

  void tick() {
    world_.at(world_.now() + 50ms, [this] { tick(); });
    checker_.observe();
  }

  void kill_all(const std::string& workload) {
    for (const NodeName& node : world_.names()) {
      for (const auto& [pid, process] : std::map(world_.processes_on(node))) {
        if (process.workload == workload) world_.kill_process(node, pid);
      }
    }
  }

  std::function<void()> lose(const NodeName& node) {
    if (!world_.alive(node)) return [] {};
    history_ += " " + node + " is off,";
    world_.power_off(node);
    return [this, node] {
      if (!world_.alive(node)) world_.start(node);
    };
  }
  void start_all() {
    for (const NodeName& node : world_.names()) {
      if (!world_.alive(node)) world_.start(node);
    }
  }
  std::function<void()> lose_a_worker() { return lose(world_.names()[3 + rng_.below(kNodes - 3)]); }

  // Returns a function that repairs the fault.
  std::function<void()> break_something() {
    const std::string name = kNames.at(rng_.below(kNames.size()));
    const NodeName leader = world_.coordinator();
    switch (rng_.below(std::uint64_t{9})) {
      case 0: return lose_a_worker();
      case 1: return lose(leader);
      case 2:
        history_ += " no quorum,";
        for (const char* master : {"n1", "n2"}) world_.partition({master});
        return [this] { world_.heal(); };
      case 3:
        history_ += " " + name + " is not ready,";
        unready_.insert(name);
        return [this] { unready_.clear(); };
      case 4:
        history_ += " " + name + " crashes,";
        crashing_.insert(name);
        kill_all(name);
        return [this] { crashing_.clear(); };
      case 5:
        history_ += " " + name + " is killed,";
        kill_all(name);
        return [] {};
      case 6:
        for (const NodeName& node : world_.names()) lose(node);
        return [this] { start_all(); };
      case 7:
        for (const char* master : {"n1", "n2"}) lose(master);
        world_.run_for(8s);
        lose_a_worker();
        return [this] { start_all(); };
      default:
        history_ += " " + name + " is changed,";
        world_.write(leader, PutWorkload{spec_of(name)});
        return [] {};
    }
  }

  Rng rng_;
  World world_;
  OutageChecker checker_{world_};
  PageChecker pages_{world_};
  std::set<std::string> unready_;
  std::set<std::string> crashing_;
  std::uint64_t revisions_ = 0;
  std::string history_;
};

TEST(Outages, AreRecordedAndKeepTheirAlertsFiring) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): never set
  const char* asked = std::getenv("MUSTER_OUTAGE_SEEDS");
  const std::uint64_t seeds = asked != nullptr ? std::stoull(asked) : 12;
  std::size_t outages = 0;
  std::size_t resolved = 0;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): never set
  const char* first = std::getenv("MUSTER_OUTAGE_FIRST_SEED");
  const std::uint64_t from = first != nullptr ? std::stoull(first) : 1;
  for (std::uint64_t seed = from; seed < from + seeds; ++seed) {
    OutageRun run(seed);
    EXPECT_EQ(run.run(), "") << "seed " << seed;
    outages += run.checker().outages_seen();
    resolved += run.checker().alerts_resolved();
  }
  EXPECT_GT(outages, 2 * seeds);
  EXPECT_GT(resolved, 2 * seeds);
}

// In each of these seeds, a node dies while there is no quorum.
TEST(Outages, AreDatedFromTheObservationsOfAgents) {
  for (const std::uint64_t seed : {24U, 29U, 53U, 60U})
    EXPECT_EQ(OutageRun(seed).run(), "") << "seed " << seed;
}

}  // namespace
}  // namespace muster::sim
