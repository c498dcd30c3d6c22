#include "failover/leases/workload_lease.h"

#include <gtest/gtest.h>

namespace muster::failover {
namespace {

using namespace std::chrono_literals;

struct WorkloadLeaseTest : testing::Test {
  void SetUp() override {
    leased.floating_address.emplace();
    const std::vector<LeaseEffect> asked = lease.align(wanted, leased, start);
    ASSERT_EQ(asked.size(), 1U);
    ASSERT_TRUE(get<WantLease>(asked[0]).wanted);
  }

  Instant start{100s};
  WorkloadSpec leased;
  WorkloadLease lease{7, 20s};
  WorkloadLease::Needs wanted{.lease = true, .address = true};
};

TEST_F(WorkloadLeaseTest, TheLeaseCountsFromTheHeartbeatAndNotFromTheAnswer) {
  EXPECT_FALSE(lease.held(start));
  lease.on_answer({}, start, start + 3s);
  EXPECT_EQ(lease.ends(), start + 15s);
  EXPECT_EQ(lease.kill_at(), start + 17s);
  lease.on_answer({7, "no"}, start + 4s, start + 4s);
  EXPECT_EQ(lease.ends(), start + 15s);
}

TEST_F(WorkloadLeaseTest, TheAddressIsGuardedBeforeItIsAddedAndRemovedBeforeTheLeaseIsReleased) {
  lease.on_answer({}, start, start);
  std::vector<LeaseEffect> effects = lease.align(wanted, leased, start);
  ASSERT_EQ(effects.size(), 3U);
  EXPECT_EQ(get<Guard>(effects[0]).until, start + 18s);
  EXPECT_EQ(get<HoldAddress>(effects[1]).until, start + 15s);

  effects = lease.align({}, leased, start + 1s);
  ASSERT_EQ(effects.size(), 3U);
  EXPECT_TRUE(holds_alternative<DropAddress>(effects[0]));
  EXPECT_FALSE(get<WantLease>(effects[2]).wanted);
}

TEST_F(WorkloadLeaseTest, AfterAPossibleSuspensionOnlyANewHeartbeatRenewsTheLease) {
  lease.on_answer({}, start, start);
  lease.doubt(start + 2s);
  lease.on_answer({}, start + 1s, start + 2s);
  EXPECT_EQ(lease.ends(), start + 8s);
  lease.on_answer({}, start + 3s, start + 3s);
  EXPECT_EQ(lease.ends(), start + 18s);
}

}  // namespace
}  // namespace muster::failover
