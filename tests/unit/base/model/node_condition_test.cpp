#include "base/model/node_condition.h"

#include <gtest/gtest.h>

#include "base/model/fitness.h"

namespace muster {
namespace {

TEST(NodeCondition, AMissingInterfaceDoesNotAffectOtherWorkloads) {
  NodeRecord node;
  node.conditions = {{ConditionKind::Interface, "the link of eth1 is down", "eth1"}};
  EXPECT_FALSE(is_unhealthy(node));
  EXPECT_NE(link_condition(node, "eth1"), nullptr);
  node.conditions.push_back({ConditionKind::Clock, "its clock is wrong"});
  EXPECT_TRUE(is_unhealthy(node));
}

TEST(NodeCondition, FindsTheFirstConditionWithAConsequence) {
  NodeRecord node;
  node.conditions = {{ConditionKind::Clock, "its clock is wrong"}};
  EXPECT_EQ(condition_that(node, &ConditionTraits::may_fail_starts), nullptr);
  node.conditions.push_back({ConditionKind::Starts, "three starts failed"});
  EXPECT_EQ(condition_that(node, &ConditionTraits::blocks_promotion), nullptr);
  node.conditions.push_back({ConditionKind::StateDirectory, "its disk is full"});
  EXPECT_EQ(condition_that(node, &ConditionTraits::may_fail_starts), &node.conditions[1]);
  EXPECT_EQ(condition_that(node, &ConditionTraits::blocks_promotion), &node.conditions[2]);
}

}  // namespace
}  // namespace muster
