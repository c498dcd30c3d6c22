#include "agent/core/master/disk_comparison.h"

#include <functional>

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRound = 225ms;

// Master 1 is the coordinator, and has been waiting for its disk to store entry 11.
struct DiskComparisonTest : testing::Test {
  void add_voters(MasterId count) {
    for (MasterId id = 1; id <= count; ++id) servers.push_back({id, "", true, 10});
  }
  // Returns the successor, or 0 after `time`. `stores` says whether a disk keeps up at the moment.
  MasterId run(Duration time, const std::function<bool(MasterId)>& stores) {
    for (const Instant end = now + time; comparison.deadline(began) <= end;) {
      now = comparison.deadline(began);
      for (failover::Progress& one : servers) one.match = stores(one.id) ? last : one.match;
      const DiskComparison::Step step = comparison.step(servers, last, has_errors, now);
      last += step.appends ? 1 : 0;
      if (step.successor != 0) return step.successor;
    }
    return 0;
  }
  static bool is_other(MasterId id) { return id != 1; }

  const Instant began{1h};
  Instant now = began;
  DiskComparison comparison{1, kRound};
  std::vector<failover::Progress> servers;
  raft::Index last = 11;
  bool has_errors = false;
};

TEST_F(DiskComparisonTest, NothingIsDueUntilAWriteHasWaitedForARound) {
  EXPECT_EQ(comparison.deadline(kNever), kNever);
  EXPECT_EQ(comparison.deadline(began), began + kRound);
}

TEST_F(DiskComparisonTest, FasterDisksTakeOver) {
  add_voters(3);
  EXPECT_EQ(run(1500ms, is_other), 0U);
  EXPECT_EQ(run(300ms, is_other), 2U);
}

TEST_F(DiskComparisonTest, ADiskWithErrorsIsLeftSooner) {
  add_voters(3);
  has_errors = true;
  EXPECT_EQ(run(1200ms, is_other), 2U);
}

TEST_F(DiskComparisonTest, ADiskThatCatchesUpKeepsTheLeadership) {
  add_voters(3);
  EXPECT_EQ(run(1200ms, is_other), 0U);
  EXPECT_EQ(run(1min, [](MasterId) { return true; }), 0U);
}

TEST_F(DiskComparisonTest, WithoutAFasterMajorityNothingIsAppendedOrHandedOver) {
  add_voters(3);
  for (const bool errors : {false, true}) {
    has_errors = errors;
    EXPECT_EQ(run(1min, [](MasterId id) { return id == 2; }), 0U);
  }
  EXPECT_EQ(last, 11U);
}

TEST_F(DiskComparisonTest, AMasterWithoutAVoteDoesNotCount) {
  add_voters(3);
  servers.back().voter = false;
  EXPECT_EQ(run(1min, is_other), 0U);
}

TEST_F(DiskComparisonTest, TheSuccessorHasBeenFastInEveryRound) {
  add_voters(5);
  EXPECT_EQ(run(500ms, [](MasterId id) { return id > 2; }), 0U);
  EXPECT_EQ(run(2s, is_other), 3U);
}

TEST_F(DiskComparisonTest, DisksThatHaveBeenSlowMustBeFastForLonger) {
  add_voters(3);
  EXPECT_EQ(run(10min, [&](MasterId id) { return id != 1 && (now - began) % 7s >= 3s; }), 0U);
  EXPECT_EQ(run(10s, is_other), 2U);
}

}  // namespace
}  // namespace muster::agent
