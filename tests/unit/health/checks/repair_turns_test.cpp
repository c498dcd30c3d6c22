#include "health/checks/repair_turns.h"

#include "check_runner_fixture.h"

namespace muster::health {
namespace {

struct RepairTurnsTest : testing::Test {
  RepairTurnsTest() {
    for (const char* node : {"n1", "n2"}) {
      observations.put(observation_key("web", node), {.report = {.ran_at = now.wall}});
      web.votes.push_back({node, CheckState::Failing, "status 503"});
    }
  }
  CheckObservation& on(const char* node) {
    return *observations.edit(observation_key("web", node));
  }
  [[nodiscard]] RepairTurn turn(const char* node) const {
    return turn_of(state, observations, web, node, now);
  }

  WallAnchor now{Instant{1h}, WallTime{1000h}};
  ClusterState state;
  CheckObservations observations;
  CheckRecord web{.spec = {.name = "web"}};
};

TEST_F(RepairTurnsTest, TheNextNodeWaitsUntilTheLastPassesAgain) {
  EXPECT_EQ(turn("n2"), RepairTurn::Granted);
  on("n1").turn_ends = now.at + 5s;
  EXPECT_EQ(turn("n2"), RepairTurn::IfDead);
  on("n1").report.is_repairing = true;
  now.at += 1h;
  EXPECT_EQ(turn("n2"), RepairTurn::IfDead);
  EXPECT_EQ(turn("n1"), RepairTurn::Granted);
  on("n1").absent = true;
  EXPECT_EQ(turn("n2"), RepairTurn::Granted);
}

TEST_F(RepairTurnsTest, ANodeThatStaysBrokenDoesNotHoldUpALaterFault) {
  on("n1").report.is_repairing = true;
  on("n2").since = on("n1").since + 10min;
  EXPECT_EQ(turn("n2"), RepairTurn::Granted);
}

TEST_F(RepairTurnsTest, ANewCoordinatorGrantsNoTurnUntilAllHaveReported) {
  on("n1").report.ran_at = {};
  EXPECT_EQ(turn("n2"), RepairTurn::IfDead);
}

TEST_F(RepairTurnsTest, NoNodeActsWhileADependencyFails) {
  web.spec.depends_on = {"db"};
  state.checks.put(
      "db", {.spec = {.name = "db"}, .first_result_at = now.wall, .state = CheckState::Failing});
  EXPECT_EQ(turn("n1"), RepairTurn::Wait);
  state.checks["db"].state = CheckState::Passing;
  EXPECT_EQ(turn("n1"), RepairTurn::Granted);
}

struct RepairingNode : CheckRunnerTest {
  RepairingNode() {
    spec.probe.failure_threshold = 1;
    spec.on_failure = CheckAction{.restart_unit = "web.service"};
    answer = {};
  }
};

TEST_F(RepairingNode, ActsOnlyInItsTurnAndKeepsThatUntilItPasses) {
  order();
  EXPECT_TRUE(run({CheckState::Passing, CheckState::Failing, CheckState::Failing}).wants_repair);
  EXPECT_TRUE(actions.empty());
  answer.repair = {"shop"};
  run({CheckState::Failing});
  EXPECT_FALSE(actions.at(0).only_if_dead);
  runner.on(ActionEnded{spec.name, actions.at(0).run, ""}, now);
  EXPECT_TRUE(run({CheckState::Failing}).is_repairing);
  EXPECT_FALSE(run({CheckState::Passing}).is_repairing);
}

TEST_F(RepairingNode, RestartsOnlyADeadUnitWithoutACoordinator) {
  has_coordinator = false;
  order();
  run({CheckState::Passing, CheckState::Failing});
  EXPECT_TRUE(actions.at(0).only_if_dead);
}

TEST_F(RepairingNode, ActsAtOnceUnderACoordinatorThatKnowsNoTurns) {
  runner.on_orders({.run = {{spec, 1}}}, now);
  run({CheckState::Passing, CheckState::Failing});
  EXPECT_FALSE(actions.at(0).only_if_dead);
}

}  // namespace
}  // namespace muster::health
