#include "agent/api/command_kinds.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(CommandKinds, WhatOlderMastersCannotReadHasAHigherVersion) {
  EXPECT_EQ(version_of(PutKey{}), kCommandVersion);
  EXPECT_EQ(version_of(RevokeUserCertificates{}), 3U);
  EXPECT_EQ(version_of(NodeCutOff{}), 4U);
  PutWorkload commented;
  commented.comment = "why";
  EXPECT_EQ(version_of(commented), kRolloutsSince);
  commented.spec.readiness.emplace().kind = ProbeKind::Dns;
  EXPECT_EQ(version_of(commented), kChecksSince);
  PutSilence silence;
  silence.silence.matchers = {{"node", MatchKind::Like, "w*"}};
  EXPECT_EQ(version_of(silence), kCommandVersion);
  silence.silence.matchers.push_back({"node", MatchKind::NotRegex, "w."});
  EXPECT_EQ(version_of(silence), 4U);

  PutWorkload workload;
  workload.spec.liveness.emplace();
  EXPECT_EQ(version_of(workload), kCommandVersion);
  workload.spec.liveness->kind = ProbeKind::Grpc;
  EXPECT_EQ(version_of(workload), 5U) << "an older master would stop at it";
}

TEST(CommandKinds, WhatTheClusterDecidesAloneNoClientMayAskFor) {
  EXPECT_EQ(required_role(PutWorkload{}), Role::Operator);
  EXPECT_EQ(required_role(RevokeNode{}), Role::Admin);
  EXPECT_EQ(required_role(PutAuthority{}), std::nullopt);
  EXPECT_EQ(required_role(PlaceInstance{}), std::nullopt);
}

}  // namespace
}  // namespace muster::agent
