// Tests elections while the masters disagree about which of them are voters.
#include <algorithm>
#include <chrono>
#include <variant>
#include <vector>

#include <gtest/gtest.h>

#include "tests/unit/failover/consensus/raft_lone.h"
#include "tests/unit/failover/consensus/raft_steps.h"

namespace muster::failover::test {
namespace {

using raft::ChangeKind;
using std::chrono::seconds;

// Two of three masters have committed the promotion, and one of them dies before the third has
// received it.
TEST(RaftPromotion, AVoterThatIsUnawareOfItsPromotionHelpsToElectASuccessor) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(2, seed, {}, 1);
    cluster.boot_anew(3);
    make(cluster, ChangeKind::Add, 3);
    ASSERT_TRUE(cluster.run_until(seconds(1), [&] { return cluster.converged(); }));
    cluster.run(milliseconds(50));  // until the leader knows that master 3 has caught up
    const MasterId old = cluster.ready_leader();
    cluster.cut(old, 3, true);
    make(cluster, ChangeKind::Promote, 3);
    ASSERT_FALSE(cluster.master(3).engine->configuration().back().voter) << "it knows";
    cluster.crash(old);
    if (seed % 2 == 0) cluster.alarm(old);
    if (seed % 4 < 2) {
      cluster.crash(3);
      cluster.boot(3);
    }
    ASSERT_TRUE(cluster.run_until(seconds(3), [&] { return cluster.ready_leader() != 0; }));
    propose_many(cluster, 3);
    cluster.boot(old);
    cluster.heal();
    EXPECT_TRUE(cluster.run_until(seconds(3), [&] { return cluster.converged(); }));
    EXPECT_TRUE(cluster.wrong.empty()) << cluster.wrong.front();
  }
}

// The removed master's log ends with a promotion that no other master has, so it counts one voter
// too many.
TEST(RaftPromotion, ARemovedMasterGetsNoVoteFromASpareThatItMistakesForAVoter) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(3, seed, {}, 1);
    cluster.elect();
    cluster.boot_anew(4);
    make(cluster, ChangeKind::Add, 4);
    ASSERT_TRUE(cluster.run_until(seconds(1), [&] { return cluster.converged(); }));
    cluster.run(milliseconds(500));
    const MasterId old = cluster.ready_leader();
    cluster.isolate(old);
    ASSERT_TRUE(cluster.change(old, ChangeKind::Promote, 4).has_value());
    ASSERT_TRUE(cluster.run_until(
        seconds(5), [&] { return cluster.ready_leader() != 0 && cluster.ready_leader() != old; }));
    const MasterId next = cluster.ready_leader();
    make(cluster, ChangeKind::Remove, old);
    const raft::Term term = cluster.master(next).engine->term();
    cluster.heal();
    if (seed % 2 == 0) {
      cluster.crash(old);
      cluster.boot(old);
    }
    cluster.run(seconds(10));
    EXPECT_EQ(cluster.ready_leader(), next);
    EXPECT_EQ(cluster.master(next).engine->term(), term);
    EXPECT_TRUE(cluster.master(old).engine->configuration().back().voter) << "it never heard";
    EXPECT_TRUE(cluster.wrong.empty()) << cluster.wrong.front();
  }
}

TEST(RaftRule10, TheFirstVoterStoresAPromotionOnlyAfterTheSecondVoterHasIt) {
  raft::Stored stored;
  stored.self = 1;
  stored.term = 1;
  std::vector<raft::Server> masters = servers(2);
  masters[1].voter = false;
  stored.entries = {{1, raft::EntryType::Change, blob(encode_configuration(masters))}};
  Lone lone(options(), stored);
  ASSERT_EQ(lone.engine.role(), raft::Role::Leader);
  lone.confirm(2, lone.engine.last_index());
  const std::size_t written = lone.all<AppendLog>().size();
  ASSERT_TRUE(lone.engine.change({raft::ChangeKind::Promote, {2, "", true}}, lone.now).has_value());
  lone.sync();
  const raft::Index promotion = lone.engine.last_index();
  EXPECT_EQ(lone.engine.configuration_index(), promotion);
  EXPECT_EQ(lone.all<AppendLog>().size(), written);
  lone.confirm(2, promotion);
  ASSERT_EQ(lone.all<AppendLog>().size(), written + 1);
  EXPECT_EQ(lone.all<AppendLog>().back().first, promotion);
  EXPECT_EQ(lone.all<ChangeDone>().size(), 1U);
}

// Returns master 1 of three, which is not a voter according to its own log.
Lone spare() {
  std::vector<raft::Server> masters = servers(3);
  masters[0].voter = false;
  raft::Stored stored;
  stored.self = 1;
  stored.term = 3;
  stored.entries = {
      {1, raft::EntryType::Change, blob(encode_configuration(masters))}, command(2), command(3)};
  return Lone(options(), stored);
}

TEST(RaftRule14, AMasterUnawareOfItsPromotionVotesOncePerTermAndStoresTheVote) {
  Lone lone = spare();
  lone.tell(2, raft::RequestVote{4, 2, 4, 3, false, true});
  EXPECT_TRUE(lone.last_sent<raft::RequestVoteResult>(2).granted);
  EXPECT_EQ(lone.engine.term(), 3U);
  const std::vector<RaftEffect> effects = lone.tell(2, raft::RequestVote{4, 2, 4, 3, false, false});
  ASSERT_EQ(lone.all<SaveVote>().size(), 1U);
  EXPECT_EQ(lone.all<SaveVote>()[0].term, 4U);
  EXPECT_EQ(lone.all<SaveVote>()[0].voted_for, 2U);
  EXPECT_TRUE(std::none_of(effects.begin(), effects.end(), [](const RaftEffect& effect) {
    return holds_alternative<SendRaft>(effect);
  })) << "it is not on the disk yet";
  lone.sync();
  EXPECT_TRUE(lone.last_sent<raft::RequestVoteResult>(2).granted);
  lone.tell(3, raft::RequestVote{4, 3, 9, 3, false, false});
  lone.sync();
  EXPECT_FALSE(lone.last_sent<raft::RequestVoteResult>(3).granted);
}

TEST(RaftRule14, ASpareRefusesACandidateWithAShorterLog) {
  Lone lone = spare();
  for (const bool pre_vote : {true, false}) {
    lone.tell(2, raft::RequestVote{9, 2, 2, 2, true, pre_vote});
    lone.sync();
    EXPECT_FALSE(lone.last_sent<raft::RequestVoteResult>(2).granted);
  }
}

TEST(RaftRule14, ASpareRefusesCandidatesWhileItHasALeaderAndNeverStandsForElection) {
  Lone lone = spare();
  lone.pass(seconds(3));
  lone.tell(2, raft::AppendEntries{3, 3, 3, 3, {}});
  lone.pass(milliseconds(400));
  lone.tell(3, raft::RequestVote{4, 3, 3, 3, false, true});
  EXPECT_FALSE(lone.last_sent<raft::RequestVoteResult>(3).granted);
  lone.pass(milliseconds(100));
  lone.tell(3, raft::RequestVote{4, 3, 3, 3, false, true});
  EXPECT_TRUE(lone.last_sent<raft::RequestVoteResult>(3).granted);
  lone.pass(seconds(10));
  EXPECT_EQ(lone.engine.role(), raft::Role::Follower);
  EXPECT_EQ(lone.engine.term(), 3U);
  EXPECT_FALSE(lone.engine.configuration()[0].voter);
}

}  // namespace
}  // namespace muster::failover::test
