#include "failover/leases/lease.h"

#include <gtest/gtest.h>

namespace muster::failover {
namespace {

using namespace std::chrono_literals;

constexpr Instant kStart{100s};

TEST(Lease, NothingIsHeldBeforeItIsGranted) {
  const LeaseHolder holder;
  EXPECT_FALSE(holder.held(kStart));
  EXPECT_EQ(holder.epoch(), 0U);
}

TEST(Lease, TheHolderCountsFromTheMomentOfSending) {
  LeaseHolder holder;
  holder.on_granted(1, kStart, 2s);
  EXPECT_TRUE(holder.held(kStart + 2s - 1ns));
  EXPECT_FALSE(holder.held(kStart + 2s));
}

TEST(Lease, AnAnswerOutOfOrderTakesNothingAway) {
  LeaseHolder holder;
  holder.on_granted(1, kStart + 1s, 2s);
  holder.on_granted(1, kStart, 2s);
  EXPECT_EQ(holder.until(), kStart + 3s);
}

TEST(Lease, AReplacedCoordinatorGrantsNothing) {
  LeaseHolder holder;
  holder.on_granted(7, kStart, 2s);
  holder.on_granted(6, kStart + 1s, 2s);
  EXPECT_EQ(holder.until(), kStart + 2s);
  EXPECT_EQ(holder.epoch(), 7U);
}

TEST(Lease, AnAnswerWithoutALeaseStillTellsTheEpoch) {
  LeaseHolder holder;
  holder.on_granted(7, kStart, 0s);
  EXPECT_FALSE(holder.held(kStart));
  EXPECT_EQ(holder.epoch(), 7U);
}

}  // namespace
}  // namespace muster::failover
