// Tests what happens when onRelease fails, and that no check runs beside a hook.
#include <algorithm>

#include "base/model/instance_index.h"
#include "leased_fixture.h"

namespace muster::sim {
namespace {

struct Releases : Leased {
  // onRelease fails on the node that serves first, until `busy` is cleared.
  void begin(WorkloadSpec spec, bool awaits, std::optional<bool> result = false) {
    form();
    spec.on_acquire = {"attach"};
    spec.on_release = {"detach"};
    spec.await_release = awaits;
    acquired.clear();
    world->runs_hook = [this, result](const NodeName& node, const agent::RunHook& order) {
      if (order.hook == agent::Hook::Acquire) acquired.push_back(node);
      const bool releases =
          order.hook == agent::Hook::Release || order.hook == agent::Hook::LateRelease;
      return releases && node == busy ? result : std::optional(true);
    };
    run(spec);
    busy = first = serving();
  }
  [[nodiscard]] bool pages() const {
    return std::ranges::any_of(world->state()->alerts, [](const auto& one) {
      return !one.second.over && text_in(one.second.labels, "alertname") == "OnReleaseFailed" &&
             text_in(one.second.labels, "severity") == "critical" &&
             text_in(one.second.annotations, "description").starts_with("onRelease failed");
    });
  }
  void restart_agent(const NodeName& node) {
    world->restart(node);
    ASSERT_TRUE(world->run_until([&] { return !world->alive(node); }, 10s));
    world->start(node);
  }
  void acknowledge() { ASSERT_TRUE(ask(Acknowledge{.workload = "db", .node = {}})); }
  static WorkloadSpec without_demote() {
    WorkloadSpec spec = group();
    spec.group->demote.clear();
    return spec;
  }

  NodeName first;
  NodeName busy;
  std::vector<NodeName> acquired;
};

TEST_F(Releases, ADrainIsCalledOffOnceAndGoesOnAfterTheAcknowledgement) {
  for (const WorkloadSpec& spec : {group(), without_demote(), exclusive()}) {
    for (const bool awaits : {false, true}) {
      for (const std::optional<bool> result : {std::optional(false), std::optional<bool>()}) {
        SCOPED_TRACE(testing::Message() << "exclusive " << spec.exclusive << ", awaits " << awaits
                                        << ", hangs " << !result);
        begin(spec, awaits, result);
        ASSERT_TRUE(ask(MaintainNode{first, Maintenance::Draining, 1h}));
        world->run_for(result ? 15s : 90s);
        EXPECT_EQ(acquired, (std::vector{first, first}));
        EXPECT_EQ(serving(), first);
        EXPECT_TRUE(pages());
        busy.clear();
        acknowledge();
        EXPECT_TRUE(moves_from(first, 3s));
        EXPECT_TRUE(world->run_until([&] { return !pages(); }, 3s));
        EXPECT_EQ(world->violation(), "");
      }
    }
  }
}

TEST_F(Releases, AMemberThatWasGivenUpIsAwaitedOnlyUntilItsDemoteSucceedsOrItsNodeReboots) {
  for (const bool reboots : {false, true}) {
    form();
    busy = "n4";
    world->runs_hook = [this](const NodeName& node, const agent::RunHook& order) {
      return node != busy || order.hook == agent::Hook::Promote;
    };
    WorkloadSpec spec = group();
    spec.restart.attempts = 1;
    spec.await_release = true;
    run(spec);
    const InstanceId given_up = world->processes_on("n4").begin()->second.instance;
    for (int crash = 0; crash < 2; ++crash) {
      ASSERT_TRUE(world->run_until([&] { return serving() == "n4"; }, 30s));
      world->kill_process("n4", pid_on("n4"));
    }
    EXPECT_FALSE(moves_from("n4", 20s));
    restart_agent("n4");
    EXPECT_FALSE(moves_from("n4", 20s));
    EXPECT_EQ(world->state()->placements.at(given_up).status.phase, Phase::Done);
    if (reboots) {
      world->power_off("n4");
      world->start("n4");
    } else {
      busy.clear();
    }
    EXPECT_TRUE(moves_from("n4", 10s)) << reboots;
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(Releases, TheNextAgentRepeatsTheReleaseOfAnInstanceThatRunsOnce) {
  WorkloadSpec spec = exclusive();
  spec.restart.when = RestartWhen::Never;
  begin(spec, true);
  const InstanceId instance = world->processes_on(first).begin()->second.instance;
  const auto owes = [&] {
    const auto state = world->state();
    return state->placements.contains(instance) &&
           state->placements.at(instance).status.owes_release;
  };
  world->kill_process(first, pid_on(first));
  world->run_for(5s);
  restart_agent(first);
  EXPECT_FALSE(world->run_until([&] { return !owes(); }, 20s));
  busy.clear();
  EXPECT_TRUE(world->run_until([&] { return !owes(); }, 10s));
}

TEST_F(Releases, ASwitchoverIsCalledOffAndCanBeRepeated) {
  begin(group(), false);
  ASSERT_TRUE(ask(SwitchOver{"db", "n5"}));
  world->run_for(1s);
  EXPECT_EQ(acquired, (std::vector{first, first}));
  EXPECT_TRUE(world->run_until([&] { return pages(); }, 2s));
  busy.clear();
  ASSERT_TRUE(ask(SwitchOver{"db", "n5"}));
  EXPECT_TRUE(moves_from(first, 1s));
  EXPECT_TRUE(world->run_until([&] { return !pages(); }, 3s));
}

TEST_F(Releases, ASwitchoverIsRefusedUntilTheRoleIsBack) {
  begin(without_demote(), true);
  world->is_unready_on = [this](const NodeName& node, const std::string& /*workload*/) {
    return node == first;
  };
  ASSERT_TRUE(ask(SwitchOver{"db", "n5"}));
  ASSERT_TRUE(world->run_until(
      [&] { return world->state()->workloads.at("db").failed_release.has_value(); }, 5s));
  EXPECT_FALSE(ask(SwitchOver{"db", "n5"}));
  world->is_unready_on = nullptr;
  EXPECT_TRUE(world->run_until([&] { return serving() == first; }, 20s));
}

TEST_F(Releases, TheWaitOutlastsTheDeletionOfTheWorkload) {
  begin(group(), true);
  WorkloadSpec again = world->state()->workloads.at("db").spec;
  again.constraints = {{"node", false, first}};
  again.replicas = 2;
  again.group = GroupSpec{1, {"up"}, {"down"}, {}, 5s, "", false};
  ASSERT_TRUE(ask(StopWorkload{"db"}));
  world->run_for(10s);
  ASSERT_TRUE(ask(PutWorkload{again}));
  EXPECT_FALSE(moves_from(first, 20s));
  busy.clear();
  EXPECT_TRUE(moves_from(first, 8s));
}

TEST_F(Releases, ARolloutIsCalledOffUnlessItChangesTheHook) {
  begin(group(), false);
  ASSERT_TRUE(ask(RestartWorkload{"db"}));
  world->run_for(90s);
  EXPECT_EQ(acquired, (std::vector{first, first}));
  WorkloadSpec corrected = world->state()->workloads.at("db").spec;
  corrected.on_release = {"corrected"};
  ASSERT_TRUE(ask(PutWorkload{corrected}));
  acknowledge();
  EXPECT_TRUE(
      world->run_until([&] { return !world->state()->workloads.at("db").roll.open(); }, 2min));
}

TEST_F(Releases, ANodeThatLeavesIsAwaitedUntilItIsBackOrAcknowledged) {
  for (const WorkloadSpec& spec : {group(), exclusive()}) {
    for (const bool returns : {false, true}) {
      begin(spec, true);
      world->leave(first);
      EXPECT_FALSE(moves_from(first, 90s));
      EXPECT_TRUE(pages());
      busy.clear();
      returns ? world->start(first) : acknowledge();
      EXPECT_TRUE(world->run_until([&] { return acquired.size() > 1 && !serving().empty(); }, 15s));
    }
  }
}

TEST_F(Releases, AnExclusiveInstanceIsNotCalledBackOnceItHasMoved) {
  begin(exclusive(), false);
  ASSERT_TRUE(ask(MaintainNode{first, Maintenance::Draining, 1h}));
  world->run_for(10s);
  world->power_off(first);
  ASSERT_TRUE(moves_from(first, 5s));
  world->start(first);
  world->run_for(10s);
  ASSERT_TRUE(ask(RestartWorkload{"db"}));
  EXPECT_FALSE(world->run_until([&] { return serving() == first; }, 20s));
}

TEST_F(Releases, AfterACrashTheSuccessorStartsUnlessItMustWait) {
  for (const bool awaits : {false, true}) {
    begin(group(), awaits);
    world->kill_process(first, pid_on(first));
    world->run_for(10s);
    EXPECT_FALSE(serving().empty());
    EXPECT_EQ(std::ranges::count(acquired, first), awaits ? 2 : 1);
    EXPECT_EQ(acquired.size(), 2U);
    EXPECT_TRUE(pages());
  }
}

TEST_F(Releases, TheWaitEndsWhenARepeatSucceedsOrTheNodeFails) {
  for (const bool node_fails : {false, true}) {
    begin(group(), true);
    world->is_unready_on = [this](const NodeName& node, const std::string& /*workload*/) {
      return node == first;
    };
    world->refuses = [this](const NodeName& node, const WorkloadSpec& /*spec*/) {
      return node == first;
    };
    world->kill_process(first, pid_on(first));
    EXPECT_FALSE(moves_from(first, 20s));
    world->kill_agent(first);
    world->start(first);
    EXPECT_FALSE(moves_from(first, 20s)) << "the next agent owes the release too";
    node_fails ? world->power_off(first) : busy.clear();
    EXPECT_TRUE(moves_from(first, 8s));
  }
}

TEST_F(Releases, NoCheckRunsWhileAHookDoes) {
  form();
  WorkloadSpec spec = group();
  spec.group->check = {"check"};
  run(spec);
  world->runs_hook = [](const NodeName& /*node*/, const agent::RunHook& order) {
    return order.hook == agent::Hook::Promote ? std::nullopt : std::optional(true);
  };
  ASSERT_TRUE(ask(SwitchOver{"db", "n5"}));
  world->run_for(200ms);
  int checks = 0;
  world->is_unready_on = [&](const NodeName& node, const std::string& /*workload*/) {
    checks += node == "n5";
    return false;
  };
  world->run_for(4s);
  EXPECT_EQ(checks, 0);
  world->runs_hook = nullptr;
  EXPECT_TRUE(world->run_until([&] { return checks != 0; }, 10s));
  world->is_unready_on = nullptr;
}

}  // namespace
}  // namespace muster::sim
