// Two agents of one name, and members of two versions.
#include <algorithm>

#include <gtest/gtest.h>

#include "health/membership/swim.h"
#include "tests/unit/health/membership/swim_net.h"

namespace muster::health {
namespace {

struct SwimNames : SwimTest {
  // Another agent called n3, at port 9.
  SwimNet::Node& start_namesake(const std::vector<Address>& seeds) {
    return net.start("n3", seeds, 9);
  }
  static int stops(const SwimNet::Node& node) { return SwimNet::count_of<NameTaken>(node); }
  bool known_at(std::uint16_t port) {
    return std::all_of(net.nodes.begin(), net.nodes.end(), [&](auto& entry) {
      const Member* n3 = entry.second.swim->members().find("n3");
      return entry.second.dead ||
             (n3 != nullptr && n3->state == MemberState::Alive && n3->gossip().port == port);
    });
  }
};

// Two parts of one cluster may each have an n3 when they meet. The masters know which one is
// registered; those who happen to be asked do not.
TEST_F(SwimNames, AnEstablishedAgentNeverStopsHoweverManyKnowAnother) {
  net.cluster_id = 7;
  net.start("n1", net.none, 1);
  net.start("n3", net.first, 3);
  const std::vector<Address> other{{"10.0.0.1", 10}};
  net.start("n10", net.none, 10);
  start_namesake(other);
  for (std::uint16_t i = 0; i < 6; ++i) {
    net.start("r" + std::to_string(i), other, static_cast<std::uint16_t>(40 + i));
  }
  net.run(5s);
  net.clear_logs();
  net.node(1).swim->join(other, net.now);
  net.drain(net.node(1));
  net.run(60s);
  EXPECT_EQ(stops(net.node(3)), 0);
  EXPECT_EQ(stops(net.node(9)), 0);
  EXPECT_EQ(net.node(10).swim->members().at("n3").gossip().port, 9);
  EXPECT_TRUE(net.node(1).swim->members().contains("r5"));
  EXPECT_GT(SwimNet::count_of<Conflict>(net.node(1)), 0) << "an operator is told";
}

struct SwimMoves : SwimNames, testing::WithParamInterface<std::uint64_t> {};
INSTANTIATE_TEST_SUITE_P(ClusterIds, SwimMoves, testing::Values(7U, 0U));

TEST_P(SwimMoves, AnAgentThatIsBackAtAnotherAddressAtOnceTakesItsNameThere) {
  net.cluster_id = GetParam();
  ASSERT_TRUE(settle(5));
  net.node(3).dead = true;
  net.run(50ms);
  start_namesake(net.first);
  EXPECT_TRUE(net.run_until([&] { return known_at(9); }, 4s));
  EXPECT_EQ(stops(net.node(9)), 0);
  EXPECT_TRUE(net.node(9).swim->joined());
  for (auto& [port, node] : net.nodes) EXPECT_EQ(SwimNet::count_of<Conflict>(node), 0) << port;
  EXPECT_EQ(SwimNet::count_of<NameHeld>(net.node(9)), 1) << "said once";
}

// It may be the n3 of another cluster: the coordinator knows.
TEST_F(SwimNames, ANewcomerThatKnowsNoClusterYetWaitsWhileItsNameIsInUse) {
  net.cluster_id = 7;
  ASSERT_TRUE(settle(5));
  net.cluster_id = 0;
  SwimNet::Node& newcomer = start_namesake(net.first);
  net.run(20s);
  EXPECT_EQ(stops(newcomer), 0);
  EXPECT_FALSE(newcomer.swim->joined());
  newcomer.swim->belong_to(7, net.now);
  net.drain(newcomer);
  net.run(2s);
  EXPECT_EQ(stops(newcomer), 1);
  EXPECT_EQ(net.count(MemberState::Suspect), 0) << "n3 itself is not disturbed";
}

TEST_F(SwimNames, WhoeverAsksWhoseANameIsGetsAnAnswer) {
  ASSERT_TRUE(settle(3));
  gossip::Packet query;
  query.kind = gossip::PacketKind::NameQuery;
  query.cluster = fnv1a64("test");
  query.sequence = 77;
  query.from = "n2";
  query.target = "n3";
  Swim& swim = *net.node(1).swim;
  swim.on_packet(net.node(2).address, query, net.now);
  std::vector<gossip::Packet> replies;
  for (const SwimEffect& effect : swim.take_effects()) {
    const auto* sent = get_if<SendPacket>(&effect);
    if (sent != nullptr && sent->packet.kind == gossip::PacketKind::NameReply) {
      replies.push_back(sent->packet);
    }
  }
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].sequence, 77U);
  ASSERT_FALSE(replies[0].claims.empty());
  EXPECT_EQ(replies[0].claims[0].card->gossip, net.node(3).address);
}

TEST_F(SwimTest, TwoVersionsLiveInOneCluster) {
  for (int i = 1; i <= 6; ++i) {
    net.options.protocol = i % 2 == 0 ? gossip::ProtocolRange{1, 1} : gossip::ProtocolRange{1, 2};
    net.start(SwimNet::name_of(i), i == 1 ? net.none : net.first);
  }
  ASSERT_TRUE(net.run_until([&] { return net.all_agree(); }, 5s));
  net.run(60s);
  EXPECT_EQ(net.count(MemberState::Suspect), 0);
  for (auto& [port, n] : net.nodes) {
    EXPECT_EQ(n.swim->counters().wrong_version, 0U) << port;
    // A member of version 1 passes cards on without what it does not know: no reason to refute.
    EXPECT_EQ(n.swim->members().self().incarnation, 0U) << port;
  }
  net.node(4).dead = true;
  EXPECT_TRUE(net.run_until([&] { return net.everywhere("n4", MemberState::Failed); }, 3s));
}

TEST_F(SwimTest, WhoSpeaksNoVersionOfOursIsDroppedAndCounted) {
  ASSERT_TRUE(settle(2));
  net.options.protocol = {7, 9};
  net.start("n3", net.first, 3);
  net.run(5s);
  EXPECT_FALSE(net.node(1).swim->members().contains("n3"));
  EXPECT_GT(net.node(1).swim->counters().wrong_version, 0U);
  EXPECT_FALSE(net.node(3).swim->joined());
}

TEST(Protocol, TheCommonVersionIsTheHighestThatBothSpeak) {
  using gossip::common_version;
  EXPECT_EQ(common_version({1, 1}, {1, 2}), 1U);
  EXPECT_EQ(common_version({1, 2}, {1, 2}), 2U);
  EXPECT_EQ(common_version({2, 4}, {1, 3}), 3U);
  EXPECT_EQ(common_version({1, 1}, {2, 3}), 0U);
  EXPECT_EQ(common_version({4, 5}, {1, 3}), 0U);
}

}  // namespace
}  // namespace muster::health
