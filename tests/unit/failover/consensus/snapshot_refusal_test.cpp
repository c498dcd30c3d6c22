// Tests when the Raft engine requests the next snapshot: after a request that got no snapshot, and
// after a large snapshot.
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

TEST(SnapshotSchedule, AfterALargeOneAShortLogWaitsInProportionToItsSize) {
  Lone lone(options(2, 1));
  const auto replicate = [&](raft::Index after, raft::Term term, std::vector<raft::Entry> entries) {
    const raft::Index last = after + entries.size();
    lone.tell(2, raft::AppendEntries{2, after, term, last, std::move(entries)});
    lone.sync();
    lone.tell(2, raft::AppendEntries{2, last, 2, last, {}});
    lone.sync();
  };
  replicate(1, 1, {command(2), command(2), command(2)});
  ASSERT_EQ(lone.all<WantSnapshot>().size(), 1U);
  lone.engine.provide_snapshot(4, blob(std::string(1'000'000, 's')), lone.now);
  lone.sync();
  lone.now += std::chrono::seconds(9);
  replicate(4, 2, {command(2), command(2), command(2)});
  EXPECT_EQ(lone.all<WantSnapshot>().size(), 1U);
  lone.now += std::chrono::seconds(2);
  replicate(7, 2, {});
  EXPECT_EQ(lone.all<WantSnapshot>().size(), 2U);
}

}  // namespace
}  // namespace muster::failover::test
