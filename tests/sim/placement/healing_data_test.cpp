// Tests that healing leaves an instance with its data.
#include "healing_fixture.h"

namespace muster::sim {
namespace {

TEST_F(Heals, AnInstanceWithAVolumeGetsNoSecondOneWhileItRuns) {
  for (const std::uint32_t replicas : {1U, 2U}) {
    WorkloadSpec notes = on_n4(service("web", replicas));
    notes.host_volumes = {"data"};
    notes.data.reset();
    notes.port = 8080;
    form({notes});
    unready = {replicas == 1 ? "n5" : "n6"};
    world->power_off("n4");
    world->run_for(20s);
    world->write(world->coordinator(), ForgetNode{"n4"});
    world->run_for(10min);
    EXPECT_EQ(nodes_of(), replicas == 1 ? Nodes{"n5"} : (Nodes{"n5", "n6"}));
    EXPECT_EQ(extra(), 1U);
  }
}

TEST_F(Heals, AWorkloadWithLocalDataOrWithHealingDisabledIsNotMoved) {
  WorkloadSpec with_data = on_n4(service("db"));
  with_data.host_volumes = {"data"};
  with_data.data.reset();
  WorkloadSpec off = on_n4(service("web"));
  off.restart.elsewhere = false;
  form({with_data, off});
  unready = {"n4"};
  world->run_for(10min);
  EXPECT_EQ(extra(), 0U);
  EXPECT_TRUE(std::ranges::any_of(state().alerts, [](const auto& one) {
    return !one.second.over && text_in(one.second.labels, "workload") == "db";
  }));
}

TEST_F(Heals, AnIndexStaysWithItsDataThroughRebootsAndARestart) {
  WorkloadSpec spec = service("web", 3);
  spec.host_volumes = {"data"};
  spec.data.reset();
  spec.port = 80;
  form({spec});
  const auto indexes = [&] {
    std::map<NodeName, std::uint32_t> found;
    for (const Placement* placement : placements_of(state(), "web"))
      found[placement->node] = *placement->index;
    return found;
  };
  const auto before = indexes();
  world->write(world->coordinator(), RestartWorkload{"web"});
  world->run_for(2min);
  EXPECT_EQ(extra(), 3U);
  EXPECT_EQ(indexes(), before);
  world->write(world->coordinator(), MaintainNode{"n7", Maintenance::Cordoned});
  for (const char* node : {"n5", "n6"}) world->power_off(node);
  world->run_for(20s);
  for (const char* node : {"n6", "n5"}) {
    world->start(node);
    world->run_for(20s);
  }
  EXPECT_EQ(indexes(), before);
}

}  // namespace
}  // namespace muster::sim
