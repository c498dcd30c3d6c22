// Tests Raft's guarantees under several faults in a row, on whole clusters of engines.
#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/unit/failover/consensus/raft_cluster.h"

namespace muster::failover::test {
namespace {

using raft::ChangeKind;
using std::chrono::milliseconds;
using std::chrono::seconds;

void make(Cluster& cluster, ChangeKind kind, MasterId id) {
  const std::size_t before = cluster.done.size();
  ASSERT_TRUE(cluster.run_until(
      seconds(10), [&] { return cluster.change(cluster.elect(), kind, id).has_value(); }));
  ASSERT_TRUE(cluster.run_until(seconds(10), [&] { return cluster.done.size() == before + 1; }));
}

void lead(Cluster& cluster, MasterId wanted) {
  const MasterId leader = cluster.elect();
  cluster.run(seconds(1));
  if (leader == wanted) return;
  ASSERT_TRUE(cluster.transfer(leader, wanted).has_value());
  ASSERT_TRUE(cluster.run_until(seconds(2), [&] { return cluster.ready_leader() == wanted; }));
  cluster.run(seconds(1));
}

// --- changes of the list of masters ---

// Master 5 is down while 6 and 7 become voters. It learns of that from a leader that has just
// restarted, together with a change that is later lost with that leader.
TEST(RaftPromises, AMasterThatWasDownWhileFiveGrewToSevenUsesTheNewList) {
  Cluster cluster(5, 3, {}, 3);
  lead(cluster, 1);
  cluster.crash(5);
  for (const MasterId id : {6U, 7U}) {
    cluster.boot_anew(id);
    make(cluster, ChangeKind::Add, id);
    make(cluster, ChangeKind::Promote, id);
  }
  cluster.run(seconds(1));
  cluster.isolate(1);
  // The change reaches only the disk of master 1.
  ASSERT_TRUE(cluster.change(1, ChangeKind::Add, 8).has_value());
  cluster.run(milliseconds(30));
  for (MasterId id = 1; id <= 7; ++id) cluster.crash(id);
  cluster.heal();
  for (const MasterId id : {1U, 2U, 3U, 5U}) cluster.boot(id);
  ASSERT_TRUE(cluster.run_until(
      seconds(20), [&] { return cluster.master(1).engine->role() == raft::Role::Leader; }));
  for (const MasterId id : {2U, 3U}) cluster.cut(1, id, true);
  const auto known = [&](MasterId id) { return cluster.master(id).engine->configuration(); };
  ASSERT_TRUE(cluster.run_until(seconds(2), [&] { return known(5).size() == 8; }));
  cluster.crash(1);
  cluster.heal();
  cluster.isolate(5);
  for (const MasterId id : {4U, 6U, 7U}) cluster.boot(id);
  ASSERT_TRUE(cluster.run_until(seconds(10), [&] { return cluster.ready_leader() != 0; }));
  cluster.propose(cluster.ready_leader());
  cluster.run(milliseconds(100));
  cluster.heal();
  cluster.boot(1);
  ASSERT_TRUE(cluster.run_until(seconds(5), [&] { return cluster.converged(); }));
  EXPECT_EQ(known(5), known(cluster.ready_leader()));
  EXPECT_EQ(known(5).size(), 7U);

  // Masters 1, 2 and 5 are a majority of the old list, and the other four are a majority of the new
  // one.
  for (const MasterId a : {1U, 2U, 5U}) {
    for (const MasterId b : {3U, 4U, 6U, 7U}) {
      cluster.cut(a, b, true);
      cluster.cut(b, a, true);
    }
  }
  for (int i = 0; i < 100; ++i) {
    cluster.run(milliseconds(50));
    for (MasterId id = 1; id <= 7; ++id) {
      if (cluster.master(id).role.ready) cluster.propose(id);
    }
  }
  EXPECT_GT(cluster.ready_leader(), 2U);
  EXPECT_TRUE(cluster.wrong.empty()) << cluster.wrong.front();
}

// --- a disk that was set back to an older state ---

struct SetBack : testing::Test {
  // Makes 23 writes, and returns the outdated disk that master `id` had after the first three.
  raft::Stored old_disk_of(MasterId id) {
    write(3);
    raft::Stored old = cluster.master(id).disk;
    write(20);
    return old;
  }
  void write(int count) {
    for (int i = 0; i < count; ++i) {
      const std::uint64_t one = cluster.propose(cluster.ready_leader());
      ASSERT_TRUE(cluster.run_until(seconds(2), [&] { return cluster.is_done(one); }));
    }
    cluster.run(milliseconds(300));  // a heartbeat or two
  }
  // Expects that the master stops before it can stand for election, and that the others continue.
  void expect_detected(MasterId id) {
    ASSERT_TRUE(
        cluster.run_until(milliseconds(600), [&] { return !cluster.master(id).failure.empty(); }));
    EXPECT_NE(cluster.master(id).failure.find("set back"), std::string::npos);
    ASSERT_EQ(cluster.wrong.size(), 1U) << cluster.wrong.back();
    cluster.wrong.clear();
    ASSERT_NE(cluster.elect(), 0U);
    write(3);
    EXPECT_TRUE(cluster.wrong.empty()) << cluster.wrong.front();
  }
  Cluster cluster{3, 5};
};

TEST_F(SetBack, AFollowerIsDetectedByItsLeader) {
  const MasterId leader = cluster.elect();
  const MasterId follower = leader % 3 + 1;
  const raft::Stored old = old_disk_of(follower);
  cluster.set_back(follower, old);
  expect_detected(follower);
}

// The successor was only a follower while the former leader led.
TEST_F(SetBack, AFormerLeaderIsDetectedByItsSuccessor) {
  const MasterId leader = cluster.elect();
  const raft::Stored old = old_disk_of(leader);
  cluster.crash(leader);
  ASSERT_TRUE(cluster.run_until(seconds(5), [&] { return cluster.ready_leader() != 0; }));
  write(2);
  cluster.set_back(leader, old);
  expect_detected(leader);
}

// The leader to which the follower had confirmed its entries is gone.
TEST_F(SetBack, AFollowerIsDetectedByALaterLeader) {
  const MasterId leader = cluster.elect();
  const MasterId follower = leader % 3 + 1;
  const raft::Stored old = old_disk_of(follower);
  cluster.crash(follower);
  cluster.crash(leader);
  cluster.run(seconds(2));
  // The restarted leader no longer knows where the follower's log ended, but the third master does.
  cluster.boot(leader);
  ASSERT_TRUE(cluster.run_until(seconds(5), [&] { return cluster.ready_leader() != 0; }));
  cluster.set_back(follower, old);
  expect_detected(follower);
}

TEST_F(SetBack, AMasterThatHasAllAcknowledgedEntriesIsAccepted) {
  const MasterId leader = cluster.elect();
  const MasterId follower = leader % 3 + 1;
  write(20);
  const raft::Stored disk = cluster.master(follower).disk;
  cluster.set_back(follower, disk);
  write(3);
  ASSERT_TRUE(cluster.run_until(seconds(3), [&] { return cluster.converged(); }));
  EXPECT_TRUE(cluster.wrong.empty()) << cluster.wrong.front();
}

// Entries that a follower has confirmed, but that no majority had, may be truncated by a leader
// that never had them. The shorter log must not count as a disk that was set back, even after the
// follower restarts.
TEST(RaftPromises, ATruncatedLogDoesNotCountAsSetBack) {
  Cluster five(5, 6);
  const MasterId first = five.elect();
  five.run(seconds(1));
  const MasterId friend_of_first = first % 5 + 1;
  for (MasterId id = 1; id <= 5; ++id) {
    if (id == first || id == friend_of_first) continue;
    five.cut(first, id, true);
    five.cut(id, first, true);
    five.cut(friend_of_first, id, true);
    five.cut(id, friend_of_first, true);
  }
  for (int i = 0; i < 30; ++i) five.propose(first);
  five.run(milliseconds(200));
  five.crash(friend_of_first);
  ASSERT_TRUE(five.run_until(
      seconds(5), [&] { return five.ready_leader() != 0 && five.ready_leader() != first; }));
  five.heal();
  five.run(seconds(1));
  five.boot(friend_of_first);
  ASSERT_TRUE(five.run_until(seconds(5), [&] { return five.converged(); }));
  five.crash(friend_of_first);
  five.boot(friend_of_first);
  ASSERT_TRUE(five.run_until(seconds(5), [&] { return five.converged(); }));
  EXPECT_TRUE(five.wrong.empty()) << five.wrong.front();
}

// --- changes of the leader ---

TEST(RaftPromises, ALeaderHandsOverWhileItsClientsWrite) {
  int moved = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Cluster cluster(3, seed);
    const MasterId leader = cluster.elect();
    cluster.run(seconds(1));
    for (int i = 0; i < 100; ++i) {
      cluster.propose(leader);
      cluster.run(milliseconds(1));
    }
    const MasterId to = leader % 3 + 1;
    ASSERT_TRUE(cluster.transfer(leader, to).has_value());
    ASSERT_TRUE(cluster.run_until(seconds(3), [&] {
      return cluster.taken_over.size() + cluster.not_taken_over.size() == 1;
    }));
    const bool done = cluster.taken_over == std::vector<MasterId>{to};
    if (done) ++moved;
    EXPECT_TRUE(cluster.run_until(seconds(1), [&] {
      return cluster.ready_leader() == (done ? to : leader);
    })) << seed;
    EXPECT_TRUE(cluster.wrong.empty()) << cluster.wrong.front();
  }
  EXPECT_GE(moved, 99);
}

TEST(RaftPromises, ADeadLeaderIsSucceededAtOnceHoweverMuchWasWritten) {
  for (const bool busy : {false, true}) {
    std::vector<Duration> took;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      Cluster cluster(3, seed);
      const MasterId leader = cluster.elect();
      cluster.run(seconds(1));
      for (int i = 0; i < 50; ++i) {
        if (busy) cluster.propose(leader);
        cluster.run(milliseconds(1));
      }
      cluster.crash(leader);
      const Instant dead = cluster.now;
      cluster.run(milliseconds(1));
      cluster.alarm(leader);
      ASSERT_TRUE(cluster.run_until(seconds(5), [&] { return cluster.ready_leader() != 0; }));
      took.push_back(cluster.now - dead);
      EXPECT_TRUE(cluster.wrong.empty()) << cluster.wrong.front();
    }
    std::sort(took.begin(), took.end());
    EXPECT_LT(took[50], milliseconds(60)) << (busy ? "busy" : "idle");
    EXPECT_LT(took[90], milliseconds(400)) << (busy ? "busy" : "idle");
  }
}

// The removed master does not learn of its removal, but is notified that the leader's process has
// exited.
TEST(RaftPromises, AMasterThatWasRemovedDeposesNobody) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Cluster cluster(3, seed);
    const MasterId leader = cluster.elect();
    cluster.run(seconds(1));
    const MasterId removed = leader % 3 + 1;
    make(cluster, ChangeKind::Remove, removed);
    cluster.run(milliseconds(100));
    cluster.crash(leader);
    cluster.alarm(leader);
    cluster.run(milliseconds(300));
    cluster.boot(leader);
    ASSERT_TRUE(cluster.run_until(seconds(5), [&] { return cluster.ready_leader() != 0; })) << seed;
    cluster.run(seconds(1));
    const MasterId next = cluster.ready_leader();
    ASSERT_NE(next, 0U) << seed;
    const raft::Term term = cluster.master(next).engine->term();
    cluster.run(seconds(30));
    EXPECT_EQ(cluster.ready_leader(), next) << seed;
    EXPECT_EQ(cluster.master(next).engine->term(), term) << seed;
    EXPECT_TRUE(cluster.wrong.empty()) << cluster.wrong.front();
  }
}

// --- the age of a master's state ---

TEST(RaftPromises, TheAgeOfAStateDependsOnAppliedEntriesNotOnHeartbeats) {
  RaftOptions options;
  options.snapshot_threshold = 40;
  options.snapshot_trailing = 5;
  Cluster cluster(3, 5, options);
  const MasterId leader = cluster.elect();
  cluster.run(seconds(1));
  const MasterId away = leader % 3 + 1;
  cluster.crash(away);
  for (int i = 0; i < 60; ++i) {
    cluster.propose(leader, 900'000);
    cluster.run(milliseconds(20));
  }
  cluster.run(seconds(1));
  cluster.boot(away);
  const Instant back = cluster.now;
  const RaftEngine& engine = *cluster.master(away).engine;
  while (engine.applied_index() < cluster.master(leader).engine->applied_index()) {
    EXPECT_EQ(engine.leader_contact(), std::nullopt);
    ASSERT_LT(cluster.now, back + seconds(30));
    cluster.run(milliseconds(1));
  }
  ASSERT_TRUE(
      cluster.run_until(milliseconds(300), [&] { return engine.leader_contact().has_value(); }));
  EXPECT_LT(cluster.now - *engine.leader_contact(), milliseconds(300));
  EXPECT_EQ(cluster.master(leader).engine->leader_contact(), kNever);
  // A leader that is cut off still acts as the leader for a while, but its state counts as old from
  // the moment of the cut.
  cluster.isolate(leader);
  cluster.run(milliseconds(400));
  const auto since = cluster.master(leader).engine->leader_contact();
  ASSERT_TRUE(since && *since != kNever);
  EXPECT_GE(cluster.now - *since, milliseconds(390));
}

}  // namespace
}  // namespace muster::failover::test
