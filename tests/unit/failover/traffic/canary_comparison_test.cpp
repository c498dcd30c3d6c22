#include "failover/traffic/canary_comparison.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace muster::failover {
namespace {

using namespace std::chrono_literals;

struct Canaries : testing::Test {
  Canaries() {
    record.revision = fresh.revision = 2;
    record.roll.stage = Stage::Canary;
    record.roll.stable = 1;
  }

  // Every half second, the canary gets 6 requests and the old instances get `old_requests`. Returns
  // the first verdict.
  std::string run(Duration time, unsigned new_percent, unsigned old_percent,
                  int old_requests = 19) {
    const auto tally = [&](int requests, unsigned percent) {
      RequestTally some{.answers = static_cast<double>(requests)};
      for (int request = 0; request < requests; ++request)
        some.errors += rng.chance(percent) ? 1 : 0;
      return some;
    };
    for (const Instant until = now + time; now < until; now += 500ms) {
      comparison.add(record, fresh, tally(6, new_percent), now);
      if (old_requests != 0) comparison.add(record, old, tally(old_requests, old_percent), now);
      if (std::string why = comparison.verdict(record, is_inherited, now); !why.empty()) return why;
    }
    return "";
  }

  bool is_inherited = false;
  Rng rng{1};
  WorkloadRecord record;
  Placement fresh;
  Placement old;
  CanaryComparison comparison;
  Instant now{1h};
};

TEST_F(Canaries, AFailureRateOfAFifthIsDetectedWithinTheDefaultMinReady) {
  for (int round = 0; round < 1000; ++round) {
    comparison = {};
    ASSERT_NE(run(9s, 20, 0), "") << round;
  }
}

TEST_F(Canaries, AtMostOneOfAThousandGoodReleasesFailsByChance) {
  int failed = 0;
  for (int round = 0; round < 5000; ++round) {
    comparison = {};
    failed += run(30s, 5, 5).empty() ? 0 : 1;
  }
  EXPECT_LE(failed, 5);
}

TEST_F(Canaries, ADatabaseThatFailsDuringTheRolloutIsNotBlamedOnIt) {
  EXPECT_EQ(run(10s, 0, 0), "");
  EXPECT_EQ(run(30s, 100, 100, 2), "");
}

TEST_F(Canaries, ASharedOutageCountsForNeitherWhileTheTrafficShifts) {
  const auto rollbacks = [&](unsigned percent) {
    int failed = 0;
    for (int round = 0; round < 1000; ++round) {
      comparison = {};
      std::string why = run(10s, 0, 0);
      why += run(8s, percent, percent, 3);
      why += run(10s, 0, 0, 3);
      why += run(10s, percent, 0, 0);  // after the last old instance
      failed += why.empty() ? 0 : 1;
    }
    return failed;
  };
  EXPECT_EQ(rollbacks(100), 0);
  EXPECT_LE(rollbacks(30), 10);
}

TEST_F(Canaries, ASharedOutageDoesNotHideABadRelease) {
  EXPECT_EQ(run(8s, 100, 100, 100), "");
  EXPECT_NE(run(10s, 100, 0), "");
}

TEST_F(Canaries, WithoutOldInstancesTheTimeBeforeCounts) {
  comparison.add(record, old, {.answers = 1000, .errors = 10}, now);
  EXPECT_EQ(run(9s, 100, 0, 0),
            "it failed 100% of 42 requests; before the change, the workload failed 1% of 1000; "
            "`update.errorThreshold: off` permits intended errors, such as a maintenance page");
}

TEST_F(Canaries, AfterAnElectionOnlyAMostlyFailingReleaseFailsWithoutAnythingToCompare) {
  EXPECT_EQ(run(9s, 100, 0, 0), "");
  is_inherited = true;
  EXPECT_NE(run(1s, 100, 0, 0), "");
  comparison = {};
  EXPECT_EQ(run(1min, 20, 0, 0), "");
}

TEST_F(Canaries, FailuresThatMoveWithAStickyClientDoNotCount) {
  record.spec.service.emplace().balance = Balance::IpHash;
  record.roll.stage = Stage::Done;
  comparison.add(record, old, {.answers = 1000, .errors = 100}, now);
  record.roll.stage = Stage::Canary;
  EXPECT_EQ(run(30s, 40, 0), "");
  EXPECT_NE(run(2min, 100, 12), "");
}

TEST_F(Canaries, ARollbackAndAThresholdThatIsOffAreNotCompared) {
  record.roll.rollback_to = 1;
  EXPECT_EQ(run(9s, 100, 0), "");
  record.roll.rollback_to = 0;
  record.spec.update.emplace().error_threshold.is_off = true;
  EXPECT_EQ(run(9s, 100, 0), "");
}

}  // namespace
}  // namespace muster::failover
