#include "failover/state/limits.h"

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct LimitsTest : StateTest {
  // Stores the workload as an earlier release would have: without the validation in apply().
  void store(const WorkloadSpec& stored) { state.workloads[stored.name].spec = stored; }
  void store_many(std::size_t count, WorkloadSpec like) {
    for (std::size_t i = 0; i < count; ++i) {
      like.name = "w" + std::to_string(i);
      store(like);
    }
  }
  testing::AssertionResult refused(CommandBody body, const std::string& words) {
    const std::uint64_t events = state.next_event;
    const Result<Outcome> outcome = put(std::move(body));
    if (outcome) return testing::AssertionFailure() << "accepted: " << outcome->text;
    const Code code = outcome.error().code;
    const std::string& text = outcome.error().text;
    if (code == Code::Exhausted && text.find(words) != text.npos && state.next_event == events)
      return testing::AssertionSuccess();
    return testing::AssertionFailure() << text;
  }
  static WorkloadSpec large(const std::string& name) {
    WorkloadSpec workload = spec(name, 0);
    workload.command.resize(33, std::string(32'000, 'x'));
    return workload;
  }
};

TEST_F(LimitsTest, TheWorkloadBeyondTheLimitIsRefusedAndOthersCanStillBeChanged) {
  store_many(kClusterWorkloadsMax - 1, spec("w", 0));
  EXPECT_TRUE(put(PutWorkload{spec("last", 0)}));
  EXPECT_TRUE(refused(PutWorkload{spec("more", 0)}, "at most 100000 workloads"));
  EXPECT_TRUE(put(PutWorkload{spec("last", 1)}));
  EXPECT_TRUE(put(StopWorkload{"w7"}));
  EXPECT_TRUE(put(PutWorkload{spec("more", 0)}));
}

TEST_F(LimitsTest, ApplyScaleAndRollbackRespectTheInstanceLimit) {
  ASSERT_TRUE(put(PutWorkload{spec("web", 1000)}));
  ASSERT_TRUE(put(PutWorkload{spec("web", 10)}));
  store_many(999, spec("w", 1000));
  ASSERT_TRUE(put(PutWorkload{spec("rest", 990)}));
  EXPECT_TRUE(refused(PutWorkload{spec("web", 11)}, "at most 1000000 instances"));
  EXPECT_TRUE(refused(ScaleWorkload{"web", 11}, "at most 1000000 instances"));
  EXPECT_TRUE(refused(SteerRollout{"web", RolloutOrder::Revert, 1}, "at most 1000000 instances"));
  WorkloadSpec scaled = spec("web", 1);
  scaled.scale = ScaleSpec{1, 11};
  EXPECT_TRUE(refused(PutWorkload{scaled}, "at most 1000000 instances"));
  EXPECT_TRUE(put(ScaleWorkload{"rest", 989}));
  EXPECT_TRUE(put(ScaleWorkload{"web", 11}));
}

TEST_F(LimitsTest, AStateBeyondALimitCanShrink) {
  store_many(1100, spec("w", 1000));
  EXPECT_TRUE(put(ScaleWorkload{"w1", 500}));
  EXPECT_TRUE(put(PutWorkload{spec("w2", 1000)}));
  EXPECT_TRUE(refused(ScaleWorkload{"w1", 501}, "at most 1000000 instances"));
}

TEST_F(LimitsTest, ALargeSpecCountsWhileItIsInTheRevisionHistory) {
  store_many(130, large("w"));
  ASSERT_TRUE(put(PutWorkload{large("last")}));
  ASSERT_TRUE(put(PutWorkload{spec("last", 0)}));
  EXPECT_TRUE(refused(PutWorkload{large("more")}, "at most 128 MiB"));
  EXPECT_TRUE(put(StopWorkload{"last"}));
  EXPECT_TRUE(put(PutWorkload{large("more")}));
}

TEST_F(LimitsTest, TheServiceListStaysWithinOneFrame) {
  WorkloadSpec web = spec("web", 1000);
  web.auto_port = true;
  store_many(800, web);
  EXPECT_TRUE(refused(PutWorkload{web}, "the list of all services"));
  EXPECT_TRUE(put(PutWorkload{spec("web", 1000)}));
}

TEST_F(LimitsTest, FileListsAndNodesAreLimited) {
  state.sets["old"].versions.push_back({.files = {{std::string(kFileListBytesMax, 'f'), "a"}}});
  EXPECT_TRUE(refused(PutConfig{"new", {{"file", "text", "b"}}}, "the file lists"));
  for (std::size_t i = 0; i < kClusterNodesMax; ++i) state.nodes["n" + std::to_string(i)];
  NodeInfo info;
  info.name = "more";
  EXPECT_TRUE(refused(NodeUp{info}, "at most 20000 nodes"));
  info.name = "n1";
  EXPECT_TRUE(put(NodeUp{info}));
}

TEST_F(LimitsTest, DecisionsAreBoundedByTheirBytes) {
  const NodeSuspected wordy{"n1", std::string(kEventTextBytesMax, 'x')};
  for (std::size_t i = 0; i < kDefaultDecisionLogSize / kEventTextBytesMax + 50; ++i)
    ASSERT_TRUE(put(wordy));
  EXPECT_LT(state.decisions.size(), kDefaultDecisionLogSize / kEventTextBytesMax);
  EXPECT_GT(state.decisions.size(), kDefaultDecisionLogSize / kEventTextBytesMax - 10);
}

TEST_F(LimitsTest, ASmallerDecisionLogDropsTheOldestAtOnce) {
  const NodeSuspected wordy{"n1", std::string(kEventTextBytesMax, 'x')};
  while (state.decision_bytes.total < 2 * std::uint64_t{kDecisionLogSizeMin})
    ASSERT_TRUE(put(wordy));
  const Decision newest = state.decisions.back();
  EXPECT_FALSE(put(ResizeDecisionLog{kDecisionLogSizeMin - 1}));
  EXPECT_FALSE(put(ResizeDecisionLog{kDecisionLogSizeMax + 1}));
  ASSERT_TRUE(put(ResizeDecisionLog{kDecisionLogSizeMin}));
  EXPECT_LE(state.decision_bytes.total, kDecisionLogSizeMin);
  EXPECT_GT(state.decision_bytes.total, kDecisionLogSizeMin - 2 * kEventTextBytesMax);
  EXPECT_EQ(state.decisions.back(), newest);
  const std::size_t kept = state.decisions.size();
  ASSERT_TRUE(put(wordy));
  EXPECT_EQ(state.decisions.size(), kept);
}

}  // namespace
}  // namespace muster::failover
