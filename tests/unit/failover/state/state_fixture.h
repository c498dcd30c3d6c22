// How do the tests of commands, placement and reconcile build a cluster's state?
//
// Through apply() alone, as masters do.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include "failover/placement.h"
#include "failover/placement/occupancy.h"
#include "failover/reconcile.h"
#include "failover/state/commands.h"
#include "failover/state/revisions.h"

namespace muster::failover {

using namespace std::chrono_literals;

inline std::vector<rpc::Assignment> assignments_for(const ClusterState& state,
                                                    const NodeName& node) {
  return assignments_of(state, node);
}

struct StateTest : testing::Test {
  Result<Outcome> put(CommandBody body, std::string request = {}) {
    wall += 1s;
    Command command{std::move(body), wall, std::move(request)};
    command.version = rules;
    return apply(state, ++index, command);
  }
  void node(const NodeName& name, const std::string& zone = "a", Resources capacity = {4000, 4096},
            std::map<std::string, std::string> labels = {}) {
    NodeInfo info;
    info.name = name;
    info.zone = zone;
    info.capacity = capacity;
    info.labels = std::move(labels);
    info.rpc = {"10.0.0.1", 7947};
    ASSERT_TRUE(put(NodeUp{info}));
  }
  static WorkloadSpec spec(const std::string& name, std::uint32_t replicas) {
    WorkloadSpec made;
    made.name = name;
    made.replicas = replicas;
    made.command = {"/bin/" + name};
    made.resources = {100, 100};
    return made;
  }
  // A single instance that may move.
  static WorkloadSpec stateless(const std::string& name) {
    WorkloadSpec made = spec(name, 1);
    made.data = DataKind::None;
    return made;
  }
  // Plans once and applies the decisions; returns them.
  std::vector<CommandBody> step() {
    Plan decisions = plan(state, wall, {.version = rules});
    for (const CommandBody& body : decisions.commands) {
      EXPECT_TRUE(put(body)) << "a planned command must fit";
    }
    for (const auto& [name, record] : state.workloads) {
      EXPECT_EQ(decisions.waits.contains(name), !as_wanted(record))
          << name << " waits: " << decisions.waits[name];
    }
    return std::move(decisions.commands);
  }
  // Every copy that is wanted works or has done its work, and there is no other.
  [[nodiscard]] bool as_wanted(const WorkloadRecord& record) const {
    if (record.roll.open()) return false;
    std::uint32_t good = 0;
    for (const auto& [id, copy] : state.placements) {
      if (copy.workload != record.spec.name) continue;
      const bool done = copy.status.phase == Phase::Done;
      if (copy.lost && !done) continue;
      if (copy.revision != record.revision || copy.wanted == Wanted::Stop) return false;
      if (copy.status.phase != Phase::Ready && !(done && !copy.status.failed)) return false;
      ++good;
    }
    return good == wanted_copies(state, record.spec);
  }
  Placement& placement(InstanceId id) {
    CHECK(state.placements.contains(id));
    return state.placements[id];
  }
  void report(InstanceId id, Phase phase) {
    InstanceStatus status;
    status.instance = id;
    status.phase = phase;
    status.at = wall;
    ASSERT_TRUE(put(ReportInstances{{status}}));
  }
  // Every agent does what it is told: what shall run is ready, what shall stop has stopped.
  void agents_obey() {
    std::vector<std::pair<InstanceId, Phase>> phases;
    for (const auto& [id, p] : state.placements) {
      if (p.lost || p.status.phase == Phase::Done) continue;
      phases.emplace_back(id, p.wanted == Wanted::Stop ? Phase::Stopped : Phase::Ready);
    }
    for (const auto& [id, phase] : phases) report(id, phase);
  }
  // Lets minReady pass, if a roll-out waits for that.
  bool prove() {
    const bool waits =
        std::any_of(state.placements.begin(), state.placements.end(), [&](const auto& one) {
          const Placement& copy = one.second;
          if (copy.wanted == Wanted::Stop || copy.status.phase != Phase::Ready) return false;
          const WorkloadRecord& record = state.workloads.at(copy.workload);
          return record.roll.open() && is_new(record, copy) &&
                 copy.rollout_health != RolloutHealth::Healthy && wall < copy.ready_at + 10s;
        });
    if (waits) wall += 10s;
    return waits;
  }
  // Plans and obeys until nothing is left to decide.
  void settle() {
    for (int round = 0; round < 100; ++round) {
      if (step().empty() && !prove()) return;
      agents_obey();
    }
    FAIL() << "the plan never comes to rest";
  }
  std::vector<InstanceId> copies(const std::string& workload, Wanted wanted = Wanted::Run) const {
    std::vector<InstanceId> ids;
    for (const auto& [id, p] : state.placements) {
      if (p.workload == workload && !p.lost && p.wanted == wanted) ids.push_back(id);
    }
    return ids;
  }
  std::size_t ready(const std::string& workload) const {
    std::size_t count = 0;
    for (const auto& [id, p] : state.placements) {
      if (p.workload == workload && !p.lost && p.wanted == Wanted::Run &&
          p.status.phase == Phase::Ready) {
        ++count;
      }
    }
    return count;
  }
  template <class T>
  static std::vector<T> only(const std::vector<CommandBody>& bodies) {
    std::vector<T> found;
    for (const CommandBody& body : bodies) {
      if (const auto* one = get_if<T>(&body)) found.push_back(*one);
    }
    return found;
  }
  std::vector<std::string> kinds() const {
    std::vector<std::string> all;
    for (const EventRecord& event : state.events) all.push_back(event.kind);
    return all;
  }

  std::string why_not(const NodeName& name, const WorkloadSpec& wanted) {
    return Occupancy(state).why_not(state.nodes.at(name), wanted).value_or("");
  }
  NodeName node_of(InstanceId id) { return placement(id).node; }
  // Plans and obeys one command at a time; checks that enough are ready all the way.
  void roll_out(const std::string& workload, std::size_t ready_min) {
    for (int round = 0; round < 100; ++round) {
      if (step().empty() && !prove()) return;
      EXPECT_GE(ready(workload), ready_min) << "after round " << round;
      agents_obey();
    }
    FAIL() << "the roll-out never ends";
  }
  bool all_current(const std::string& workload) {
    const auto ids = copies(workload);
    return std::all_of(ids.begin(), ids.end(), [&](InstanceId id) {
      return placement(id).revision == state.workloads.at(workload).revision;
    });
  }

  ClusterState state;
  std::uint64_t index = 0;
  std::uint32_t rules = kStateVersion;  // those of this version are put()'s
  WallTime wall{std::chrono::hours(1)};
};

}  // namespace muster::failover
