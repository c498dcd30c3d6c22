#include "failover/consensus/append_flow.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "failover/consensus/command_pieces.h"

namespace muster::failover {
namespace {

raft::Entry command_entry(raft::Term term, raft::Blob data) {
  return {term, raft::EntryType::Command, std::move(data)};
}

TEST(AppendFlow, LargeEntriesAreSentOnceUnlessTheFollowerRefuses) {
  EntryLog log;
  log.replace(1, {20, command_entry(1, std::make_shared<const std::string>(40'000, 'x'))});
  AppendFlow flow;
  using Sent = std::pair<raft::Index, raft::Index>;
  const auto sent_for = [&](raft::Index after, raft::Index last) {
    const AppendFlow::Range range = flow.take({after, last}, log);
    return Sent(range.after, range.last);
  };
  EXPECT_EQ(sent_for(0, 10), Sent(0, 2));  // only a few, until the follower has confirmed some
  EXPECT_EQ(sent_for(0, 10), Sent(2, 2));
  flow.on_confirmed(2);
  EXPECT_FALSE(flow.is_busy());
  EXPECT_EQ(sent_for(2, 10), Sent(2, 10));
  EXPECT_EQ(sent_for(2, 12), Sent(10, 12));
  flow.on_refused();
  EXPECT_EQ(sent_for(2, 12), Sent(2, 4));
}

TEST(CommandPieces, ACommandTakesEffectWithItsLastPieceAndANewTermDropsIt) {
  std::string command(4 * kCommandPieceBytes + 1, 'x');
  command.back() = 'y';
  CommandSplitter splitter;
  splitter.add(7, command);
  std::vector<CommandSplitter::Piece> pieces;
  for (const auto& [applied, count] : {std::pair(0U, 3U), std::pair(2U, 5U)}) {
    for (auto piece = splitter.next(applied); piece.data; piece = splitter.next(applied)) {
      pieces.push_back(piece);
      splitter.on_submitted(pieces.size());
    }
    ASSERT_EQ(pieces.size(), count);
  }
  EXPECT_EQ(pieces[3].proposal + pieces[4].proposal, 7U);
  CommandJoiner joiner;
  const auto small = std::make_shared<const std::string>("small");
  EXPECT_EQ(joiner.take(command_entry(1, pieces[0].data)), nullptr);
  EXPECT_EQ(joiner.take(command_entry(1, small)), small);
  EXPECT_TRUE(joiner.has_pieces());
  EXPECT_EQ(joiner.take({2, raft::EntryType::Barrier, small}), nullptr);
  EXPECT_FALSE(joiner.has_pieces());
  raft::Blob whole;
  for (const auto& piece : pieces) whole = joiner.take(command_entry(2, piece.data));
  EXPECT_TRUE(whole != nullptr && *whole == command);
}

}  // namespace
}  // namespace muster::failover
