// Tests which alert rules each agent gets, and when it needs them again.
#include "agent/core/coordinator/alert_rule_feed.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

struct AlertRuleFeedTest : testing::Test {
  AlertRuleFeedTest() {
    info.name = "n1";
    info.state_version = kStateVersion;
    info.history_keep = std::chrono::hours(1);
  }

  const std::string text = R"({"rules": []})";
  NodeInfo info;
  AlertRuleFeed feed;
};

TEST_F(AlertRuleFeedTest, OnlyAnAgentWithAHistoryGetsTheRules) {
  EXPECT_TRUE(feed.set_rules(text));
  EXPECT_FALSE(feed.set_rules(text));
  EXPECT_EQ(feed.rules_for(info).value().text, text);
  info.history_keep = {};
  EXPECT_FALSE(feed.rules_for(info));
}

TEST_F(AlertRuleFeedTest, ANodeThatAnOperatorHasLabelledGetsItsLabelsWithTheRules) {
  ASSERT_TRUE(feed.set_rules(text));
  ClusterState state;
  state.nodes["n1"].info = info;
  EXPECT_TRUE(feed.follow_labels(state).empty());
  state.nodes["n1"].marks.labels["rack"] = "r7";
  state.nodes["n1"].info.labels["rack"] = "r7";
  EXPECT_EQ(feed.follow_labels(state), std::vector<NodeName>{"n1"});
  EXPECT_TRUE(feed.follow_labels(state).empty());
  EXPECT_NE(feed.rules_for(info).value().text.find("r7"), std::string::npos);
}

}  // namespace
}  // namespace muster::agent
