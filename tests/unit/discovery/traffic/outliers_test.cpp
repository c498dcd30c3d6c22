#include "discovery/traffic/outliers.h"

#include <functional>
#include <set>

#include <gtest/gtest.h>

#include "base/rng.h"
#include "discovery/traffic/haproxy_counters.h"

namespace muster::discovery {
namespace {

using namespace std::chrono_literals;

// A load balancer with weighted round robin, at 50 requests a second.
struct Balancing : testing::Test {
  struct Answer {
    bool fails = false;
    std::uint64_t ms = 10;  // 0 if no answer comes
  };

  void serve(EndpointId count) {
    for (EndpointId id = 1; id <= count; ++id) {
      list.services["web"].endpoints.put(
          id, {"web", "n" + std::to_string(id), {"10.0.0." + std::to_string(id), 80}});
    }
    list.changed.put("web", list.index = 1'000'000'000);
  }

  EndpointId choose(const Service& service) {
    EndpointId best = 0;
    int total = 0;
    for (const auto& [id, endpoint] : service.endpoints) {
      if (endpoint.state != EndpointState::Ready) continue;
      total += static_cast<int>(endpoint.weight);
      credit[id] += static_cast<int>(endpoint.weight);
      if (best == 0 || credit[id] > credit[best]) best = id;
    }
    credit[best] -= total;
    return best;
  }

  // Sends requests for `time`. Returns the largest number of endpoints that were out of rotation at
  // once.
  std::size_t run(Duration time) {
    std::size_t most = 0;
    for (const Instant until = now + time; now < until; now += 500ms) {
      const ServiceList applied = outliers.applied_to(list);
      CountsByService counts;
      for (int request = 0; request < per_interval; ++request, ++sent) {
        const EndpointId id = choose(*applied.find("web"));
        const Answer answer = answers(id);
        counts["web"][id].counts += {1, answer.ms != 0, answer.fails, 0, 0, answer.ms};
        if (answer.ms == 0) given_up_at[id].insert(now + client_timeout);
      }
      for (auto& [id, times] : given_up_at) {
        times.erase(times.begin(), times.upper_bound(now));
        counts["web"][id].open = times.size();
      }
      report = outliers.on_counts(list, std::move(counts), now);
      most = std::max(most, report.outliers.size());
    }
    return most;
  }

  Rng rng{1};
  ServiceList list;
  Outliers outliers;
  TrafficReport report;
  std::function<Answer(EndpointId)> answers = [](EndpointId) { return Answer{}; };
  Duration client_timeout = 1s;
  std::map<EndpointId, std::multiset<Instant>> given_up_at;
  std::map<EndpointId, int> credit;
  int per_interval = 25;
  std::uint64_t sent = 0;
  Instant now{1h};
};

TEST_F(Balancing, AnEndpointThatFailsOrHangsIsOutWithinEightSeconds) {
  for (const Answer bad : {Answer{true}, Answer{false, 0}}) {
    outliers = {};
    serve(3);
    answers = [](EndpointId) { return Answer{}; };
    ASSERT_EQ(run(10s), 0U);
    answers = [bad](EndpointId id) { return id == 2 ? bad : Answer{}; };
    run(8s);
    ASSERT_EQ(report.outliers.size(), 1U) << bad.ms;
    EXPECT_EQ(report.outliers.front().which, "instance 2 on n2");
    EXPECT_EQ(outliers.applied_to(list).find("web")->endpoints.at(2).state,
              EndpointState::NotReady);
  }
}

TEST_F(Balancing, TheDelayDoublesAndARecoveredEndpointIsBack) {
  serve(3);
  answers = [](EndpointId id) { return Answer{id == 2}; };
  run(40s);
  EXPECT_EQ(report.outliers.at(0).times, 2U);
  run(50s);
  EXPECT_EQ(report.outliers.at(0).times, 2U);
  answers = [](EndpointId) { return Answer{}; };
  run(20s);
  EXPECT_TRUE(report.outliers.empty());
}

TEST_F(Balancing, NeverMoreThanHalfAreOut) {
  serve(5);
  answers = [](EndpointId id) { return Answer{id <= 3}; };
  EXPECT_EQ(run(5min), 2U);
  const EndpointId out = report.outliers.at(0).endpoint;
  for (EndpointId id = 1; id <= 5; ++id) {
    if (id != out) list.services["web"].endpoints.erase(id);
  }
  EXPECT_EQ(outliers.applied_to(list).find("web")->endpoints.at(out).state, EndpointState::Ready);
}

TEST_F(Balancing, RandomFailuresTakeNothingOutInSixHours) {
  serve(3);
  // Errors, requests that are never answered, and a few very slow ones.
  answers = [this](EndpointId) {
    return Answer{rng.chance(5), rng.below(std::uint64_t{500}) == 0 ? 0U
                                 : rng.chance(2)                    ? 2000U
                                                                    : 10U};
  };
  EXPECT_EQ(run(6h), 0U);
}

TEST_F(Balancing, BadRequestsInStepWithRoundRobinTakeNothingOut) {
  serve(3);
  answers = [this](EndpointId) { return Answer{sent % 3 == 0}; };
  EXPECT_EQ(run(1h), 0U);
}

TEST_F(Balancing, AnEndpointIsPutBackIfItsFailuresFollowAClient) {
  serve(3);
  answers = [this](EndpointId id) {
    const bool has_moved = !report.outliers.empty();
    return Answer{id == (has_moved ? 1 : 2) && rng.chance(has_moved ? 60 : 90)};
  };
  EXPECT_EQ(run(8s), 1U);
  EXPECT_EQ(run(50s), 0U);
}

TEST_F(Balancing, AnEndpointIsPutBackIfABrokenUrlWasInStepWithTheRoundRobin) {
  serve(2);
  per_interval = 10;
  answers = [this](EndpointId id) {
    return Answer{report.outliers.empty() ? rng.chance(id == 2 ? 70 : 30) : sent % 2 == 0};
  };
  while (run(500ms) == 0) ASSERT_LT(now, Instant{2h});
  run(15s);
  EXPECT_EQ(run(30s), 0U);
}

TEST_F(Balancing, SilenceIsNoEvidenceWhileTheSiblingsLeaveRequestsUnanswered) {
  serve(2);
  per_interval = 2;
  answers = [this](EndpointId id) { return Answer{false, id == 1 && sent % 6 < 2 ? 10U : 0U}; };
  EXPECT_EQ(run(7s), 0U);
}

TEST_F(Balancing, ASlowEndpointIsListedAndHasALowerWeightUntilItIsFastAgain) {
  serve(3);
  const auto weight = [&] { return outliers.applied_to(list).find("web")->endpoints.at(2).weight; };
  answers = [](EndpointId id) { return Answer{false, id == 2 ? 150U : 10U}; };
  EXPECT_EQ(run(5min), 0U);
  ASSERT_EQ(report.slow.size(), 1U);
  EXPECT_EQ(report.slow.front().why, "it answers in 150 ms; its siblings need at most 10.0 ms");
  EXPECT_EQ(weight(), kDefaultWeight / 5);
  answers = [](EndpointId) { return Answer{}; };
  run(10s);
  EXPECT_TRUE(report.slow.empty());
  EXPECT_EQ(weight(), kDefaultWeight);
}

TEST_F(Balancing, AnEndpointIsPutBackIfItsSiblingsCannotCarryTheLoad) {
  serve(3);
  answers = [this](EndpointId id) {
    return Answer{rng.chance(id == 2 ? 60 : report.outliers.empty() ? 0 : 40)};
  };
  EXPECT_EQ(run(12s), 1U);
  EXPECT_EQ(run(50s), 0U);
}

TEST_F(Balancing, RequestsThatClientsGiveUpAtOnceAreNoFailures) {
  serve(3);
  client_timeout = 0s;
  answers = [this](EndpointId) { return Answer{false, rng.chance(30) ? 0U : 150U}; };
  for (int interval = 0; interval < 100; ++interval) {
    run(500ms);
    for (const EndpointCounts& row : report.counts) ASSERT_EQ(row.counts.abandoned, 0U);
  }
}

TEST_F(Balancing, AHangIsFoundEvenIfClientsWaitForever) {
  serve(3);
  client_timeout = 1h;
  run(10s);
  answers = [](EndpointId id) { return Answer{false, id == 2 ? 0U : 10U}; };
  EXPECT_EQ(run(6s), 1U);
  EXPECT_TRUE(report.outliers.at(0).is_waiting);
}

TEST_F(Balancing, RequestsThatAReloadHidesAreNotAbandoned) {
  serve(3);
  client_timeout = 1h;
  run(10s);
  answers = [](EndpointId id) { return Answer{false, id == 2 ? 0U : 10U}; };
  run(6s);
  outliers.on_reload();
  given_up_at.clear();
  run(2s);
  EXPECT_TRUE(report.outliers.at(0).is_waiting);
}

TEST_F(Balancing, WithTheThresholdOffNothingIsOut) {
  serve(3);
  list.services["web"].terms.outlier_threshold.is_off = true;
  answers = [](EndpointId id) { return Answer{id == 2}; };
  EXPECT_EQ(run(1min), 0U);
  EXPECT_EQ(report.counts.size(), 3U);
}

std::string stat_line(const std::map<std::size_t, std::uint64_t>& figures) {
  std::string line = "service_web,a";
  for (std::size_t column = 2; column < 70; ++column)
    line += "," + (figures.contains(column) ? std::to_string(figures.at(column)) : "");
  return line + "\n";
}

TEST(HaproxyCountersTest, CountsAreDifferencesAlsoAfterAReset) {
  HaproxyCounters counters;
  const auto take = [&](std::uint64_t good, std::uint64_t bad, std::uint64_t mean_ms) {
    return counters
        .take("# pxname\n" + stat_line({{7, good + bad + 1},
                                        {16, 1},
                                        {39, 0},
                                        {40, good},
                                        {43, bad},
                                        {60, mean_ms}}))["service_web"]["a"]
        .counts;
  };
  EXPECT_EQ(take(10, 0, 20), (RequestCounts{11, 10, 0, 1, 0, 200, 0, 1}));
  EXPECT_EQ(take(15, 5, 30), (RequestCounts{10, 10, 5, 0, 0, 400}));
  EXPECT_EQ(take(2, 0, 5), (RequestCounts{3, 2, 0, 1, 0, 10, 0, 1}));
}

TEST(HaproxyCountersTest, ABrokenResponseThatWasResentIsNoFailureForClients) {
  HaproxyCounters counters;
  const auto failures = [&](std::uint64_t broken, std::uint64_t resends) {
    std::ignore = counters.commands_after(stat_line({{15, resends}}).replace(0, 11, "resend_http"),
                                          [](std::string_view) { return true; });
    auto counts = counters.take(stat_line({{7, broken}, {14, broken}, {39, 0}}));
    return RequestTally::of_clients(counts["service_web"]["a"].counts).failures();
  };
  EXPECT_EQ(failures(5, 5), 0);
  EXPECT_EQ(failures(8, 7), 1);
  EXPECT_EQ(failures(8, 20), 0);
  EXPECT_EQ(failures(8, 20), 0);
  EXPECT_EQ(failures(10, 20), 2) << "resends that no broken response explains do not last";
}

TEST(HaproxyCountersTest, TheResponseTimeIsRecoveredFromTheSlidingMean) {
  HaproxyCounters counters;
  std::uint64_t sum = 0;
  std::uint64_t responses = 0;
  const auto mean_of = [&](int intervals, std::uint64_t ms) {
    RequestCounts all;
    for (int interval = 0; interval < intervals; ++interval) {
      for (int request = 0; request < 8; ++request)
        sum += ms - (++responses > 512 ? (sum + 511) / 512 : 0);
      const std::uint64_t window = std::min<std::uint64_t>(responses, 512);
      all += counters
                 .take(stat_line({{7, responses},
                                  {39, 0},
                                  {40, responses},
                                  {60, (sum + window - 1) / window}}))["service_web"]["a"]
                 .counts;
    }
    return static_cast<double>(all.response_ms) / static_cast<double>(all.answers);
  };
  EXPECT_NEAR(mean_of(200, 10), 10, 1);
  EXPECT_NEAR(mean_of(8, 100), 100, 10);
  EXPECT_NEAR(mean_of(100, 10), 10, 2);
}

}  // namespace
}  // namespace muster::discovery
