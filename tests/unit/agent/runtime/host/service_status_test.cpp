// Tests the status that systemd shows for an agent, and when the agent counts as started.
#include "agent/runtime/host/service_status.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

struct ServiceStatus : testing::Test {
  ServiceStatus() {
    view.joined = view.registered = true;
    view.coordinator = "n1";
    view.lease_remaining_ms = 2000;
  }
  void add_instance(Phase phase) {
    const InstanceId id = view.instances.size() + 1;
    view.instances[id].status.phase = phase;
  }
  View view;
  MasterView master;
  void publish_master() { view.master = std::make_shared<const MasterView>(master); }
};

TEST_F(ServiceStatus, ShowsTheRoleTheCoordinatorAndTheInstances) {
  EXPECT_EQ(service_status(view), "agent, coordinator n1; no instances");
  for (const Phase phase :
       {Phase::Ready, Phase::Running, Phase::Backoff, Phase::Done, Phase::Stopped}) {
    add_instance(phase);
  }
  EXPECT_EQ(service_status(view), "agent, coordinator n1; 1 of 3 instances ready");
  master.has_leader = true;
  publish_master();
  EXPECT_EQ(service_status(view), "master, coordinator n1; 1 of 3 instances ready");
  master.coordinating = true;
  publish_master();
  EXPECT_EQ(service_status(view), "coordinator; 1 of 3 instances ready");
}

TEST_F(ServiceStatus, ShowsAMissingCoordinatorOrQuorumAndARefusal) {
  view.registered = false;
  add_instance(Phase::Ready);
  view.refusal = "n1 refuses this agent: no\nREADY=1\xff" + std::string(5000, 'x');
  const std::string line = service_status(view);
  EXPECT_TRUE(
      line.starts_with("agent, no coordinator; 1 of 1 instance ready; n1 refuses this agent: no\\n"
                       "READY=1\\ufffdxxx"))
      << line;
  EXPECT_LT(line.size(), 1000U);
  view.refusal.clear();
  publish_master();
  EXPECT_EQ(service_status(view), "master, no quorum of masters; 1 of 1 instance ready");
}

TEST_F(ServiceStatus, AnAgentHasSettledWhenTheClusterHasAcceptedIt) {
  EXPECT_TRUE(has_settled(view));
  const View good = view;
  view.joined = false;
  EXPECT_FALSE(has_settled(view));
  view = good;
  view.registered = false;
  EXPECT_FALSE(has_settled(view));
  view = good;
  view.lease_remaining_ms = 0;  // another agent may have the same name
  EXPECT_FALSE(has_settled(view));
}

TEST_F(ServiceStatus, AMasterHasSettledWhenItHasAppliedItsLog) {
  publish_master();
  EXPECT_FALSE(has_settled(view)) << "without a leader, more may be committed";
  master.has_leader = true;
  master.commit = 9;
  master.applied = 8;
  publish_master();
  EXPECT_FALSE(has_settled(view));
  master.applied = 9;
  publish_master();
  EXPECT_TRUE(has_settled(view));
}

}  // namespace
}  // namespace muster::agent
