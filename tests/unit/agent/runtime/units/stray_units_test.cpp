// Tests that an exclusive unit is watched where it has no lease.
#include "unit_instances_fixture.h"

namespace muster::agent {
namespace {

struct StrayUnitsTest : UnitInstancesTest {
  static constexpr const char* kBilling = "billing.service";
  static constexpr std::uint64_t kAppliedAt = 5'000'000;  // microseconds

  void watch(bool unmanaged = false) {
    instances.watch_others({{{kBilling, "billing", WallTime(std::chrono::seconds(5)), unmanaged}}});
    take();
  }
  static UnitState started(std::uint64_t at) {
    UnitState state = state_of(kBilling, "active", "running", 100);
    state.started_at = at;
    return state;
  }
  std::string trouble() { return reported<ComponentChanged>().at(0).trouble; }
};

TEST_F(StrayUnitsTest, AUnitThatIsStartedWithoutTheLeaseIsStoppedEachTime) {
  watch();
  EXPECT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kBilling, state_of(kBilling, "inactive", "dead"));
  EXPECT_TRUE(orders.empty() && events.empty());
  for (const std::uint64_t at : {kAppliedAt + 1, kAppliedAt + 2}) {
    signalled(kBilling, started(at));
    read(kBilling, started(at));
    EXPECT_EQ(ordered<StopUnit>().size(), 1U);
    EXPECT_EQ(trouble(), "billing.service of the exclusive workload billing has not stopped yet");
    read(kBilling, started(at));
    EXPECT_TRUE(orders.empty());
    signalled(kBilling, state_of(kBilling, "inactive", "dead"));
    EXPECT_TRUE(orders.empty());
    EXPECT_EQ(trouble(), "");
  }
}

TEST_F(StrayUnitsTest, AUnitThatRanEarlierOrIsNotManagedIsOnlyReported) {
  watch();
  read(kBilling, started(kAppliedAt - 1));
  EXPECT_TRUE(orders.empty());
  EXPECT_TRUE(trouble().ends_with("it ran before the workload was applied"));
  watch(true);
  read(kBilling, started(kAppliedAt + 1));
  EXPECT_TRUE(orders.empty());
  EXPECT_TRUE(trouble().ends_with("it is not managed"));
  instances.watch_others({});
  take();
  EXPECT_EQ(trouble(), "");
}

TEST_F(StrayUnitsTest, AnInstanceIsNoStrayUntilItHasEnded) {
  running(kBilling);
  watch();
  signalled(kBilling, started(kAppliedAt + 1));
  EXPECT_TRUE(orders.empty());
  stop(kBilling);
  read(kBilling, state_of(kBilling, "inactive", "dead"));
  EXPECT_EQ(ordered<ReadUnit>().size(), 1U);
  read(kBilling, started(kAppliedAt + 2));
  EXPECT_EQ(ordered<StopUnit>().size(), 1U);
}

}  // namespace
}  // namespace muster::agent
