// Counts the messages that a webhook gets for one fault, and for two at once.
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "page_checker.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

struct PagesTest : testing::Test {
  PagesTest() {
    for (const NodeName& name : world.names())
      world.configure(name).info.state_version = kStateVersion;
    world.crashes_on = [this](const NodeName&, const WorkloadSpec& spec) {
      return crashing.contains(spec.name);
    };
    world.start_all();
    EXPECT_TRUE(
        world.run_until([&] { return world.state() && world.state()->nodes.size() == 5; }, 15s));
  }
  void run_on(const NodeName& node, const std::string& name) {
    WorkloadSpec spec;
    spec.name = name;
    spec.command = {name};
    spec.restart.initial = 1s;
    spec.restart.cap = 5s;
    spec.constraints = {{"node", true, node}};
    const std::uint64_t request = world.write(world.coordinator(), PutWorkload{spec});
    world.run_for(15s);
    const Result<Outcome> applied = world.write_result(request).value();
    ASSERT_TRUE(applied) << applied.error().text;
    ASSERT_EQ(world.processes(name).size(), 1U);
  }
  void crash(const NodeName& node, const std::string& name) {
    crashing.insert(name);
    for (const auto& [pid, process] : std::map(world.processes_on(node))) {
      if (process.workload == name) world.kill_process(node, pid);
    }
  }
  void expect_messages(std::size_t causes) {
    world.run_for(100s);
    EXPECT_EQ(std::pair(pages.first_messages(), pages.all_clears()), std::pair(causes, 0UZ));
    crashing.clear();
    for (const NodeName& name : world.names()) {
      if (!world.alive(name)) world.start(name);
    }
    world.run_for(150s);
    EXPECT_EQ(std::pair(pages.first_messages(), pages.all_clears()), std::pair(causes, causes));
    EXPECT_EQ(world.violation(), "");
  }

  World world{{}, 1};
  PageChecker pages{world};
  std::set<std::string> crashing;
};

TEST_F(PagesTest, ADeadCoordinatorWithTwoWorkloadsSendsOne) {
  const NodeName node = world.coordinator();
  for (const char* name : {"wiki", "shop"}) run_on(node, name);
  world.power_off(node);
  expect_messages(1);
}

TEST_F(PagesTest, ADeadNodeAndACrashElsewhereSendTwo) {
  run_on("n4", "wiki");
  run_on("n5", "shop");
  world.power_off("n4");
  crash("n5", "shop");
  expect_messages(2);
}

TEST_F(PagesTest, TwoCrashesOnOneNodeSendTwo) {
  for (const char* name : {"wiki", "shop"}) run_on("n4", name);
  for (const char* name : {"wiki", "shop"}) crash("n4", name);
  expect_messages(2);
}

TEST_F(PagesTest, TheCheckerNoticesAPageThatNeverArrives) {
  run_on("n4", "wiki");
  world.receivers = [] { return Answer{.taken = false}; };
  crash("n4", "wiki");
  world.run_for(PageChecker::kPagedWithin + 5s);
  EXPECT_TRUE(world.violation().contains("what is down for its clients sends a message"));
}

}  // namespace
}  // namespace muster::sim
