// The fixture for planning tests of exclusive instances, groups, drains, priorities and brakes.
//
// Its nodes support every workload key, and its clock moves only when a test advances it.
#pragma once

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {

struct PlanTest : StateTest {
  using Names = std::vector<NodeName>;
  using Ids = std::vector<InstanceId>;
  bool waits_min_ready = true;  // if true, finish() lets minReady pass

  void now(CommandBody body) {
    Command command{std::move(body), wall, {}};
    command.version = kStateVersion;
    const Result<Outcome> outcome = apply(state, ++index, command);
    ASSERT_TRUE(outcome) << outcome.error().text;
  }
  static NodeInfo info(const NodeName& name, std::uint32_t cpu_millis = 4000) {
    NodeInfo made;
    made.name = name;
    made.capacity = {cpu_millis, 1U << 20};
    made.state_version = kStateVersion;
    return made;
  }
  // Turns off the replacement of unready instances, for tests that leave an instance unready for
  // long.
  static WorkloadSpec without_healing(WorkloadSpec spec) {
    spec.restart.elsewhere = false;
    return spec;
  }
  void up(const NodeName& name, std::uint32_t cpu_millis = 4000) {
    now(NodeUp{info(name, cpu_millis)});
  }
  void nodes(int count, std::uint32_t cpu_millis = 4000) {
    for (int i = 1; i <= count; ++i) up("n" + std::to_string(i), cpu_millis);
  }
  void fails(const NodeName& name) { now(NodeFailed{name, ""}); }
  void returns(const NodeName& name) {  // the node returns with all its instances
    now(NodeUp{state.nodes.at(name).info});
    const ClusterState before = state;
    for (const auto& [id, placement] : before.placements) {
      if (placement.node == name) now(KeepInstance{id});
    }
  }
  void drain(const NodeName& name) { now(MaintainNode{name, Maintenance::Draining, 5min}); }

  // Plans once and applies the decisions.
  const Plan& turn() {
    last = plan(state, wall, context);
    for (const CommandBody& body : last.commands) now(body);
    return last;
  }
  template <class T>
  std::vector<T> decided() {
    return only<T>(turn().commands);
  }
  Ids stopped() {
    Ids ids;
    for (const StopInstance& stop : decided<StopInstance>()) ids.push_back(stop.instance);
    return ids;
  }
  bool plans_nothing() { return turn().commands.empty(); }

  void is(InstanceId id, Phase phase, Standing standing = Standing::Standby) {
    InstanceStatus status = state.placements.at(id).status;
    status.phase = phase;
    status.standing = standing;
    now(ReportInstances{{status}});
  }
  // Every reachable agent carries out its assignments.
  void simulate_agents() {
    const ClusterState before = state;
    for (const auto& [id, placement] : before.placements) {
      if (placement.lost || before.nodes.at(placement.node).cut_off) continue;
      if (placement.status.phase == Phase::Done) continue;
      const bool runs = placement.wanted == Wanted::Run;
      is(id, runs ? Phase::Ready : Phase::Stopped,
         runs && placement.active ? Standing::Active : Standing::Standby);
    }
  }
  // Plans and simulates the agents until nothing is left to decide. Returns the stopped instances,
  // in order.
  Ids finish() {
    Ids ids;
    for (int round = 0; round < 100; ++round) {
      simulate_agents();
      const InstanceId serving = active();
      for (const InstanceId id : stopped()) {
        EXPECT_NE(id, serving) << "the active copy is stopped";
        ids.push_back(id);
      }
      if (last.commands.empty() && !(waits_min_ready && prove())) return ids;
    }
    ADD_FAILURE() << "the plan never comes to rest";
    return ids;
  }
  void run(const WorkloadSpec& wanted) {
    now(PutWorkload{wanted});
    finish();
  }

  [[nodiscard]] Names where(const std::string& workload) const {
    Names names;
    for (const InstanceId id : copies(workload)) names.push_back(state.placements.at(id).node);
    std::sort(names.begin(), names.end());
    return names;
  }
  [[nodiscard]] InstanceId active() const {  // 0 if no instance is active
    for (const auto& [id, placement] : state.placements) {
      if (placement.active) return id;
    }
    return 0;
  }
  [[nodiscard]] testing::AssertionResult waits(const std::string& workload,
                                               const std::string& words) const {
    const auto why = last.waits.find(workload);
    if (why == last.waits.end()) return testing::AssertionFailure() << "it does not wait";
    if (why->second.find(words) != std::string::npos) return testing::AssertionSuccess();
    return testing::AssertionFailure() << "it waits: " << why->second;
  }

  static WorkloadSpec exclusive(const std::string& name) {
    WorkloadSpec made = spec(name, 1);
    made.exclusive = true;
    return made;
  }
  static WorkloadSpec group(const std::string& name, std::uint32_t standbys = 1) {
    WorkloadSpec made = spec(name, standbys + 1);
    made.group.emplace().standbys = standbys;
    return made;
  }

  PlanContext context;
  Plan last;
};

}  // namespace muster::failover
