// Tests when the coordinator removes a dead node from the state, and what it writes while a master
// runs an older release.
#include "base/state_version.h"
#include "coordinator_fixture.h"

namespace muster::agent {
namespace {

struct CoordinatorForgets : CoordinatorTest {
  CoordinatorForgets() {
    begin();
    see("n2");
    connect(2, "n2");
    settle();
    see("n2", MemberState::Failed);
    settle();
  }
  // Steps at this wall time until nothing is left to propose.
  void settle_at(WallTime wall) {
    now += 1min;
    for (int round = 0; round < 10; ++round) {
      effects.clear();
      coordinator.step(state, wall, now);
      take();
      const auto batches = only<ProposeBatch>();
      if (batches.empty()) return;
      commit(batches[0]);
    }
    FAIL() << "the coordinator never stops proposing";
  }
};

TEST_F(CoordinatorForgets, ADeadNodeIsRemovedAfterTheConfiguredTime) {
  ASSERT_EQ(state.nodes.at("n2").state, NodeState::Failed);
  settle_at(WallTime{71h});
  EXPECT_TRUE(state.nodes.contains("n2"));
  settle_at(WallTime{72h});
  EXPECT_FALSE(state.nodes.contains("n2"));
}

TEST_F(CoordinatorForgets, AChangeOfForgetAfterAppliesAtOnce) {
  coordinator.forget_after(Duration::zero(), now);
  settle_at(WallTime{1000h});
  EXPECT_TRUE(state.nodes.contains("n2")) << "never";
  coordinator.forget_after(1h, now);
  EXPECT_LE(coordinator.deadline(), now);
  settle_at(WallTime{1h});
  EXPECT_FALSE(state.nodes.contains("n2"));
}

TEST_F(CoordinatorForgets, ACommandThatAMasterCannotReadWaitsForItsUpgrade) {
  coordinator.write_for(ForgetNode::kKind.since - 1);
  settle_at(WallTime{73h});
  EXPECT_TRUE(state.nodes.contains("n2"));
  coordinator.write_for(kStateVersion);
  settle_at(WallTime{73h});
  EXPECT_FALSE(state.nodes.contains("n2"));
}

TEST_F(CoordinatorForgets, TheDecisionLogIsResized) {
  coordinator.set_decision_log_size(kDecisionLogSizeMin);
  settle_at(WallTime{1h});
  EXPECT_EQ(state.decision_log_size, kDecisionLogSizeMin);
}

TEST_F(CoordinatorForgets, AnAgentThatCannotReadTheStateCannotBecomeAMaster) {
  see("n3");
  coordinator.on_agent(3, "n3", now);
  rpc::Register made = registration("n3");
  made.info.master = true;
  made.info.state_version = kOldestPeer;
  coordinator.on_register(3, made, now);
  state.version = kOldestPeer;
  coordinator.write_for(kOldestPeer);
  coordinator.on_state(state);
  settle();
  EXPECT_EQ(coordinator.candidates().count("n3"), 1U);
  coordinator.write_for(kStateVersion);
  coordinator.note(NodeSuspected{"n2", "silent"});
  settle();
  EXPECT_EQ(state.version, kStateVersion);
  EXPECT_TRUE(coordinator.candidates().empty());
}

TEST_F(CoordinatorForgets, AnAgentOfAnEarlierReleaseIsRefusedWithTheReleaseToGoThrough) {
  see("n3");
  coordinator.on_agent(3, "n3", now);
  rpc::Register made = registration("n3");
  made.info.version = "0.11.0";
  made.info.state_version = kRelease0_11;
  coordinator.on_register(3, made, now);
  settle();
  EXPECT_FALSE(state.nodes.contains("n3"));
  const std::vector<rpc::HelloReply> replies = sent<rpc::HelloReply>(3);
  ASSERT_FALSE(replies.empty());
  EXPECT_TRUE(replies.back().refused);
  EXPECT_EQ(
      replies.back().why,
      "it runs muster 0.11.0, which is too old for this cluster: upgrade every node to 0.12 first");
}

TEST_F(CoordinatorForgets, CommandsAreWrittenInTheVersionThatAllMastersRead) {
  for (const std::uint32_t reads : {kOldestPeer, kStateVersion}) {
    coordinator.write_for(reads);
    coordinator.note(NodeSuspected{"n2", "silent"});
    const auto batch = step();
    ASSERT_TRUE(batch);
    for (const Command& command : batch->commands) EXPECT_EQ(command.version, reads);
    commit(*batch);
  }
}

}  // namespace
}  // namespace muster::agent
