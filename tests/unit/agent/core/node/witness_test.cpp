#include "agent/core/node/witness.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

using namespace std::chrono_literals;
using Names = std::vector<NodeName>;

struct WitnessTest : testing::Test {
  static Address address_of(const NodeName& name) { return {name + ".example", 7946}; }
  static gossip::Claim alive(const NodeName& name) {
    gossip::Card card{name, address_of(name), {}};
    card.meta.protocol = {gossip::kProtocolMin, gossip::kProtocolMax};
    return {gossip::MemberState::Alive, name, 0, {}, std::make_shared<const gossip::Card>(card)};
  }
  WitnessTest() { swim.resume({alive("n2"), alive("n3")}, now); }
  void ask(const Names& names, bool over_tcp = true) {
    rpc::WitnessRequest request{7};
    for (const NodeName& name : names)
      request.targets.push_back({name, address_of(name), over_tcp});
    witness.on_request(request, now);
    for (const health::SwimEffect& effect : swim.take_effects()) {
      if (const auto* ping = get_if<health::StartStreamPing>(&effect))
        connections.push_back(ping->sequence);
      datagrams += holds_alternative<health::SendPacket>(effect) ? 1 : 0;
    }
  }
  std::vector<rpc::WitnessReport> after(Duration time) {
    witness.tick(now + time);
    return witness.take_reports();
  }

  Instant now{100s};
  Rng rng{1};
  health::Swim swim{{}, "cluster", alive("n1"), now, rng};
  Witness witness{swim};
  std::vector<std::uint32_t> connections;
  int datagrams = 0;
};

TEST_F(WitnessTest, ASilentNodeIsMissedAfterAProbeIntervalAndIsNotSuspected) {
  ask({"n2", "n3"});
  EXPECT_EQ(connections.size(), 2U);
  EXPECT_EQ(datagrams, 2);
  witness.on_heard("n3");
  EXPECT_TRUE(after(199ms).empty());
  EXPECT_EQ(witness.deadline(), now + 200ms);
  EXPECT_EQ(after(200ms), (std::vector<rpc::WitnessReport>{{7, {"n3"}, {"n2"}}}));
  EXPECT_EQ(swim.members().at("n2").state, gossip::MemberState::Alive);
}

TEST_F(WitnessTest, AStalledAgentWhoseHostAcceptsTheConnectionIsReached) {
  ask({"n2"});
  witness.on_connected(connections.at(0));
  EXPECT_EQ(after(0ms), (std::vector<rpc::WitnessReport>{{7, {"n2"}, {}}}));
}

TEST_F(WitnessTest, AWitnessThatIsLateItselfAccusesNobody) {
  ask({"n2"}, false);
  EXPECT_TRUE(connections.empty());
  EXPECT_EQ(after(300ms), (std::vector<rpc::WitnessReport>{{7}}));
}

TEST_F(WitnessTest, AnOverloadedWitnessWaitsLonger) {
  swim.on_strain(100ms, 0);
  ask({"n2"});
  EXPECT_EQ(witness.deadline(), now + 600ms);
}

TEST_F(WitnessTest, ItPingsOnlyAddressesThatMembershipKnows) {
  witness.on_request({7, {{"n2", {"192.0.2.1", 7946}, true}, {"n9", address_of("n9"), true}}}, now);
  EXPECT_TRUE(swim.take_effects().empty());
  EXPECT_EQ(after(0ms), (std::vector<rpc::WitnessReport>{{7}}));
}

}  // namespace
}  // namespace muster::agent
