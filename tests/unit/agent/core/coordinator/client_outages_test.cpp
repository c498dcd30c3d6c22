// Tests how failed requests enter a workload's record of outages, and how they leave it.
#include "agent/core/coordinator/client_outages.h"

#include <gtest/gtest.h>

#include "agent/core/coordinator/outage_finder.h"
#include "alerting/builtin_alerts.h"
#include "base/model/instance_index.h"
#include "base/serving/serving.h"
#include "failover/traffic/traffic_table.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct ClientOutagesTest : testing::Test {
  struct Term {
    Instant began;
    failover::TrafficTable traffic{};
    ClientOutages clients{};
    OutageFinder finder{};
  };
  ClientOutagesTest() {
    state.nodes["n1"].info.name = "n1";
    WorkloadSpec& spec = state.workloads["web"].spec;
    spec.name = "web";
    spec.command = {"web"};
    Placement& instance = state.placements[1];
    instance.instance = 1;
    instance.workload = "web";
    instance.node = "n1";
    instance.status.phase = Phase::Ready;
    instance.status.first_served_at = instance.ready_at = wall();
    index_placements(state);
    run(60s, 10, 0);
  }
  [[nodiscard]] WallTime wall() const { return WallAnchor{{}, WallTime(500'000h)}.wall_at(now); }

  // Each second has `good` requests that succeed, and `bad` ones that fail.
  void run(Duration time, std::uint64_t good, std::uint64_t bad) {
    for (const Instant end = now + time; now < end; now += 1s) {
      if (good + bad != 0)
        term.traffic.on_report(state, "n1", {{{"web", 1, {good + bad, good + bad, bad}}}}, now);
      term.traffic.refresh(state, now);
      term.clients.follow(state,
                          {{now, wall()}, term.began, term.traffic.summaries(), true, reach, {}});
      const auto never = [](const auto&) { return WallTime::max(); };
      const OutageFinder::Evidence evidence{
          wall(), never, never, never, [](const NodeName&) { return 0ms; }, never, "prod"};
      for (const CommandBody& command :
           term.finder.take_changes(state, state, term.clients, evidence)) {
        for (const auto& found : get_if<RecordOutages>(&command)->found)
          state.outages[found.workload].merge(found.outages, kOutagesMax);
      }
    }
  }
  void set_ready(bool is_ready) {
    Placement& instance = state.placements[1];
    instance.status.phase = is_ready ? Phase::Ready : Phase::Running;
    instance.ready_at = is_ready ? wall() : WallTime{};
    if (is_ready) instance.status.failures->gaps.back().until = wall();
    if (!is_ready) instance.status.failures.emplace().gaps = {{wall(), {}, "not ready"}};
  }
  [[nodiscard]] std::vector<double> lengths() const {  // in seconds; -1 while it is open
    std::vector<double> all;
    for (const Outage& one : state.outages.at("web").outages)
      all.push_back(one.is_open() ? -1 : seconds(one.until - one.from));
    return all;
  }
  using Lengths = std::vector<double>;

  Instant now{1h};
  ClusterState state;
  failover::ReachTargets targets;
  failover::ReachJudge reach{targets};
  Term term{now};
};

TEST_F(ClientOutagesTest, AnOutageLastsFromTheFirstFailureToTheFirstSuccess) {
  run(40s, 3, 7);
  EXPECT_TRUE(is_down(state, state.workloads.at("web")));
  run(20s, 10, 0);
  EXPECT_EQ(lengths(), Lengths{40});
  EXPECT_EQ(last_outage(state, "web")->cause,
            "its instances answer with 5xx statuses, or not in full");
}

TEST_F(ClientOutagesTest, AFirstStartThatPagedIsAnOutage) {
  const auto first_serves = [&](const std::string& name, InstanceId id) {
    state.workloads[name] = state.workloads.at("web");
    state.workloads[name].spec.name = name;
    Placement instance = state.placements.at(1);
    instance.instance = id;
    instance.workload = name;
    instance.status.first_served_at = instance.ready_at = wall();
    state.placements.put(id, instance);
  };
  AlertRecord alert;
  alert.source = AlertSource::Cluster;
  alert.labels = alerting::builtin_labels("WorkloadDown", "prod", "late");
  alert.starts_at = wall() - 10s;
  state.alerts.put(fingerprint(alert.labels), alert);
  first_serves("late", 2);
  first_serves("prompt", 3);
  run(1s, 0, 0);
  ASSERT_TRUE(state.outages.contains("late"));
  const Outage& outage = state.outages.at("late").outages.at(0);
  EXPECT_EQ(outage.until - outage.from, 40s);
  EXPECT_EQ(last_outage(state, "prompt"), nullptr);
}

TEST_F(ClientOutagesTest, AMinorityOfFailuresAndABurstOnAnIdleSiteAreNoOutage) {
  run(60s, 7, 3);
  run(10min, 0, 0);
  run(5s, 0, 100);
  run(10min, 0, 0);
  EXPECT_EQ(lengths(), Lengths{});
}

TEST_F(ClientOutagesTest, NeitherSilenceNorANewCoordinatorEndsAnOutage) {
  run(40s, 0, 10);
  run(100s, 0, 0);
  term = {now};
  run(100s, 0, 0);
  EXPECT_EQ(lengths(), Lengths{-1});
  run(1s, 1, 0);
  EXPECT_EQ(lengths(), Lengths{240});
}

TEST_F(ClientOutagesTest, ALongTimeWithoutRequestsIsNoDowntimeIfTheNextRequestSucceeds) {
  run(40s, 0, 10);
  run(10min, 0, 0);
  EXPECT_EQ(lengths(), Lengths{-1});
  run(1s, 1, 0);
  EXPECT_EQ(lengths(), Lengths{39});
}

TEST_F(ClientOutagesTest, AProbeThatFailsLaterContinuesTheOutageAndItsSuccessEndsIt) {
  run(25s, 0, 10);
  set_ready(false);
  run(75s, 0, 0);
  EXPECT_EQ(lengths(), Lengths{-1});
  set_ready(true);
  run(20s, 0, 0);
  EXPECT_EQ(lengths(), Lengths{100});
}

TEST_F(ClientOutagesTest, ARestartDoesNotEndAnOutageWhileRequestsFail) {
  run(25s, 0, 10);
  set_ready(false);
  run(5s, 0, 0);
  set_ready(true);
  run(60s, 0, 10);
  EXPECT_EQ(lengths(), Lengths{-1});
}

TEST_F(ClientOutagesTest, FailedProbesAreNoOutageWhileClientsAreStillServed) {
  set_ready(false);
  state.placements[1].status.failures->gaps.back().from -= 20s;
  run(60s, 0, 0);
  set_ready(true);
  run(5s, 10, 0);
  EXPECT_EQ(lengths(), Lengths{63});
}

TEST_F(ClientOutagesTest, OnlyAStopThatWasOrderedWhileItServedIsPlanned) {
  set_ready(false);
  run(1s, 0, 0);
  state.placements[1].wanted = Wanted::Stop;
  run(1s, 0, 0);
  EXPECT_EQ(open_outage(state, "web")->reason, OutageReason::Failure);
  set_ready(true);
  run(5s, 0, 0);
  set_ready(false);
  run(1s, 0, 0);
  EXPECT_EQ(open_outage(state, "web")->reason, OutageReason::PlannedStop);
}

}  // namespace
}  // namespace muster::agent
