// Test helpers that run common sequences of steps on a cluster of Raft engines.
#pragma once

#include <chrono>

#include <gtest/gtest.h>

#include "tests/unit/failover/consensus/raft_cluster.h"

namespace muster::failover::test {

inline void propose_many(Cluster& cluster, int count) {
  for (int i = 0; i < count; ++i) {
    const MasterId leader = cluster.elect();
    ASSERT_NE(leader, 0U);
    const std::uint64_t id = cluster.propose(leader);
    ASSERT_TRUE(cluster.run_until(std::chrono::seconds(5), [&] { return cluster.is_done(id); }));
  }
}

// Changes the list of masters, and expects that the change is accepted and completes.
inline void make(Cluster& cluster, raft::ChangeKind kind, MasterId id) {
  const MasterId leader = cluster.elect();
  ASSERT_NE(leader, 0U);
  const std::size_t before = cluster.done.size();
  const Status accepted = cluster.change(leader, kind, id);
  ASSERT_TRUE(accepted.has_value()) << accepted.error().text;
  ASSERT_TRUE(cluster.run_until(std::chrono::seconds(10),
                                [&] { return cluster.done.size() == before + 1; }));
  EXPECT_EQ(cluster.done.back().kind, kind);
  EXPECT_EQ(cluster.done.back().server.id, id);
}

inline void join(Cluster& cluster, MasterId id) {
  cluster.boot_anew(id);
  make(cluster, raft::ChangeKind::Add, id);
  make(cluster, raft::ChangeKind::Promote, id);
}

}  // namespace muster::failover::test
