#include "health/checks/verdict.h"

#include <set>

#include <gtest/gtest.h>

#include "health/checks/checkers.h"

namespace muster::health {
namespace {

using namespace std::chrono_literals;

constexpr WallTime kMidnight{20'000 * 24h};

// One letter per node: P(assing), W(arning), U(nknown), F(ailing), ? for no result yet, - for down.
CheckObservations observed(std::string_view letters) {
  CheckObservations all;
  for (std::size_t i = 0; i < letters.size(); ++i) {
    const std::size_t state = std::string_view("PWUF").find(letters[i]);
    CheckObservation seen{.absent = letters[i] == '-'};
    if (state != letters.npos)
      seen.report = {.decided = true, .state = static_cast<CheckState>(state), .message = "seen"};
    all.put(observation_key("shop", "n" + std::to_string(i + 1)), seen);
  }
  return all;
}

struct VerdictTest : testing::Test {
  // Returns the state that is written, or "" if nothing is written.
  std::string judge(std::string_view letters, WallTime now = kMidnight) {
    const auto change = judge_check(record, observed(letters), now);
    if (!change) return "";
    change_state(record, change->state, now);
    record.votes = change->votes;
    record.reason = change->reason;
    return std::string(to_text(change->state));
  }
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
  record.spec.probe.kind = ProbeKind::Heartbeat;
  record.spec.probe.period = 1h;
  record.spec.probe.timeout = 5min;
  record.spec.probe.failure_threshold = 1;
  record.applied_at = kMidnight;
  EXPECT_EQ(judge("", kMidnight + 64min), "");
  EXPECT_EQ(judge("", kMidnight + 65min), "failing");
  record.pinged_at = kMidnight + 2h;
  EXPECT_EQ(judge("", kMidnight + 3h), "passing");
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

}  // namespace
}  // namespace muster::health
