#include "api/command_kinds.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(CommandKinds, WhatTheClusterDecidesAloneNoClientMayAskFor) {
  EXPECT_EQ(required_role(PutWorkload{}), Role::Operator);
  EXPECT_EQ(required_role(RevokeNode{}), Role::Admin);
  EXPECT_EQ(required_role(PutAuthority{}), std::nullopt);
  EXPECT_EQ(required_role(PlaceInstance{}), std::nullopt);
}

}  // namespace
}  // namespace muster::agent
