// Tests the last ping to a suspect, which fetches a refutation that gossip has not delivered.
#include <gtest/gtest.h>

#include "tests/unit/health/membership/swim_net.h"

namespace muster::health {
namespace {

struct LastCall : SwimTest {
  void SetUp() override {
    ASSERT_TRUE(settle(60));
    net.run(20s);  // lets the failure detector's backoff after the joins decay
  }
  void deliver_suspicion(int receiver, int suspect) {
    gossip::Packet packet;
    packet.cluster = fnv1a64("test");
    packet.from = "n2";
    for (const char* accuser : {"n2", "n3"}) {
      gossip::Claim& claim = packet.claims.emplace_back();
      claim.state = MemberState::Suspect;
      claim.name = SwimNet::name_of(suspect);
      claim.accuser = accuser;
    }
    net.node(receiver).swim->on_packet(net.node(2).address, packet, net.now);
  }
  // Returns the pings that n1 sends in that time. None of them is delivered.
  std::vector<gossip::Packet> pings_during(Duration time) {
    Swim& swim = *net.node(1).swim;
    std::vector<gossip::Packet> pings;
    for (const Instant end = net.now + time; net.now < end;) {
      swim.tick(net.now = std::clamp(swim.deadline(), net.now, end));
      for (const SwimEffect& effect : swim.take_effects()) {
        const auto* sent = get_if<SendPacket>(&effect);
        if (sent != nullptr && sent->packet.kind == gossip::PacketKind::Ping)
          pings.push_back(sent->packet);
      }
    }
    return pings;
  }
  const Duration shortest = suspicion_min(3, 60, 200ms);
};

TEST_F(LastCall, TheSuspectIsPingedBeforeTheVerdictAndRefutesDespiteAFullGossipQueue) {
  deliver_suspicion(1, 4);
  deliver_suspicion(4, 4);
  for (int other = 5; other <= 60; ++other) deliver_suspicion(4, other);
  pings_during(shortest - 210ms);
  Swim& suspect = *net.node(4).swim;
  for (const gossip::Packet& ping : pings_during(100ms)) {
    suspect.on_stream_ping(1, ping, net.now);
    for (const SwimEffect& effect : suspect.take_effects()) {
      const auto* ack = get_if<AnswerStreamPing>(&effect);
      if (ack == nullptr) continue;
      EXPECT_EQ(ack->packet.claims.at(0).name, "n4") << "first, so that it fits";
      net.node(1).swim->on_packet(net.node(4).address, ack->packet, net.now);
    }
  }
  pings_during(200ms);
  EXPECT_EQ(net.node(1).swim->members().at("n4").state, MemberState::Alive);
}

TEST_F(LastCall, OnlyAFewOfManySuspectsArePingedAndNoVerdictIsDelayed) {
  for (int suspect = 4; suspect < 34; ++suspect) deliver_suspicion(1, suspect);
  pings_during(shortest - 210ms);
  EXPECT_LE(pings_during(210ms).size(), 6U);
  EXPECT_EQ(net.node(1).swim->members().live(), 30U);
}

}  // namespace
}  // namespace muster::health
