// Tests placement with unhealthy nodes: a workload runs if any node can run it, and no working
// instance is stopped for one that cannot start.
#include "base/model/fitness.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct SickNodesTest : StateTest {
  void nodes(int count) {
    rules = kStateVersion;
    for (int i = 1; i <= count; ++i) {
      NodeInfo info;
      info.name = "n" + std::to_string(i);
      info.zone = i == 1 ? "a" : "b";
      info.capacity = {4000, 4096};
      info.state_version = kStateVersion;
      info.rpc = {"10.0.0." + std::to_string(i), 7947};
      ASSERT_TRUE(put(NodeUp{info}));
    }
    ASSERT_TRUE(put(SetConditions{"n1", {}}));
  }
  // Plans until nothing changes. Agents in `refusing` start nothing, and the command "unready"
  // never becomes ready.
  void run() {
    for (int round = 0; round < 60; ++round) {
      PlanContext context;
      context.preflight = [&](const NodeName& node, const WorkloadRecord&) {
        return rpc::PreflightResult{"", 0, unprepared.contains(node) ? "no such program" : ""};
      };
      Plan next = plan(state, wall, context);
      waits = std::move(next.waits);
      for (CommandBody& body : next.commands) ASSERT_TRUE(put(std::move(body)));
      if (!simulate_agents() && next.commands.empty() && !prove()) return;
    }
    FAIL() << "the plan never comes to rest";
  }
  bool simulate_agents() {
    std::vector<InstanceStatus> changed;
    for (const auto& [id, placement] : state.placements) {
      if (placement.lost || done(placement)) continue;
      InstanceStatus status = placement.status;
      const auto record = state.workloads.find(placement.workload);
      const bool unready = record != state.workloads.end() &&
                           spec_of(record->second, placement.revision).command.front() == "unready";
      const bool refused = status.pid == 0 && refusing.contains(placement.node);
      status.phase = placement.wanted == Wanted::Stop ? Phase::Stopped
                     : refused                        ? Phase::Refused
                     : unready                        ? Phase::Running
                                                      : Phase::Ready;
      status.pid = refused ? 0 : 100;
      if (placement.workload == "crashing" && placement.wanted == Wanted::Run) {
        status.phase = Phase::Backoff;
        status.pid = 0;
        status.restarts = 3;
      }
      status.why = refused ? "no such program on " + placement.node : "";
      if (!placement.active) status.standing = Standing::Standby;
      if (placement.active)
        status.standing = placement.node == unfit ? Standing::Unfit : Standing::Active;
      if (status != placement.status) changed.push_back(status);
    }
    return !changed.empty() && put(ReportInstances{changed}).has_value();
  }
  void apply_and_run(const WorkloadSpec& made) {
    ASSERT_TRUE(put(PutWorkload{made}));
    run();
  }
  [[nodiscard]] std::string where(const std::string& workload, bool active_only = false) const {
    std::multiset<NodeName> all;
    for (const Placement* placement : placements_of(state, workload)) {
      if (is_ready(*placement) && (placement->active || !active_only)) all.insert(placement->node);
    }
    std::string text;
    for (const NodeName& node : all) text += (text.empty() ? "" : " ") + node;
    return text;
  }
  static WorkloadSpec exclusive() {
    WorkloadSpec made = spec("only", 1);
    made.exclusive = true;
    return made;
  }
  static WorkloadSpec group() {
    WorkloadSpec made = spec("db", 2);
    made.group = GroupSpec{1, {"up"}, {"down"}, {}, 5s, "n1", false};
    made.floating_address = {"10.0.0.50/24", "eth1"};
    return made;
  }
  void link_down(const NodeName& node) {
    ASSERT_TRUE(put(SetConditions{node, {{ConditionKind::Interface, "eth1 is down", "eth1"}}}));
  }

  std::set<NodeName> refusing;
  std::set<NodeName> unprepared;
  NodeName unfit;
  std::map<std::string, std::string> waits;
};

TEST_F(SickNodesTest, AnUnhealthyNodeIsTheLastChoice) {
  nodes(2);
  ASSERT_TRUE(put(SetConditions{"n1", {{ConditionKind::StateDirectory, "its disk is full"}}}));
  apply_and_run(spec("web", 2));
  EXPECT_EQ(where("web"), "n2 n2");
  ASSERT_TRUE(put(NodeFailed{"n2", ""}));
  run();
  EXPECT_EQ(where("web"), "n1 n1");
}

TEST_F(SickNodesTest, AnInstanceMovesOnUntilANodeCanStartIt) {
  nodes(3);
  refusing = {"n1", "n2"};
  apply_and_run(spec("web", 1));
  apply_and_run(exclusive());
  EXPECT_EQ(where("web"), "n3");
  EXPECT_EQ(where("only"), "n3");
}

TEST_F(SickNodesTest, AnInstanceThatNoNodeCanStartStaysWithReasonsAndIsRetried) {
  nodes(2);
  refusing = {"n1", "n2"};
  apply_and_run(spec("web", 1));
  EXPECT_EQ(waits["web"],
            "no node can start it: n1: no such program on n1; n2: no such program on n2");
  EXPECT_EQ(state.next_instance, 3U);
  refusing = {"n2"};
  wall += kStartFailureLifetime;
  run();
  EXPECT_EQ(where("web"), "n1");
}

TEST_F(SickNodesTest, AFloatingIpLeavesALinkThatIsDownUnlessAllAre) {
  nodes(3);
  apply_and_run(group());
  ASSERT_EQ(where("db", true), "n1");
  link_down("n1");
  run();
  EXPECT_EQ(where("db", true), "n2");
  link_down("n2");
  run();
  EXPECT_EQ(where("db", true), "n3");
  link_down("n3");
  const InstanceId next = state.next_instance;
  run();
  EXPECT_EQ(where("db", true), "n3");
  EXPECT_EQ(state.next_instance, next);
}

TEST_F(SickNodesTest, TheOnlyInstanceOfAFloatingIpIsReplacedOnceOnAGoodLink) {
  nodes(2);
  WorkloadSpec edge = spec("edge", 1);
  edge.floating_address = {"10.0.0.50/24", "eth1"};
  apply_and_run(edge);
  link_down("n1");
  for (int plans = 0; plans < 2; ++plans) {  // the replacement is not ready during these plans
    for (CommandBody& body : plan(state, wall).commands) ASSERT_TRUE(put(std::move(body)));
  }
  run();
  EXPECT_EQ(where("edge", true), "n2");
  EXPECT_EQ(state.next_instance, 3U);
}

TEST_F(SickNodesTest, AChangeThatNoNodeCanPrepareIsRolledBackAndStopsNothing) {
  nodes(2);
  WorkloadSpec with_port = spec("api", 2);
  with_port.port = 80;
  WorkloadSpec everywhere = spec("log", 1);
  everywhere.on_every_node = true;
  for (WorkloadSpec made : {exclusive(), with_port, everywhere}) {
    SCOPED_TRACE(made.name);
    unprepared.clear();
    apply_and_run(made);
    const std::vector<InstanceId> before = copies(made.name);
    unprepared = {"n1", "n2"};
    made.command = {"typo"};
    apply_and_run(made);
    EXPECT_EQ(copies(made.name), before);
    EXPECT_EQ(state_of(state.workloads.at(made.name).roll), RolloutState::Reverted);
  }
}

TEST_F(SickNodesTest, ALostExclusiveInstanceComesBackAsTheRevisionThatCanStart) {
  nodes(2);
  WorkloadSpec made = exclusive();
  apply_and_run(made);
  made.secret_env = {{"PASSWORD", "typo"}};
  apply_and_run(made);
  ASSERT_TRUE(put(NodeLeft{"n1"}));
  run();
  ASSERT_EQ(where("only"), "n2");
  EXPECT_EQ(state.placements.at(copies("only").back()).revision, 1U);
}

TEST_F(SickNodesTest, APreemptedWorkloadReturnsPermanentlyIfItsSuccessorOnlyCrashes) {
  nodes(1);
  WorkloadSpec low = spec("low", 1);
  low.port = 80;
  apply_and_run(low);
  WorkloadSpec high = spec("crashing", 1);
  high.port = 80;
  high.priority = 10;
  apply_and_run(high);
  ASSERT_EQ(where("low"), "n1") << waits["low"] << "; " << waits["crashing"];
  const std::vector<InstanceId> back = copies("low");
  EXPECT_GT(back.front(), 2U) << "it was preempted";
  wall += 2 * kStartFailureLifetime;
  run();
  EXPECT_EQ(copies("low"), back);
}

TEST_F(SickNodesTest, TheOnlyStandbyLeavesANodeWhereItCouldNotTakeOver) {
  nodes(3);
  apply_and_run(group());
  link_down("n2");
  run();
  EXPECT_EQ(where("db"), "n1 n3");
  ASSERT_TRUE(put(SetConditions{"n2", {}}));
  ASSERT_TRUE(put(SetConditions{"n3", {{ConditionKind::StateDirectory, "its disk is full"}}}));
  run();
  EXPECT_EQ(where("db"), "n1 n2");
  EXPECT_EQ(where("db", true), "n1");
}

TEST_F(SickNodesTest, ADrainSkipsAFailedPreflightAndReturnsTheInstanceIfTheStartFails) {
  nodes(3);
  apply_and_run(exclusive());
  unprepared = {"n2"};
  refusing = {"n2", "n3"};
  ASSERT_TRUE(put(MaintainNode{"n1", Maintenance::Draining, 1h}));
  run();
  EXPECT_EQ(where("only"), "n1");
  const std::vector<InstanceId> back = copies("only");
  wall += 2 * kStartFailureLifetime;
  run();
  EXPECT_EQ(copies("only"), back);
}

TEST_F(SickNodesTest, AHandOverThatFailedIsNotRepeatedUntilTheOperatorAsksAgain) {
  nodes(2);
  apply_and_run(group());
  unfit = "n2";
  ASSERT_TRUE(put(MaintainNode{"n1", Maintenance::Draining, 1h}));
  run();
  EXPECT_EQ(where("db", true), "n1");
  unfit.clear();
  ASSERT_TRUE(put(MaintainNode{"n1", Maintenance::Draining, 1h}));
  run();
  EXPECT_EQ(where("db", true), "n2");
}

TEST_F(SickNodesTest, ALostInstanceIsReplacedBesideACanaryThatIsNotReady) {
  nodes(3);
  WorkloadSpec web = stateless("web");
  apply_and_run(web);
  web.command = {"unready"};
  apply_and_run(web);
  ASSERT_TRUE(put(NodeFailed{where("web"), ""}));
  run();
  EXPECT_NE(where("web"), "");
}

TEST_F(SickNodesTest, ALostInstanceIsReplacedAlthoughItsDependencyWasRemoved) {
  nodes(2);
  apply_and_run(stateless("db"));
  WorkloadSpec web = stateless("web");
  web.after = {"db"};
  apply_and_run(web);
  ASSERT_TRUE(put(StopWorkload{"db"}));
  ASSERT_TRUE(put(NodeLeft{where("web")}));
  run();
  EXPECT_NE(where("web"), "");
}

TEST_F(SickNodesTest, ScalingDownKeepsAnInstanceInEachZone) {
  nodes(3);
  for (const char* node : {"n2", "n3"}) ASSERT_TRUE(put(MaintainNode{node, Maintenance::Cordoned}));
  apply_and_run(spec("web", 2));
  for (const char* node : {"n2", "n3"}) ASSERT_TRUE(put(MaintainNode{node, Maintenance::None}));
  apply_and_run(spec("web", 4));
  apply_and_run(spec("web", 2));
  EXPECT_EQ(where("web"), "n1 n2");
}

TEST_F(SickNodesTest, NodesWithoutWorkDoNotEngageTheBrake) {
  nodes(5);
  apply_and_run(spec("web", 1));
  for (const char* node : {"n3", "n4", "n5"}) ASSERT_TRUE(put(NodeFailed{node, ""}));
  run();
  EXPECT_FALSE(state.brake);
}

}  // namespace
}  // namespace muster::failover
