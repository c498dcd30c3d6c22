// Masters' consensus alone: what it is made to bear, and what it once could not.
#include "quorum.h"

#include <gtest/gtest.h>

#include "quorum_exercises.h"
#include "quorum_run.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

SeedOptions seeded(std::uint64_t seed) {
  SeedOptions options;
  options.mode = Mode::Consensus;
  options.seed = seed;
  return options;
}

HostId elect(Quorum& quorum) {
  for (int i = 0; i < 100 && !quorum.leader(); ++i) quorum.run_for(50ms);
  return quorum.leader().value();
}

TEST(QuorumSeed, GivesTheSameTraceTwiceWhetherItIsWatchedOrNot) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    EXPECT_EQ(run_quorum(seeded(seed), false).trace_hash, run_quorum(seeded(seed), true).trace_hash)
        << seed;
  }
}

TEST(QuorumSeed, IsFullOfElectionsWritesReadsChangesAndInstalledSnapshots) {
  SeedOptions options = seeded(1);
  options.faults = std::set{Fault::LeaderKill, Fault::SmallSnapshots, Fault::Change};
  const SeedReport report = run_quorum(options, false);
  EXPECT_TRUE(report.violations.empty());
  EXPECT_GT(report.reigns, 10U);
  EXPECT_GT(report.acknowledged, 50U);
  EXPECT_GT(report.reads, 10U);
  EXPECT_GT(report.changes, 5U);
  EXPECT_GT(report.installs, 5U);
}

// Seeds that once found something in the engine or the library.
TEST(QuorumSeed, ThatFoundSomethingFindsNothingMore) {
  const std::uint64_t kFound[] = {
      48,    // who had the newest log never learned of a higher term: no leader, for ever (rule 7)
      1603,  // who was not told yet that it has a vote gave none, and nobody else was left to ask
      4942,  // the same, of one that was just promoted while another was out of reach
      209,   // the leader of an older term was confirmed an index left to chance (rule 9)
  };
  for (const std::uint64_t seed : kFound) {
    const SeedReport report = run_quorum(seeded(seed), false);
    EXPECT_TRUE(report.violations.empty())
        << seed << ": " << report.violations.front().rule << ": " << report.violations.front().text;
  }
}

TEST(QuorumSeed, GivesAnotherTraceThanItsNeighbour) {
  EXPECT_NE(run_quorum(seeded(7), false).trace_hash, run_quorum(seeded(8), false).trace_hash);
}

TEST(Quorum, AWriteOfAMinorityIsNotAcknowledgedAndItsReadsFail) {
  Quorum quorum({}, 1);
  for (HostId id = 0; id < 3; ++id) quorum.start(id);
  const HostId leader = elect(quorum);
  for (HostId id = 0; id < 3; ++id) {
    if (id == leader) continue;
    quorum.network().cut(leader, id);
    quorum.network().cut(id, leader);
  }
  const std::size_t acknowledged = quorum.history().acknowledged();
  quorum.propose(leader, 3);
  quorum.read(leader);
  quorum.run_for(3s);
  EXPECT_EQ(quorum.history().acknowledged(), acknowledged);
  EXPECT_EQ(quorum.history().reads(), 0U);
  EXPECT_NE(quorum.leader(), leader);
  quorum.network().heal(quorum.now());
  quorum.run_for(3s);
  EXPECT_EQ(quorum.disagreement(), "");
  EXPECT_TRUE(quorum.violations().empty());
}

TEST(Quorum, AMasterThatHasNotHeardOfItsVoteElectsTheNextLeader) {
  for (const std::size_t masters : {2U, 3U, 5U}) {
    QuorumOptions options;
    options.masters = masters;
    options.spares = 1;
    Quorum quorum(options, masters);
    for (HostId id = 0; id < quorum.size(); ++id) quorum.start(id);
    elect(quorum);
    Rng rng(masters);
    EXPECT_EQ(promote_unnotified(quorum, rng), "") << masters;
    EXPECT_EQ(quorum.counts().changes, 2U);
    EXPECT_GE(quorum.counts().elections, 2U);
    EXPECT_GE(quorum.counts().crashes, 1U);
    EXPECT_TRUE(quorum.violations().empty());
  }
}

TEST(Quorum, AMasterThatHasNotHeardOfItsRemovalDeposesNobody) {
  for (const std::size_t masters : {3U, 5U}) {
    QuorumOptions options;
    options.masters = masters;
    Quorum quorum(options, masters);
    for (HostId id = 0; id < quorum.size(); ++id) quorum.start(id);
    elect(quorum);
    Rng rng(masters);
    EXPECT_EQ(remove_unnotified(quorum, rng), "") << masters;
    EXPECT_EQ(quorum.counts().changes, 1U);
    EXPECT_GE(quorum.counts().elections, 2U);
    EXPECT_TRUE(quorum.violations().empty());
  }
}

TEST(Quorum, AMasterIsReplacedByOneThatJoins) {
  QuorumOptions options;
  options.spares = 1;
  Quorum quorum(options, 2);
  for (HostId id = 0; id < 4; ++id) quorum.start(id);
  const HostId leader = elect(quorum);
  const HostId leaves = (leader + 1) % 3;
  quorum.change(leader, raft::ChangeKind::Add, 3);
  quorum.run_for(1s);
  quorum.change(leader, raft::ChangeKind::Promote, 3);
  quorum.run_for(1s);
  quorum.change(leader, raft::ChangeKind::Remove, leaves);
  quorum.run_for(1s);
  EXPECT_EQ(quorum.counts().changes, 3U);
  const std::map<HostId, bool> masters = quorum.masters(leader);
  EXPECT_EQ(masters.size(), 3U);
  EXPECT_TRUE(masters.contains(3) && masters.at(3));
  EXPECT_FALSE(masters.contains(leaves));
  quorum.propose(leader, 5);
  quorum.run_for(1s);
  EXPECT_EQ(quorum.disagreement(), "");
  EXPECT_TRUE(quorum.violations().empty());
}

}  // namespace
}  // namespace muster::sim
