#include "agent/core/common_version.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

const std::map<NodeName, Address> kMasters{
    {"n1", {"10.0.0.1", 7947}}, {"n2", {"10.0.0.2", 7947}}, {"n3", {"10.0.0.3", 7947}}};

struct Masters : testing::Test {
  Masters() {
    for (const auto& [name, address] : kMasters) runs(name, kStateVersion, "0.2.0");
  }
  void runs(const NodeName& name, std::uint32_t reads, std::string version) {
    state.nodes[name].info.state_version = reads;
    state.nodes[name].info.version = std::move(version);
  }
  ClusterState state;
};

TEST_F(Masters, OfTheSameReleaseReadAllCommands) {
  const CommonVersion common = common_version(state, kMasters);
  EXPECT_EQ(common.version, kStateVersion);
  EXPECT_EQ(common.oldest, "");
  EXPECT_TRUE(check_readable(RestartWorkload{"web"}, common));
  EXPECT_EQ(version_for(StopWorkload{"web"}, common.version), kStateVersion);
}

TEST_F(Masters, TheErrorNamesAMasterThatIsTooOld) {
  runs("n2", kRelease0_1, "0.1.0");
  runs("w1", kRelease0_1, "0.1.0");  // not a master, so it reads no log
  const CommonVersion common = common_version(state, kMasters);
  EXPECT_EQ(common.version, kRelease0_1);
  const Status status = check_readable(RestartWorkload{"web"}, common);
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, Code::Conflict);
  EXPECT_NE(status.error().text.find("master n2 runs muster 0.1.0"), std::string::npos)
      << status.error().text;
}

TEST_F(Masters, TheErrorNamesAMasterThatIsTooOldForConfigSets) {
  runs("n2", kRelease0_1, "0.1.0");
  for (const CommandBody& body : {CommandBody(PutConfig{"web"}), CommandBody(PutSecret{"db"})}) {
    const Error error = check_readable(body, common_version(state, kMasters)).error();
    EXPECT_NE(error.text.find("master n2 runs muster 0.1.0"), std::string::npos) << error.text;
  }
}

// Such a master may have been down since before the others were upgraded.
TEST_F(Masters, AMasterThatIsNotInTheStateCountsAsTooOld) {
  state.nodes.erase("n3");
  const Status status = check_readable(ForgetNode{"w1"}, common_version(state, kMasters));
  ASSERT_FALSE(status);
  EXPECT_NE(status.error().text.find("master n3 has not registered yet"), std::string::npos);
}

TEST_F(Masters, OlderFormsAreWrittenForOlderMasters) {
  EXPECT_EQ(version_for(PutWorkload{}, kRelease0_1), kCommandVersion);
  EXPECT_EQ(version_for(RevokeUserCertificates{}, kRelease0_1), kRelease0_1);
  EXPECT_EQ(version_for(PutWorkload{}, kRelease0_9 - 1), kCommandVersion) << "no release";
  EXPECT_EQ(version_for(PutWorkload{}, kRelease0_9), kRelease0_9);
}

// Older masters know the command PutSilence, but not a matcher with a regular expression.
TEST_F(Masters, ASilenceWithARegularExpressionNeedsNewerMasters) {
  runs("n1", kRelease0_1, "0.1.0");
  const CommonVersion common = common_version(state, kMasters);
  PutSilence put{"s1",
                 {.matchers = {{"node", MatchKind::Like, "w*"}}, .created_by = {}, .comment = {}}};
  EXPECT_TRUE(check_readable(put, common));
  put.silence.matchers.push_back({"zone", MatchKind::NotRegex, "a|b"});
  EXPECT_FALSE(check_readable(put, common));
}

}  // namespace
}  // namespace muster::agent
