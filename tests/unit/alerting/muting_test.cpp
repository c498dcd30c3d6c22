// Tests how silences, inhibition rules and failed nodes mute alerts.
#include "alerting/muting.h"

#include <gtest/gtest.h>

#include "alerting/rules.h"

namespace muster::alerting {
namespace {

using std::chrono::hours;
using Ids = std::vector<std::string>;

constexpr WallTime kNow{hours(1000)};

struct MutingTest : testing::Test {
  [[nodiscard]] Muted of(const Labels& labels, const std::vector<Labels>& firing = {},
                         WallTime at = kNow) const {
    Muting muting(state, std::make_shared<AlertingConfig>(config), {}, at);
    for (const Labels& one : firing) muting.add_firing(fingerprint(one), {one, {}});
    return muting.of({.labels = labels, .annotations = {}, .source = source});
  }
  ClusterState state;
  AlertingConfig config;
  AlertSource source = AlertSource::Node;
};

TEST_F(MutingTest, ASilenceMutesFromItsStartUntilItsEnd) {
  state.silences["s"] = {
      {{"node", MatchKind::Equal, "w17"}}, kNow - hours(1), kNow + hours(1), {}, {}};
  state.silences["t"] = {
      {{"node", MatchKind::Like, "*8"}}, kNow - hours(1), kNow + hours(1), {}, {}};
  EXPECT_EQ(of({{"node", "w17"}}).silenced_by, Ids{"s"});
  EXPECT_EQ(of({{"node", "w18"}}).silenced_by, Ids{"t"});
  EXPECT_FALSE(of({{"node", "w19"}}).any());
  EXPECT_TRUE(of({{"node", "w17"}}, {}, kNow - hours(1)).any());
  EXPECT_FALSE(of({{"node", "w17"}}, {}, kNow - hours(2)).any());
  EXPECT_FALSE(of({{"node", "w17"}}, {}, kNow + hours(1)).any());
  Muting muting(state, std::make_shared<AlertingConfig>(), {}, kNow);
  EXPECT_TRUE(muting.holds_for(state, kNow + std::chrono::minutes(59)));
  EXPECT_FALSE(muting.holds_for(state, kNow + hours(1)));
}

TEST_F(MutingTest, ASilencedSourceStillInhibitsTargetsWithEqualLabels) {
  config.inhibit_rules = {{{{"severity", MatchKind::Equal, "critical"}},
                           {{"severity", MatchKind::Equal, "warning"}},
                           {"node"}}};
  const Labels bad{{"severity", "critical"}, {"node", "a"}};
  state.silences["s"] = {
      {{"severity", MatchKind::Equal, "critical"}}, kNow, kNow + hours(1), {}, {}};
  EXPECT_EQ(of({{"severity", "warning"}, {"node", "a"}}, {bad}).inhibited_by,
            Ids{fingerprint(bad)});
  EXPECT_FALSE(of({{"severity", "warning"}, {"node", "b"}}, {bad}).any());
  EXPECT_FALSE(of({{"severity", "info"}, {"node", "a"}}, {bad}).any());
  EXPECT_TRUE(of({{"severity", "warning"}}, {{{"severity", "critical"}}}).any())
      << "missing in both is equal";
}

TEST_F(MutingTest, TheInstanceLabelOfAMusterAlertDefaultsToItsSubject) {
  config.inhibit_rules = {
      {{{"s", MatchKind::Equal, "1"}}, {{"t", MatchKind::Equal, "1"}}, {"instance"}}};
  const std::vector<Labels> firing{{{"s", "1"}, {"node", "a"}}, {{"s", "1"}, {"workload", "web"}}};
  EXPECT_TRUE(of({{"t", "1"}, {"node", "a"}}, firing).any());
  EXPECT_FALSE(of({{"t", "1"}, {"node", "b"}}, firing).any());
  EXPECT_TRUE(of({{"t", "1"}, {"workload", "web"}}, firing).any());
  EXPECT_FALSE(of({{"t", "1"}, {"workload", "db"}}, firing).any());
  EXPECT_FALSE(of({{"t", "1"}, {"node", "a"}, {"instance", "x"}}, firing).any());
  source = AlertSource::Outside;
  EXPECT_FALSE(of({{"t", "1"}, {"node", "a"}}, firing).any());
  EXPECT_TRUE(of({{"t", "1"}, {"instance", "a"}}, firing).any());
}

TEST_F(MutingTest, AlertsThatAreBothSourceAndTargetDoNotInhibitEachOther) {
  config.inhibit_rules = {{{{"s", MatchKind::Equal, "1"}}, {{"t", MatchKind::Equal, "1"}}, {}}};
  const Labels both{{"s", "1"}, {"t", "1"}};
  const Labels twin{{"s", "1"}, {"t", "1"}, {"x", "1"}};
  EXPECT_FALSE(of(both, {both, twin}).any());
  EXPECT_TRUE(of({{"t", "1"}}, {both}).any());
  EXPECT_TRUE(of(both, {both, {{"s", "1"}}}).any());
}

TEST_F(MutingTest, TheAlertsOfAFailedNodeAreMutedByItsNodeFailed) {
  const Labels own{{"alertname", "MemoryShort"}, {"cluster", "lab"}, {"node", "n4"}};
  state.nodes["n4"].info.name = "n4";
  Muting before(state, std::make_shared<AlertingConfig>(), {}, kNow);
  EXPECT_FALSE(of(own).any());
  state.nodes["n4"].state = NodeState::Failed;
  EXPECT_FALSE(before.holds_for(state, kNow));
  EXPECT_EQ(of(own).inhibited_by,
            Ids{fingerprint(node_failed_labels("lab", state.nodes.at("n4").info))});
  source = AlertSource::Outside;
  EXPECT_FALSE(of(own).any()) << "somebody else says that of it";
}

TEST_F(MutingTest, ARebootBelongsToTheOutageBeforeItIfThatHasPaged) {
  const Alert reboot{.labels = {{"alertname", "NodeRebooted"}, {"node", "n1"}},
                     .annotations = {},
                     .starts_at = kNow,
                     .source = source};
  const auto after_outage_of = [&](std::chrono::seconds time) {
    state.nodes["n1"].since = kNow;
    state.nodes["n1"].setbacks = {{kNow - time, "failed"}};
    return Muting(state, std::make_shared<AlertingConfig>(), {}, kNow).of(reboot).inhibited_by;
  };
  EXPECT_EQ(after_outage_of(std::chrono::seconds(40)), Ids{"node-failed"});
  EXPECT_EQ(after_outage_of(std::chrono::seconds(5)), Ids{});
}

}  // namespace
}  // namespace muster::alerting
