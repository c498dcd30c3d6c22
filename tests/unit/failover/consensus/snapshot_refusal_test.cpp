// The log is not cut for a snapshot that could not be loaded again.
#include "tests/unit/failover/consensus/raft_lone.h"

namespace muster::failover::test {
namespace {

TEST(SnapshotRefusal, TheLogStaysWholeAndAnotherSnapshotIsWantedAMinuteLater) {
  Lone lone(options(2, 1));
  const auto heartbeat = [&] {
    lone.tell(2, raft::AppendEntries{2, 4, 2, 4, {}});
    lone.sync();
  };
  lone.tell(2, raft::AppendEntries{2, 1, 1, 4, {command(2), command(2), command(2)}});
  lone.sync();
  heartbeat();
  ASSERT_EQ(lone.all<WantSnapshot>().size(), 1U);
  lone.engine.provide_snapshot(lone.all<WantSnapshot>().front().index, nullptr, lone.now);
  lone.now += std::chrono::seconds(59);
  heartbeat();
  EXPECT_TRUE(lone.all<PutSnapshot>().empty());
  EXPECT_EQ(lone.all<WantSnapshot>().size(), 1U);
  lone.now += std::chrono::seconds(2);
  heartbeat();
  EXPECT_EQ(lone.all<WantSnapshot>().size(), 2U);
}

}  // namespace
}  // namespace muster::failover::test
