#include "configuration/steps.h"

#include <gtest/gtest.h>

namespace muster::configuration {
namespace {

using namespace std::chrono_literals;
using State = RolloutTarget::State;

struct Steps : testing::Test {
  void begin(int count) {
    targets.clear();
    for (int i = 0; i < count; ++i) targets.push_back({"n" + std::to_string(1000 + i)});
    rollout = {.attempt = 7, .stage = Stage::Canary, .version = 2, .before = 1, .began = at};
    rollout.step_at = at;
  }
  // The first three nodes are masters, and get a higher rank.
  [[nodiscard]] std::optional<Step> next() const {
    return next_step(
        rollout, targets, [](const std::string& name) { return name < "n1003" ? 1 : 0; }, at);
  }
  // Takes the next step. Returns how many targets should have the version afterwards.
  int step() {
    const Step taken = next().value();
    rollout.stage = taken.stage;
    rollout.nodes.insert(rollout.nodes.end(), taken.added.begin(), taken.added.end());
    if (taken.stage > Stage::Tenth) rollout.nodes.clear();
    rollout.promoted = false;
    rollout.step_at = at;
    int due = 0;
    for (const RolloutTarget& one : targets) due += is_due(rollout, one.name) ? 1 : 0;
    return due;
  }
  void report_good() {
    for (RolloutTarget& one : targets) {
      if (is_due(rollout, one.name) && one.state == State::Waiting) one.state = State::Good;
    }
  }
  void finish() {
    for (; rollout.stage != Stage::Done; report_good()) step();
  }
  void lose(std::size_t i) { targets[i] = {targets[i].name, State::Lost, "", at}; }

  WallTime at{1h};
  Rollout rollout;
  std::vector<RolloutTarget> targets;
};

TEST_F(Steps, GoesToOneThenATenthThenAllAfterEachStepIsGood) {
  for (const auto& [count, steps] : std::vector<std::pair<int, std::vector<int>>>{
           {1, {1}}, {2, {1, 2}}, {5, {1, 2, 5}}, {500, {1, 50, 500}}}) {
    begin(count);
    for (const int due : steps) {
      EXPECT_EQ(step(), due);
      EXPECT_EQ(next(), std::nullopt);
      report_good();
    }
    EXPECT_EQ(next().value().stage, Stage::Done);
  }
}

TEST_F(Steps, TheCanaryIsTheRequestedNodeOrAReachableNodeOfLowRank) {
  begin(5);
  targets[3].state = State::Away;
  EXPECT_EQ(next().value().added, std::vector<std::string>{"n1004"});
  rollout.canary = "n1001";
  EXPECT_EQ(next().value().added, std::vector<std::string>{"n1001"});
}

TEST_F(Steps, APauseBlocksStepsButNotARollbackAndAPromotionDoesNotWait) {
  begin(5);
  step();
  report_good();
  rollout.paused = true;
  EXPECT_EQ(next(), std::nullopt);
  rollout.promoted = true;
  EXPECT_EQ(step(), 2);
  targets[4] = {"n1004", State::Failed, "refuses it"};
  EXPECT_EQ(next(), (Step{Stage::Reverted, {}, "n1004 refuses it"}));
}

TEST_F(Steps, ALostCanaryCausesARollbackButALostNodeWithoutTheVersionDoesNot) {
  begin(5);
  step();
  lose(0);
  lose(1);
  EXPECT_EQ(next(), std::nullopt);
  lose(3);
  EXPECT_EQ(next(), (Step{Stage::Reverted, {}, "its canary n1003 is lost"}));
}

TEST_F(Steps, LosingMoreThanOneNodeAndOnePercentWithinTenMinutesCausesARollback) {
  for (const auto& [count, tolerated] : {std::pair(5, 1U), std::pair(500, 5U)}) {
    begin(count);
    finish();
    at += kWatchPeriod;
    for (std::size_t i = 0; i < tolerated; ++i) lose(i);
    EXPECT_EQ(next(), std::nullopt);
    lose(tolerated);
    EXPECT_EQ(next().value().stage, Stage::Reverted);
    at += 1s;
    lose(tolerated);
    EXPECT_EQ(next(), std::nullopt);
  }
}

TEST_F(Steps, NodesLostBeforeTheRolloutAreIgnored) {
  begin(5);
  lose(0);
  lose(1);
  rollout.began = at += 1s;
  finish();
  EXPECT_EQ(next(), std::nullopt);
}

}  // namespace
}  // namespace muster::configuration
