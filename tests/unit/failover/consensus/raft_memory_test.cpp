#include "failover/consensus/raft_memory.h"

#include <gtest/gtest.h>

namespace muster::failover::test {
namespace {

using raft::Reached;

TEST(RaftMemory, ADiskThatHasLessThanOthersKnowWasSetBack) {
  RaftMemory memory;
  memory.begin(5, 100);
  EXPECT_FALSE(memory.is_set_back({1, 5, 100}));
  EXPECT_FALSE(memory.is_set_back({1, 5, 7}));
  EXPECT_TRUE(memory.is_set_back({1, 5, 101})) << "more of the same term";
  EXPECT_TRUE(memory.is_set_back({1, 6, 0})) << "a term that it never was in";
}

// A later leader may have truncated entries that were confirmed to the leader of an earlier term. A
// master knows the history of its own log only since its startup.
TEST(RaftMemory, AReportAboutATermBeforeStartupProvesNothing) {
  RaftMemory memory;
  memory.begin(5, 100);
  EXPECT_FALSE(memory.is_set_back({1, 4, 900}));
}

TEST(RaftMemory, TheHighestIndexOfEachTermSinceStartupIsRemembered) {
  RaftMemory memory;
  memory.begin(5, 100);
  memory.reach(5, 120);
  memory.reach(8, 110);  // a new leader has truncated the log ...
  memory.reach(8, 130);
  memory.reach(9, 50);
  EXPECT_FALSE(memory.is_set_back({1, 5, 120})) << "... so that is no contradiction";
  EXPECT_TRUE(memory.is_set_back({1, 5, 121}));
  EXPECT_TRUE(memory.is_set_back({1, 6, 1})) << "it went from 5 to 8";
  EXPECT_FALSE(memory.is_set_back({1, 8, 130}));
  EXPECT_TRUE(memory.is_set_back({1, 9, 51}));
}

TEST(RaftMemory, OnlyTheFurthestPositionOfEachOtherMasterIsKept) {
  RaftMemory memory;
  memory.note({2, 5, 10});
  memory.note({2, 5, 9});
  memory.note({2, 4, 99});
  memory.note({3, 1, 1});
  EXPECT_EQ(memory.others(), (std::vector<Reached>{{2, 5, 10}, {3, 1, 1}}));
  memory.note({2, 6, 0});
  memory.forget_all_but({{1, "m1", true}, {2, "m2", true}});
  EXPECT_EQ(memory.others(), (std::vector<Reached>{{2, 6, 0}}));
}

TEST(RaftMemory, TheNumberOfRememberedTermsIsBounded) {
  RaftMemory memory;
  memory.begin(1, 10);
  for (raft::Term term = 2; term <= 5000; ++term) memory.reach(term, 10);
  EXPECT_FALSE(memory.is_set_back({1, 2, 99})) << "forgotten: it proves nothing";
  EXPECT_TRUE(memory.is_set_back({1, 4999, 11}));
}

}  // namespace
}  // namespace muster::failover::test
