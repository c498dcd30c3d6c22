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
  coordinator.write_for(kRelease0_1);
  settle_at(WallTime{73h});
  EXPECT_TRUE(state.nodes.contains("n2"));
  coordinator.write_for(kStateVersion);
  settle_at(WallTime{73h});
  EXPECT_FALSE(state.nodes.contains("n2"));
}

TEST_F(CoordinatorForgets, TheDecisionLogIsResizedOnceAllMastersAreUpgraded) {
  coordinator.write_for(kRelease0_9);
  coordinator.set_decision_log_size(kDecisionLogSizeMin);
  settle_at(WallTime{1h});
  EXPECT_EQ(state.decision_log_size, kDefaultDecisionLogSize);
  coordinator.write_for(kStateVersion);
  settle_at(WallTime{1h});
  EXPECT_EQ(state.decision_log_size, kDecisionLogSizeMin);
}

TEST_F(CoordinatorForgets, AnAgentThatCannotReadTheStateCannotBecomeAMaster) {
  see("n3");
  coordinator.on_agent(3, "n3", now);
  rpc::Register made = registration("n3");
  made.info.master = true;
  coordinator.on_register(3, made, now);
  state.version = kRelease0_1;
  coordinator.write_for(kRelease0_1);
  coordinator.on_state(state);
  settle();
  EXPECT_EQ(coordinator.candidates().count("n3"), 1U);
  coordinator.write_for(kStateVersion);
  coordinator.note(NodeSuspected{"n2", "silent"});
  settle();
  EXPECT_EQ(state.version, kStateVersion);
  EXPECT_TRUE(coordinator.candidates().empty());
}

TEST_F(CoordinatorForgets, TheSizeOfAServiceRangeIsStoredOnceAllMastersReadIt) {
  state.version = kRelease0_9;
  coordinator.write_for(kRelease0_9);
  see("n3");
  coordinator.on_agent(3, "n3", now);
  rpc::Register made = registration("n3");
  made.info.service_ips = 14;
  coordinator.on_register(3, made, now);
  settle();
  EXPECT_EQ(state.nodes.at("n3").info.service_ips, 0U);
  coordinator.write_for(kRelease0_10);
  coordinator.on_state(state);
  settle();
  EXPECT_EQ(state.nodes.at("n3").info.service_ips, 14U);
}

TEST_F(CoordinatorForgets, CommandsAreWrittenInTheVersionThatAllMastersRead) {
  for (const std::uint32_t reads : {kRelease0_1, kStateVersion}) {
    coordinator.write_for(reads);
    coordinator.note(NodeSuspected{"n2", "silent"});
    const auto batch = step();
    ASSERT_TRUE(batch);
    const std::uint32_t written = reads == kStateVersion ? kStateVersion : kCommandVersion;
    for (const Command& command : batch->commands) EXPECT_EQ(command.version, written);
    commit(*batch);
  }
}

}  // namespace
}  // namespace muster::agent
