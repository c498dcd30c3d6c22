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
}

TEST_F(Masters, TheOldestDecides) {
  runs("w1", kOldestPeer, "0.12.0");  // not a master, so it reads no log
  EXPECT_EQ(common_version(state, kMasters).version, kStateVersion);
  runs("n2", kOldestPeer, "0.12.0");
  const CommonVersion common = common_version(state, kMasters);
  EXPECT_EQ(common.version, kOldestPeer);
  EXPECT_EQ(common.oldest, "n2");
  EXPECT_EQ(common.runs, "0.12.0");
}

// Such a master may have been down since before the others were upgraded.
TEST_F(Masters, AMasterThatIsNotInTheStateCountsAsTheOldestThatReadsTheLog) {
  state.nodes.erase("n3");
  EXPECT_EQ(common_version(state, kMasters).version, kOldestPeer);
  state.version = kStateVersion;
  EXPECT_EQ(common_version(state, kMasters).version, kStateVersion);
}

TEST_F(Masters, TheRecordsInAnEarlierReleasesDataLowerNothing) {
  state.version = kRelease0_1;
  for (const auto& [name, address] : kMasters) runs(name, kRelease0_1, "0.1.0");
  EXPECT_EQ(common_version(state, kMasters).version, kOldestPeer);
}

TEST_F(Masters, TheErrorNamesAMasterThatIsTooOld) {
  CommonVersion common{RestartWorkload::kKind.since - 1, "n2", "0.11.0"};
  const Status status = check_readable(RestartWorkload{"web"}, common);
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, Code::Conflict);
  EXPECT_TRUE(status.error().text.contains("master n2 runs muster 0.11.0")) << status.error().text;
  common.runs.clear();
  const Error unknown = check_readable(RestartWorkload{"web"}, common).error();
  EXPECT_EQ(unknown.code, Code::Unavailable);  // clients repeat the request
  EXPECT_TRUE(unknown.text.contains("master n2 has not registered yet")) << unknown.text;
}

}  // namespace
}  // namespace muster::agent
