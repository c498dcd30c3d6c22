// Tests how a running agent reacts when its settings change.
#include "tests/unit/agent/core/node/agent_fixture.h"

namespace muster::agent {
namespace {

struct SettingsTest : AgentTest {
  void set(bool takes_workloads, Duration return_within = 10s) {
    SettingsChanged event;
    event.takes_workloads = takes_workloads;
    event.return_within = return_within;
    inject(event);
  }
};

TEST_F(SettingsTest, AnAgentRegistersAgainWhenItStopsTakingWorkloads) {
  ASSERT_EQ(registrations.size(), 1U);
  EXPECT_TRUE(registrations[0].info.takes_workloads);
  set(true);
  EXPECT_EQ(registrations.size(), 1U) << "nothing is new";
  assign_web();
  inject(InstanceSaved{7, {}});
  set(false);
  ASSERT_EQ(registrations.size(), 2U);
  EXPECT_FALSE(registrations[1].info.takes_workloads);
  EXPECT_EQ(registrations[1].instances.size(), 1U) << "what runs here is not forgotten";
  EXPECT_FALSE(node->view(now)->self.takes_workloads);
}

TEST_F(SettingsTest, AnAgentRegistersAgainWhenADriverIsAddedOrRemoved) {
  inject(DriverChanged{"podman", true});
  ASSERT_EQ(registrations.size(), 2U);
  EXPECT_EQ(registrations[1].info.drivers, std::vector<std::string>{"podman"});
  inject(DriverChanged{"podman", false});
  ASSERT_EQ(registrations.size(), 3U);
  EXPECT_TRUE(registrations[2].info.drivers.empty());
}

TEST_F(SettingsTest, WithoutACoordinatorTheChangeWaitsForTheNextRegistration) {
  inject(StreamClosed{stream, "reset"});
  set(false);
  EXPECT_EQ(registrations.size(), 1U);
  EXPECT_FALSE(node->view(now)->self.takes_workloads);
}

TEST_F(SettingsTest, ARestartUsesTheNewReturnWithin) {
  set(true, Duration::zero());
  inject(RestartRequested{});
  EXPECT_EQ(shutdown_notices, 0);
  EXPECT_EQ(ended, 0) << "nobody is to wait for it";
}

}  // namespace
}  // namespace muster::agent
