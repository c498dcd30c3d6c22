// What does an agent do when its settings change while it runs?
#include "tests/unit/agent/core/node/agent_fixture.h"

namespace muster::agent {
namespace {

struct SettingsTest : AgentTest {
  void set(bool takes_workloads, Duration return_within = 10s) {
    SettingsChanged event;
    event.takes_workloads = takes_workloads;
    event.return_within = return_within;
    happen(event);
  }
};

TEST_F(SettingsTest, ItRegistersAnewWhenItTakesNoWorkloadsAnyMore) {
  ASSERT_EQ(registrations.size(), 1U);
  EXPECT_TRUE(registrations[0].info.takes_workloads);
  set(true);
  EXPECT_EQ(registrations.size(), 1U) << "nothing is new";
  assign_web();
  happen(InstanceSaved{7, {}});
  set(false);
  ASSERT_EQ(registrations.size(), 2U);
  EXPECT_FALSE(registrations[1].info.takes_workloads);
  EXPECT_EQ(registrations[1].instances.size(), 1U) << "what runs here is not forgotten";
  EXPECT_FALSE(node->view(now)->self.takes_workloads);
}

TEST_F(SettingsTest, ItRegistersAnewWhenADriverComesOrGoes) {
  happen(DriverChanged{"podman", true});
  ASSERT_EQ(registrations.size(), 2U);
  EXPECT_EQ(registrations[1].info.drivers, std::vector<std::string>{"podman"});
  happen(DriverChanged{"podman", false});
  ASSERT_EQ(registrations.size(), 3U);
  EXPECT_TRUE(registrations[2].info.drivers.empty());
}

TEST_F(SettingsTest, WithoutACoordinatorTheNextOneHearsOfIt) {
  happen(StreamClosed{stream, "reset"});
  set(false);
  EXPECT_EQ(registrations.size(), 1U);
  EXPECT_FALSE(node->view(now)->self.takes_workloads);
}

TEST_F(SettingsTest, WhoRestartsIsBackWithinTheNewTime) {
  set(true, Duration::zero());
  happen(RestartRequested{});
  EXPECT_EQ(partings, 0);
  EXPECT_EQ(ended, 0) << "nobody is to wait for it";
}

}  // namespace
}  // namespace muster::agent
