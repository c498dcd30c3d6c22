#include "api/command_kinds.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(CommandKinds, WhatOlderMastersCannotReadHasAHigherVersion) {
  EXPECT_EQ(version_of(PutKey{}), kCommandVersion);
  EXPECT_EQ(version_of(RevokeUserCertificates{}), kRelease0_1);
  EXPECT_EQ(version_of(NodeCutOff{}), kRelease0_9);
  PutWorkload commented;
  commented.comment = "why";
  EXPECT_EQ(version_of(commented), kRelease0_9);
  commented.spec.readiness.emplace().kind = ProbeKind::Dns;
  EXPECT_EQ(version_of(commented), kRelease0_10);
  PutSilence silence;
  silence.silence.matchers = {{"node", MatchKind::Like, "w*"}};
  EXPECT_EQ(version_of(silence), kCommandVersion);
  silence.silence.matchers.push_back({"node", MatchKind::NotRegex, "w."});
  EXPECT_EQ(version_of(silence), kRelease0_9);

  PutWorkload workload;
  workload.spec.liveness.emplace();
  EXPECT_EQ(version_of(workload), kCommandVersion);
  workload.spec.liveness->kind = ProbeKind::Grpc;
  EXPECT_EQ(version_of(workload), kRelease0_9) << "an older master would stop at it";
}

TEST(CommandKinds, WhatTheClusterDecidesAloneNoClientMayAskFor) {
  EXPECT_EQ(required_role(PutWorkload{}), Role::Operator);
  EXPECT_EQ(required_role(RevokeNode{}), Role::Admin);
  EXPECT_EQ(required_role(PutAuthority{}), std::nullopt);
  EXPECT_EQ(required_role(PlaceInstance{}), std::nullopt);
}

}  // namespace
}  // namespace muster::agent
