// Tests a sole master whose log has an entry that it cannot read, as after a downgrade.
#include <algorithm>
#include <iterator>
#include <optional>

#include <gtest/gtest.h>

#include "agent/core/node/node.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

TEST(UnreadableLog, IsLeftToTheOperator) {
  NodeOptions options;
  options.cluster = "lab";
  options.info.name = "n1";
  options.info.rpc = {"10.0.0.1", 7947};
  options.info.gossip = {"10.0.0.1", 7946};
  options.info.master = true;
  options.info.boot = "boot";
  options.masters = {{"n1", options.info.rpc}};
  Codec codec;
  codec.encode_command = [](const Command&) { return std::string("new"); };
  codec.encode_state = [](const ClusterState&) { return std::string(); };
  Recovered disk;
  const auto run = [&](const Result<Command>& decoded) {
    codec.decode_command = [&](std::string_view) { return decoded; };
    Instant now{1h};
    Node node(options, disk, codec, WallTime{}, now);
    std::optional<Halt> halt;
    for (int turn = 0; turn < 100 && !halt; ++turn) {
      std::uint64_t ticket = 0;  // every write is on disk at once
      for (const Effect& effect : node.take_effects()) {
        if (const auto* vote = get_if<failover::SaveVote>(&effect)) {
          ticket = vote->ticket;
          disk.consensus.term = vote->term;
        }
        if (const auto* log = get_if<failover::AppendLog>(&effect)) {
          ticket = log->ticket;
          std::ranges::copy(log->entries, std::back_inserter(disk.consensus.entries));
        }
        if (const auto* one = get_if<Halt>(&effect)) halt = *one;
      }
      if (ticket == 0) now = std::max(now, node.deadline());
      node.handle(ticket == 0 ? Event(Tick{}) : Event(LogDurable{ticket}), now);
    }
    return halt;
  };
  ASSERT_FALSE(run(Command{}));
  const std::optional<Halt> halt = run(fail(Code::InvalidArgument, "written by a newer muster"));
  ASSERT_TRUE(halt);
  EXPECT_EQ(halt->exit_code, 78) << "to start again changes nothing";
  EXPECT_NE(halt->why.find("cannot be read: written by a newer muster"), std::string::npos);
}

}  // namespace
}  // namespace muster::agent
