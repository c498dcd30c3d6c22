#include "failover/traffic/failure_watch.h"

#include <gtest/gtest.h>

namespace muster::failover {
namespace {

using namespace std::chrono_literals;

TEST(FailureWatch, FailuresLastOnlyWhileRequestsStillFail) {
  const RequestTally failing = RequestTally::of({.requests = 10, .answers = 10, .errors = 5});
  const RequestTally served = RequestTally::of({.requests = 10, .answers = 10});
  const auto last_after_burst_of = [&](Duration burst) {
    FailureWatch watch;
    bool lasted = false;
    for (Instant now{1h}; now < Instant{1h + 30s}; now += 1s) {
      watch.add(now < Instant{1h} + burst ? failing : served, now);
      lasted = watch.conclude(failing, now).are_lasting || lasted;  // the rates fade slowly
    }
    return lasted;
  };
  EXPECT_FALSE(last_after_burst_of(5s));
  EXPECT_TRUE(last_after_burst_of(20s));
}

TEST(RequestTally, ClientsDoNotSeeAConnectionThatWasTriedAgain) {
  const RequestCounts counts{.requests = 15, .answers = 9, .failed_connections = 6, .resent = 5};
  EXPECT_EQ(RequestTally::of(counts).failures(), 6);
  EXPECT_EQ(RequestTally::of_clients(counts).failures(), 1);
  EXPECT_EQ(RequestTally::of_clients(counts).requests(), 10);
}

}  // namespace
}  // namespace muster::failover
