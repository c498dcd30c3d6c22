#include "agent/core/node/own_reports.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct OwnReportsTest : NodePartsFixture {
  OwnReports reports{true, session};
};

TEST_F(OwnReportsTest, ARegistrationReplacesQueuedStatuses) {
  connect();
  reports.statuses().put(InstanceStatus{});
  rpc::Register registration;
  registration.master_id = 5;
  reports.send_registration(registration);
  EXPECT_EQ(reports.registered_id(), 5U);
  reports.send_statuses(now);
  EXPECT_TRUE(sent<rpc::StatusReport>().empty());

  reports.statuses().put(InstanceStatus{});
  reports.send_statuses(now);
  EXPECT_EQ(sent<rpc::StatusReport>().size(), 1U);
}

TEST_F(OwnReportsTest, SendsAlertsAfterTheFirstEvaluationAndEachRegistration) {
  connect();
  reports.send_registration({});
  EXPECT_TRUE(sent<rpc::NodeAlerts>().empty());
  reports.on(RulesEvaluated{});
  reports.on(RulesEvaluated{});
  EXPECT_EQ(sent<rpc::NodeAlerts>().size(), 1U);
  reports.send_registration({});
  EXPECT_TRUE(sent<rpc::NodeAlerts>().at(0).whole);
}

TEST_F(OwnReportsTest, SendsIdleRulesOnlyWhenTheyChange) {
  connect();
  RulesEvaluated evaluated;
  for (const std::uint64_t rules : {1U, 1U, 2U}) {
    evaluated.idle.rules = rules;
    reports.on(evaluated);
  }
  EXPECT_EQ(sent<rpc::IdleRules>().size(), 2U);
}

}  // namespace
}  // namespace muster::agent
