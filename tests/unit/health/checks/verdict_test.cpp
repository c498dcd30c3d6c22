#include "health/checks/verdict.h"

#include <set>

#include <gtest/gtest.h>

#include "health/checks/checkers.h"

namespace muster::health {
namespace {

using namespace std::chrono_literals;

constexpr WallTime kMidnight{20'000 * 24h};

// One letter per node: P(assing), W(arning), U(nknown), F(ailing), ? for no result yet, - for down.
CheckObservations observed(std::string_view letters, const std::vector<WallTime>& since) {
  CheckObservations all;
  for (std::size_t i = 0; i < letters.size(); ++i) {
    const std::size_t state = std::string_view("PWUF").find(letters[i]);
    CheckObservation seen{.absent = letters[i] == '-'};
    if (state != letters.npos)
      seen.report = {.decided = true, .state = static_cast<CheckState>(state), .message = "seen"};
    seen.since = since.at(std::min(i, since.size() - 1));
    all.put(observation_key("shop", "n" + std::to_string(i + 1)), seen);
  }
  return all;
}

struct VerdictTest : testing::Test {
  // Returns the state that is written, or "" if nothing is written. `since` has the first run of
  // each node's result.
  std::string judge(std::string_view letters, WallTime now = kMidnight,
                    const std::vector<WallTime>& since = {}) {
    const auto change =
        judge_check(record, observed(letters, since.empty() ? std::vector{now} : since), now);
    if (!change) return "";
    apply_change(record, *change, now);
    return std::string(to_text(change->state));
  }
  [[nodiscard]] bool is_planned(WallTime now, const char* node = "") const {
    return condition_of(record, now, vote_of(record.votes, node)).is_planned;
  }
  [[nodiscard]] std::optional<double> uptime(WallTime now) const {
    const Uptime both = uptime_of(history_of(record, now), now);
    EXPECT_EQ(both.day, both.month);
    return both.day;
  }
  // The check passes from midnight on, and fails in its downtime from 1:00 to 2:00.
  void fail_in_downtime(std::string_view letters) {
    record.planned = {{at(60min), at(120min)}};
    judge("PPP");
    ASSERT_EQ(judge(letters, at(90min)), "failing");
  }
  void expect_pings_every_hour() {
    record.spec.probe.kind = ProbeKind::Heartbeat;
    record.spec.probe.period = 1h;
    record.spec.probe.timeout = 5min;
    record.spec.probe.failure_threshold = 1;
    record.applied_at = kMidnight;
  }
  static WallTime at(std::chrono::seconds time) { return kMidnight + time; }

  CheckRecord record{.spec = {.name = "shop"}};
};

TEST_F(VerdictTest, AMinorityChangesNothingAndAQuorumDoes) {
  EXPECT_EQ(judge("P??"), "");
  EXPECT_EQ(judge("PP?"), "passing");
  for (const char* unchanged : {"PPP", "FPP", "UPP", "F?P", "F??", "???", "FP"})
    EXPECT_EQ(judge(unchanged), "") << unchanged;
  EXPECT_EQ(judge("FF?"), "failing");
  EXPECT_EQ(record.reason, "2 of 3 nodes: seen");
  for (const char* same : {"FF?", "F?P", "???", "P??"}) EXPECT_EQ(judge(same), "") << same;
  EXPECT_EQ(judge("FPP"), "passing");
  EXPECT_TRUE(record.votes.empty());
}

TEST_F(VerdictTest, ACheckThatCannotRunNeverPasses) {
  EXPECT_EQ(judge("UUP"), "unknown");
  EXPECT_EQ(judge("FWP"), "warning");
  EXPECT_EQ(judge("FUP"), "unknown");
  EXPECT_EQ(judge("PPP"), "passing");
  EXPECT_EQ(judge(""), "unknown");
  EXPECT_EQ(judge("???"), "");
}

TEST_F(VerdictTest, TheQuorumShrinksWithASmallCluster) {
  record.spec.count = 5;
  record.spec.quorum = 4;
  EXPECT_EQ(judge("FFFPP"), "passing");
  EXPECT_EQ(judge("F"), "failing");
}

TEST_F(VerdictTest, EachNodeKeepsItsStateOverAnElection) {
  record.spec.on_every_node = true;
  EXPECT_EQ(judge("PP?"), "");
  EXPECT_EQ(judge("PFP"), "failing");
  EXPECT_EQ(judge("???"), "");
  EXPECT_EQ(judge("P?P"), "");
  EXPECT_EQ(judge("WFP"), "failing");
  EXPECT_EQ(record.votes.size(), 2U);
  EXPECT_EQ(judge("PP-"), "unknown");
  EXPECT_TRUE(record.votes.at(0).absent);
  EXPECT_EQ(judge("PPP"), "passing");
}

TEST_F(VerdictTest, AHeartbeatFailsAfterItsPeriodAndGrace) {
  expect_pings_every_hour();
  EXPECT_EQ(judge("", kMidnight + 64min), "");
  EXPECT_EQ(judge("", kMidnight + 65min), "failing");
  record.pinged_at = kMidnight + 2h;
  EXPECT_EQ(judge("", kMidnight + 3h), "passing");
}

TEST_F(VerdictTest, AnOutageLastsFromTheFirstFailedRunsOfAQuorumToTheirFirstSuccess) {
  judge("PPP");
  judge("FFF", at(200s), {at(10s), at(100s), at(110s)});
  EXPECT_EQ(condition_of(record, at(200s)).since, at(100s));
  judge("PPF", at(400s), {at(290s), at(300s), at(110s)});
  EXPECT_EQ(outages_of(record, at(400s)), (TimeSpans{{at(100s), at(300s)}}));
  EXPECT_EQ(uptime(at(400s)), 0.5);
}

TEST_F(VerdictTest, AnOutageLastsWhileTheCheckCannotRun) {
  judge("PPP");
  judge("FFF", at(1min));
  EXPECT_EQ(judge("", at(2min)), "unknown");
  EXPECT_EQ(outages_of(record, at(3min)), (TimeSpans{{at(1min), WallTime::max()}}));
  judge("PPP", at(3min));
  EXPECT_EQ(uptime(at(4min)), 0.5);
}

TEST_F(VerdictTest, OnlyTheNodeThatFailedKeepsAnOutageOpen) {
  record.spec.on_every_node = true;
  judge("FP-");
  judge("-P-", at(1min));
  EXPECT_TRUE(condition_of(record, at(1min)).is_down);
  EXPECT_EQ(judge("PP-", at(2min)), "unknown");
  EXPECT_EQ(outages_of(record, at(3min)), (TimeSpans{{kMidnight, at(2min)}}));
  EXPECT_EQ(uptime(at(3min)), 0.0);
}

TEST_F(VerdictTest, AFailureInDowntimeThatNoLaterRunConfirmsIsPlanned) {
  fail_in_downtime("FFF");
  EXPECT_EQ(judge("F??", at(121min)), "");
  EXPECT_TRUE(is_planned(at(121min)));
  const TimeSpans planned{{at(90min), at(120min)}};
  EXPECT_EQ(outages_of(record, at(121min)), planned);
  EXPECT_EQ(uptime(at(121min)), 1.0);
  EXPECT_EQ(judge("FPP", at(122min)), "passing");
  EXPECT_EQ(outages_of(record, at(122min)), planned);
  EXPECT_EQ(uptime(at(122min)), 1.0);
}

TEST_F(VerdictTest, AFailedRunAfterDowntimeStartsAnUnplannedOutage) {
  fail_in_downtime("FFF");
  EXPECT_EQ(judge("FFF", at(121min)), "failing");
  EXPECT_EQ(judge("FFF", at(122min)), "");
  EXPECT_FALSE(is_planned(at(122min)));
  EXPECT_EQ(condition_of(record, at(122min)).since, at(120min));
  EXPECT_EQ(outages_of(record, at(122min)),
            (TimeSpans{{at(90min), at(120min)}, {at(120min), WallTime::max()}}));
  EXPECT_EQ(uptime(at(210min)), 0.5);
}

TEST_F(VerdictTest, EachNodeConfirmsItsOwnFailureAfterDowntime) {
  record.spec.on_every_node = true;
  fail_in_downtime("FFF");
  judge("P??", at(121min));
  EXPECT_TRUE(is_planned(at(121min)));
  judge("PF?", at(122min));
  EXPECT_FALSE(is_planned(at(122min)));
  EXPECT_FALSE(is_planned(at(122min), "n2"));
  EXPECT_TRUE(is_planned(at(122min), "n3"));
  judge("PFF", at(123min));
  EXPECT_FALSE(is_planned(at(123min), "n3"));
}

TEST_F(VerdictTest, AJobThatFailedInDowntimeHasUntilItsNextPing) {
  expect_pings_every_hour();
  record.planned = {{at(60min), at(120min)}};
  record.job_failed = true;
  record.pinged_at = at(90min);
  apply_change(record, {.name = "shop", .state = CheckState::Failing, .seen_at = at(90min)},
               at(90min));
  EXPECT_EQ(judge("", at(154min)), "");
  EXPECT_TRUE(is_planned(at(154min)));
  EXPECT_EQ(judge("", at(155min)), "failing");
  EXPECT_FALSE(is_planned(at(155min)));
}

TEST_F(VerdictTest, AJobThatFailsAgainInTheNextDowntimeCounts) {
  expect_pings_every_hour();
  record.planned = {{at(60min), at(70min)}, {at(120min), at(130min)}};
  record.job_failed = true;
  apply_change(record, {.name = "shop", .state = CheckState::Failing, .seen_at = at(65min)},
               at(65min));
  record.pinged_at = at(125min);
  EXPECT_EQ(judge("", at(131min)), "failing");
  EXPECT_FALSE(is_planned(at(131min)));
}

TEST_F(VerdictTest, APingThatWasMissedBeforeDowntimeIsStillMissedAfterIt) {
  expect_pings_every_hour();
  record.planned = {{at(70min), at(120min)}};
  judge("", at(65min));
  EXPECT_EQ(judge("", at(120min)), "failing");
  EXPECT_FALSE(is_planned(at(120min)));
}

void change_state(CheckRecord& record, CheckState state, WallTime at) {
  apply_change(record, {.name = "shop", .state = state}, at);
}

TEST(CheckUptime, CountsFailuresAndLeavesUnknownTimeOut) {
  CheckRecord record;
  EXPECT_FALSE(uptime_of(history_of(record, kMidnight), kMidnight).day);
  change_state(record, CheckState::Passing, kMidnight);
  change_state(record, CheckState::Failing, kMidnight + 30min);
  change_state(record, CheckState::Unknown, kMidnight + 90min);
  change_state(record, CheckState::Warning, kMidnight + 150min);
  EXPECT_EQ(uptime_of(history_of(record, kMidnight + 5h), kMidnight + 5h).day, 0.75);
  const Uptime later = uptime_of(history_of(record, kMidnight + 101h), kMidnight + 101h);
  EXPECT_EQ(later.day, 1.0);
  EXPECT_DOUBLE_EQ(*later.month, 0.99);
  change_state(record, CheckState::Failing, kMidnight + 101h);
  EXPECT_EQ(uptime_of(history_of(record, kMidnight + 400 * 24h), kMidnight + 400 * 24h).month, 0.0);
  change_state(record, CheckState::Passing, kMidnight + 400 * 24h);
  EXPECT_LE(record.days.size(), 31U);
  EXPECT_EQ(daily_uptime(history_of(record, kMidnight + 401 * 24h + 1h), kMidnight + 401 * 24h + 1h)
                .back()
                .second,
            1.0);
}

TEST(CheckerChoice, SpreadsOverZonesAndNodesAndReplacesOnlyTheNodeThatIsLost) {
  ClusterState state;
  for (int i = 0; i < 9; ++i) {
    NodeInfo& info = state.nodes["n" + std::to_string(i)].info;
    info.zone = std::string(1, "aaaaaabbc"[i]);
    info.state_version = kStateVersion;
  }
  CheckerChoice before;
  before.follow(state);
  CheckerChoice after = before;
  state.nodes["n0"].state = NodeState::Failed;
  EXPECT_TRUE(after.follow(state));
  std::map<NodeName, int> load;
  for (int i = 0; i < 600; ++i) {
    const CheckSpec spec{.name = "c" + std::to_string(i)};
    std::set<std::string> zones;
    const std::vector<Checker> later = after.choose(spec);
    for (const Checker& one : before.choose(spec)) {
      zones.insert(state.nodes.at(one.node).info.zone);
      ++load[one.node];
      EXPECT_EQ(std::ranges::count(later, one), one.node == "n0" ? 0 : 1);
    }
    EXPECT_EQ(zones.size(), 3U);
    EXPECT_EQ(later.size(), 3U);
  }
  for (int i = 0; i < 6; ++i) EXPECT_NEAR(load["n" + std::to_string(i)], 100, 35);
}

TEST_F(VerdictTest, WithoutACoordinatorAnOutageIsRecordedAndTimeThatNoNodeSawIsNoUptime) {
  const TimeSpan unwatched{at(60min), at(120min)};
  const auto hand_over = [&](WallTime running_since, const TimeSpans& failures) {
    record = {.spec = {.name = "shop"}};
    judge("P");
    CheckObservations all = observed("P", {at(110min)});
    CheckReport& report = all.edit(observation_key("shop", "n1"))->report;
    report.running_since = running_since;
    report.unreported = failures;
    for (const CheckChange& one : unreported_outages(record, all, unwatched, at(120min)))
      apply_change(record, one, at(120min));
    EXPECT_TRUE(unreported_outages(record, all, unwatched, at(120min)).empty());
    const UptimeHistory history = history_of(record, at(120min));
    return history.days.empty() ? Downtime{kMidnight} : history.days.front();
  };
  EXPECT_EQ(hand_over(kMidnight, {}), (Downtime{kMidnight}));
  EXPECT_EQ(hand_over(kMidnight, {{at(100min), at(110min)}}), (Downtime{kMidnight, 600'000, 0}));
  EXPECT_EQ(hand_over(kMidnight, {{at(70min), at(75min)}, {at(100min), at(110min)}}),
            (Downtime{kMidnight, 900'000, 0}));
  EXPECT_EQ(hand_over(at(110min), {{at(5min), at(6min)}, {at(70min), at(80min)}}),
            (Downtime{kMidnight, 600'000, 1'800'000}));
  EXPECT_EQ(hand_over(at(110min), {}), (Downtime{kMidnight, 0, 3'000'000}));
}

}  // namespace
}  // namespace muster::health
