// Tests that an instance with an unknown exit status holds back the workloads that start after it.
#include "base/model/legacy_texts.h"
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

using UnknownOutcomeTest = PlanTest;

TEST_F(UnknownOutcomeTest, DependentWorkloadsDoNotStart) {
  nodes(1);
  WorkloadSpec migrate = spec("migrate", 1);
  migrate.restart.when = RestartWhen::Never;
  WorkloadSpec app = spec("app", 1);
  app.after = {"migrate"};
  run(migrate);
  run(app);
  InstanceStatus ended = placement(1).status;
  ended.phase = Phase::Done;
  ended.why = kUnwatched;
  ended.failed = true;
  now(ReportInstances{news(state, "n1", {ended})});
  finish();
  EXPECT_TRUE(copies("app").empty());
  EXPECT_TRUE(waits("app", "migrate, which has not succeeded"));
}

}  // namespace
}  // namespace muster::failover
