// Tests that two clusters with the same name stay separate when their members meet.
#include <gtest/gtest.h>

#include "health/membership/swim.h"
#include "tests/unit/health/membership/swim_net.h"

namespace muster::health {
namespace {

constexpr std::uint64_t kProduction = 0x70;
constexpr std::uint64_t kStaging = 0x57;

// Production: n1 to n3 at the ports 1 to 3. Staging: n1 to n5 at the ports 11 to 15.
struct SwimClusters : SwimTest {
  void start_both() {
    net.cluster_id = kProduction;
    for (std::uint16_t i = 1; i <= 3; ++i) net.start(SwimNet::name_of(i), net.first, i);
    net.cluster_id = kStaging;
    for (std::uint16_t i = 1; i <= 5; ++i) {
      net.start(SwimNet::name_of(i), staging, static_cast<std::uint16_t>(10 + i));
    }
    net.run(5s);
    net.clear_logs();
  }
  // Whether each node in this port range sees exactly the nodes in the range as live members.
  bool is_one_cluster(std::uint16_t from, std::uint16_t to) {
    for (std::uint16_t port = from; port <= to; ++port) {
      std::set<std::uint16_t> seen;
      for (const Member& member : net.node(port).swim->members()) {
        if (is_live(member)) seen.insert(member.gossip().port);
      }
      if (seen.size() != static_cast<std::size_t>(to - from + 1) || *seen.begin() != from ||
          *seen.rbegin() != to) {
        return false;
      }
    }
    return true;
  }
  // Whether neither cluster lists a member of the other, except for the new node at port 16.
  bool are_separate() {
    for (const std::uint16_t port : {std::uint16_t{1}, std::uint16_t{11}}) {
      for (const Member& member : net.node(port).swim->members()) {
        const std::uint16_t at = member.gossip().port;
        if (at != 16 && (at > 10) != (port > 10)) return false;
      }
    }
    return true;
  }
  int stopped() {
    int total = 0;
    for (auto& [port, node] : net.nodes) total += SwimNet::count_of<NameTaken>(node);
    return total;
  }
  const std::vector<Address> staging{{"10.0.0.1", 11}};
  const std::vector<Address> both{{"10.0.0.1", 1}, {"10.0.0.1", 11}};
};

TEST_F(SwimClusters, ANodeWithAClusterIdIsRefusedByAnotherClusterFromTheFirstPacket) {
  start_both();
  net.start("n6", both, 16);  // a staging node whose seeds still include production
  for (int step = 0; step < 600; ++step) {
    net.run(100ms);
    ASSERT_TRUE(is_one_cluster(1, 3)) << step;
  }
  EXPECT_TRUE(is_one_cluster(11, 16));
  EXPECT_EQ(stopped(), 0);
  EXPECT_EQ(net.count(MemberState::Suspect), 0);
  EXPECT_GT(net.node(1).swim->counters().foreign_cluster, 0U);
  const std::vector<Outsider> met = net.node(1).swim->outsiders();
  ASSERT_EQ(met.size(), 1U);
  EXPECT_EQ(met[0].name, "n6");
  EXPECT_EQ(met[0].cluster_id, kStaging);
  EXPECT_EQ(SwimNet::count_of<OutsiderMet>(net.node(1)), 1)
      << "reported once, not for each attempt";
  EXPECT_EQ(SwimNet::count_of<OutsiderMet>(net.node(16)), 1);
}

TEST_F(SwimClusters, ANewNodeWithSeedsInBothDoesNotMergeThemAndFollowsItsMasters) {
  start_both();
  net.cluster_id = 0;
  SwimNet::Node& fresh = net.start("n6", both, 16);
  for (int step = 0; step < 400; ++step) {
    net.run(5ms);
    ASSERT_TRUE(are_separate()) << step;
  }
  EXPECT_EQ(stopped(), 0);
  fresh.swim->belong_to(kStaging, net.now);  // as its coordinator would report
  net.drain(fresh);
  EXPECT_TRUE(net.run_until([&] { return is_one_cluster(1, 3) && is_one_cluster(11, 16); }, 3s));
  net.run(60s);
  EXPECT_TRUE(is_one_cluster(1, 3) && is_one_cluster(11, 16));
  EXPECT_EQ(stopped(), 0);
  EXPECT_EQ(net.count(MemberState::Failed), 0) << "no member is declared failed";
}

TEST_F(SwimClusters, TwoConnectedClustersThatFormAtOnceAreSeparatedByTheirIds) {
  for (std::uint16_t i = 1; i <= 3; ++i) net.start(SwimNet::name_of(i), net.first, i);
  for (std::uint16_t i = 1; i <= 5; ++i) {
    net.start(SwimNet::name_of(i), i == 2 ? both : staging, static_cast<std::uint16_t>(10 + i));
  }
  net.run(5s);
  for (auto& [port, node] : net.nodes) {
    node.swim->belong_to(port < 10 ? kProduction : kStaging, net.now);
    net.drain(node);
    net.run(20ms);
  }
  EXPECT_TRUE(net.run_until([&] { return is_one_cluster(1, 3) && is_one_cluster(11, 15); }, 20s));
  net.run(60s);
  EXPECT_TRUE(is_one_cluster(1, 3) && is_one_cluster(11, 15));
  EXPECT_EQ(stopped(), 0);
}

TEST_F(SwimClusters, ADeadMemberWhoseAddressAnotherClusterHasNowIsFailed) {
  start_both();
  net.node(3).dead = true;
  net.run(100ms);
  net.start("n3", net.none, 3);  // a staging node that has received the same address
  EXPECT_TRUE(net.run_until(
      [&] { return net.node(1).swim->members().at("n3").state == MemberState::Failed; }, 4s));
  EXPECT_EQ(stopped(), 0);
}

TEST_F(SwimClusters, ANodeWhoseOnlySeedIsInAnotherClusterStartsAlone) {
  start_both();
  net.cluster_id = 0x99;
  SwimNet::Node& alone = net.start("n9", net.first, 30);
  net.run(1s);
  EXPECT_TRUE(alone.swim->joined());
  EXPECT_EQ(alone.swim->members().size(), 1U);
}

TEST_F(SwimClusters, LearningTheIdOneByOneCausesNoSuspicion) {
  ASSERT_TRUE(settle(6));
  for (int i = 1; i <= 6; i += 2) {  // the other nodes act like a release that never sends the ID
    net.node(i).swim->belong_to(kProduction, net.now);
    net.drain(net.node(i));
    net.run(300ms);
  }
  net.run(60s);
  EXPECT_TRUE(net.all_agree());
  EXPECT_EQ(net.count(MemberState::Suspect), 0);
  for (auto& [port, node] : net.nodes) {
    EXPECT_EQ(node.swim->members().self().incarnation, 0U) << port;
  }
  EXPECT_EQ(net.node(2).swim->members().at("n1").meta().cluster_id, kProduction);
  net.node(4).dead = true;
  EXPECT_TRUE(net.run_until([&] { return net.everywhere("n4", MemberState::Failed); }, 3s));
}

TEST_F(SwimClusters, ClaimsAboutMembersOfAnotherClusterAreRefusedFromAnySender) {
  start_both();
  Swim& swim = *net.node(1).swim;
  gossip::Packet packet;  // from a new node that is in contact with both clusters
  packet.cluster = fnv1a64("test");
  packet.from = "n2";
  gossip::Claim claim;
  claim.name = "n7";
  gossip::Card card{claim.name, {"10.0.0.1", 17}, {}};
  card.meta.cluster_id = kStaging;
  claim.card = std::make_shared<const gossip::Card>(card);
  packet.claims = {claim};
  swim.on_packet(net.node(2).address, packet, net.now);
  EXPECT_FALSE(swim.members().contains("n7"));
  EXPECT_EQ(swim.counters().refused_claims, 1U);
}

TEST(ClusterNumber, ShowsTheBeginningOfTheIdAndIsNeverZeroForAnId) {
  EXPECT_EQ(gossip::cluster_number("0123456789abcdeffedcba9876543210"), 0x0123456789abcdefU);
  EXPECT_EQ(gossip::cluster_number(""), 0U);
  EXPECT_NE(gossip::cluster_number("5f1d"), gossip::cluster_number("5f1e"));
  EXPECT_NE(gossip::cluster_number("0000000000000000aaaaaaaaaaaaaaaa"), 0U);
}

}  // namespace
}  // namespace muster::health
