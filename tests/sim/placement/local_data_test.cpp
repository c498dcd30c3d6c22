// Tests a single instance at default settings: it stays on its node, never runs twice, and pages
// only if its absence was not planned. World checks each placement and each stop too.
#include <algorithm>

#include "base/enum_table.h"
#include "base/model/instance_index.h"
#include "cause_checker.h"
#include "tests/sim/leases/leased_fixture.h"

namespace muster::sim {
namespace {

TEST(PolicyTable, EveryCellIsAsPromised) {
  for (std::size_t row = 1; row < kEnumeratorCount<Cause>; ++row) {
    for (std::size_t column = 0; column < kEnumeratorCount<WorkloadClass>; ++column) {
      const auto cause = static_cast<Cause>(row);
      const auto kind = static_cast<WorkloadClass>(column);
      EXPECT_EQ(action_for(kind, cause), promised_action(kind, cause))
          << to_text(cause) << ", class " << column;
    }
  }
}

struct LocalData : Leased {
  static WorkloadSpec shop() {
    WorkloadSpec spec;
    spec.name = "shop";
    spec.command = {"service"};
    return spec;
  }
  void begin(const WorkloadSpec& spec = shop()) {
    form();
    ASSERT_TRUE(ask(PutWorkload{spec}));
    world->run_for(10s);
    ASSERT_EQ(nodes().size(), 1U);
    home = nodes().front();
  }
  [[nodiscard]] std::vector<NodeName> nodes() const {
    std::vector<NodeName> found;
    for (const NodeName& node : world->names())
      found.insert(found.end(), world->processes_on(node).size(), node);
    return found;
  }
  [[nodiscard]] std::string page() const {
    for (const auto state = world->state(); const auto& [id, alert] : state->alerts) {
      if (!alert.over && text_in(alert.labels, "alertname") == "WorkloadDown")
        return std::string(text_in(alert.annotations, "description"));
    }
    return "";
  }
  [[nodiscard]] bool stays_for(Duration time) {
    const auto is_away = [&] {
      const std::vector<NodeName> found = nodes();
      return found.size() > 1 || (!found.empty() && found.front() != home);
    };
    return !world->run_until(is_away, time);
  }
  [[nodiscard]] bool pages_within(Duration time) {
    return world->run_until([&] { return world->state() && !page().empty(); }, time);
  }

  NodeName home;
};

TEST_F(LocalData, ASilentNodeKeepsItsProcess) {
  begin();
  const std::int64_t pid = pid_on(home);
  world->partition({home});
  EXPECT_TRUE(stays_for(1min));
  world->heal();
  EXPECT_TRUE(stays_for(30s));
  EXPECT_EQ(pid_on(home), pid);
}

TEST_F(LocalData, ADeadNodePagesWithTheWaysOnAndIsNeverForgottenByItself) {
  begin();
  world->power_off(home);
  ASSERT_TRUE(pages_within(35s));
  EXPECT_TRUE(page().contains("its data is on " + home) &&
              page().contains("`muster node forget " + home + "`"))
      << page();
  EXPECT_TRUE(stays_for(15min));
  world->start(home);
  EXPECT_TRUE(stays_for(10s));
  EXPECT_EQ(nodes().size(), 1U);
}

TEST_F(LocalData, ARebootPagesOnlyWhenTheNodeStaysAway) {
  begin();
  world->leave(home);
  EXPECT_FALSE(pages_within(3min));
  world->start(home);
  EXPECT_FALSE(pages_within(1min));
  EXPECT_EQ(nodes(), std::vector{home});
  world->leave(home);
  EXPECT_FALSE(pages_within(kLeftFor));
  EXPECT_TRUE(pages_within(1min));
}

TEST_F(LocalData, ADrainStopsItAtTheDeadlineWithoutAPage) {
  begin();
  ASSERT_TRUE(ask(MaintainNode{home, Maintenance::Draining, 20s}));
  EXPECT_FALSE(pages_within(12min));
  EXPECT_TRUE(nodes().empty());
  ASSERT_TRUE(ask(MaintainNode{home, Maintenance::None}));
  EXPECT_FALSE(pages_within(1min));
  EXPECT_EQ(nodes(), std::vector{home});
}

TEST_F(LocalData, AWrongLabelLeavesItRunning) {
  WorkloadSpec spec = shop();
  spec.constraints = {{"role", false, "none"}};
  begin(spec);
  const std::int64_t pid = pid_on(home);
  ASSERT_TRUE(ask(MarkNode{home, {{"role", "none"}}}));
  EXPECT_TRUE(stays_for(1min));
  EXPECT_EQ(pid_on(home), pid);
  EXPECT_TRUE(world->state()->unplaceable.contains("shop"));
}

TEST_F(LocalData, AReplacedNodeEndsItBeforeItsSuccessorStartsIt) {
  begin();
  world->exits_after = [](const WorkloadSpec&) { return Duration(5s); };
  const NodeName successor = home == "n6" ? "n5" : "n6";
  ASSERT_TRUE(ask(RetireNode{home, successor, 1h}));
  EXPECT_FALSE(world->run_until([&] { return nodes().size() > 1; }, 30s));
  EXPECT_EQ(nodes(), std::vector{successor});
}

TEST_F(LocalData, AFirstStartThatCrashesTriesOneOtherNode) {
  for (const bool crashes_everywhere : {false, true}) {
    form();
    world->crashes_on = [&](const NodeName& node, const WorkloadSpec&) {
      return crashes_everywhere || node == "n4";
    };
    WorkloadSpec spec = shop();
    spec.affinity = {{"node", true, "n4"}};
    ASSERT_TRUE(ask(PutWorkload{spec}));
    EXPECT_FALSE(world->run_until([&] { return nodes().size() > 1; }, 12min));
    const auto state = world->state();
    EXPECT_EQ(state->next_instance, 3U);
    EXPECT_NE(placements_of(*state, "shop").at(0)->node, "n4");
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(LocalData, APausedRolloutRepairsOnlyTheIndexesThatTheNewRevisionHasNotRun) {
  WorkloadSpec spec = shop();
  spec.replicas = 2;
  spec.data = DataKind::Local;
  form();
  world->crashes_on = [](const NodeName&, const WorkloadSpec& one) {
    return one.command.size() > 1;
  };
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(10s);
  const std::vector<NodeName> both = nodes();
  spec.command.emplace_back("--converts");
  ASSERT_TRUE(ask(PutWorkload{spec}));
  ASSERT_TRUE(world->run_until(
      [&] {
        return world->state() && world->state()->workloads.at("shop").roll.pause == Pause::Failed;
      },
      3min));
  const auto old_instances = [&] {
    std::vector<NodeName> found;
    for (const auto state = world->state(); const Placement* one : placements_of(*state, "shop")) {
      if (one->revision == 1) found.push_back(one->node);
    }
    return found;
  };
  const std::vector<NodeName> untouched = old_instances();
  ASSERT_EQ(untouched.size(), 1U);
  for (const NodeName& node : both) world->leave(node);
  world->run_for(1min);
  for (const NodeName& node : both) world->start(node);
  world->run_for(1min);
  EXPECT_EQ(old_instances(), untouched);
  EXPECT_EQ(world->state()->placements.size(), 2U);
}

TEST_F(LocalData, ScalingDownKeepsTheFirstIndex) {
  WorkloadSpec spec = shop();
  spec.data = DataKind::Local;
  begin(spec);
  spec.command.emplace_back("--new");
  for (const std::uint32_t replicas : {2U, 1U}) {
    spec.replicas = replicas;
    ASSERT_TRUE(ask(PutWorkload{spec}));
    world->run_for(1min);
  }
  EXPECT_EQ(nodes(), std::vector{home});
}

TEST_F(LocalData, AReleaseKeepsTheNodeOfAnInstanceThatWasNeverReady) {
  form();
  world->is_never_ready = [](const WorkloadSpec& one) { return one.readiness.has_value(); };
  WorkloadSpec spec = shop();
  spec.affinity = {{"node", true, "n6"}};
  spec.readiness.emplace().kind = ProbeKind::Exec;
  spec.readiness->command = {"wrong"};
  ASSERT_TRUE(ask(PutWorkload{spec}));
  world->run_for(15s);
  ASSERT_TRUE(ask(PutWorkload{shop()}));
  world->run_for(30s);
  EXPECT_EQ(nodes(), std::vector<NodeName>{"n6"});
}

TEST_F(LocalData, AReleaseKeepsTheNodeOfAStatelessInstanceThatFitsThere) {
  WorkloadSpec spec = shop();
  spec.data = DataKind::None;
  begin(spec);
  ASSERT_TRUE(ask(RestartWorkload{"shop"}));
  world->run_for(30s);
  EXPECT_EQ(nodes(), std::vector{home});
}

TEST_F(LocalData, ALostInstanceThatWasReplacedIsNoHome) {
  WorkloadSpec spec = shop();
  spec.data = DataKind::None;
  begin(spec);
  const NodeName first = home;
  world->power_off(first);
  world->run_for(30s);
  ASSERT_TRUE(ask(PutWorkload{shop()}));
  world->run_for(30s);
  home = nodes().at(0);
  world->leave(home);
  world->run_for(10s);
  world->start(first);
  EXPECT_TRUE(stays_for(30s));
  world->start(home);
  EXPECT_TRUE(stays_for(30s));
  EXPECT_EQ(nodes(), std::vector{home});
}

}  // namespace
}  // namespace muster::sim
