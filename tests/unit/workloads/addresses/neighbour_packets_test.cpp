#include "workloads/addresses/neighbour_packets.h"

#include <gtest/gtest.h>

namespace muster::workloads {
namespace {

// What Linux and arping said of 10.80.0.50 and fd80::50.
constexpr std::string_view kSolicited =
    "6000000000183aff00000000000000000000000000000000ff0200000000000000000001ff000050"
    "87007c8700000000fd800000000000000000000000000050";
constexpr std::string_view kAdvertised =
    "6000000000203afffd800000000000000000000000000050ff020000000000000000000000000001"
    "880058fd20000000fd8000000000000000000000000000500201020000000001";
constexpr std::string_view kProbed = "000108000604000102000000000200000000ffffffffffff0a500032";
constexpr std::string_view kReplied = "00010800060400020200000000010a50003202000000000200000000";
constexpr Mac kSpeaker{2, 0, 0, 0, 0, 1};

std::vector<std::uint8_t> packet_of(std::string_view hex) {
  std::vector<std::uint8_t> out;
  for (; !hex.empty(); hex.remove_prefix(2)) {
    out.push_back(static_cast<std::uint8_t>(std::stoi(std::string(hex.substr(0, 2)), nullptr, 16)));
  }
  return out;
}

Interest heard_of(const char* ip, const std::vector<std::uint8_t>& packet) {
  return interest_in(parse_ip(ip).value(), packet);
}

TEST(NeighbourPackets, OfIpv6AreThoseOfLinux) {
  const IpAddress ip = parse_ip("fd80::50").value();
  const NeighbourPacket probe = probe_for(ip, kSpeaker);
  EXPECT_EQ(probe.bytes, packet_of(kSolicited));
  EXPECT_EQ(mac_text(probe.to), "33:33:ff:00:00:50");
  const auto said = announcements_of(ip, kSpeaker, false);
  ASSERT_EQ(said.size(), 1U);
  EXPECT_EQ(said[0].bytes, packet_of(kAdvertised));
  EXPECT_EQ(mac_text(said[0].to), "33:33:00:00:00:01");
  const auto of_router = announcements_of(ip, kSpeaker, true).at(0).bytes;
  EXPECT_EQ(of_router.at(44), 0xa0);
  EXPECT_EQ(interest_in(ip, of_router), Interest::Has);
}

TEST(NeighbourPackets, OfIpv4ProbeFromNoAddressAndAnnounceInBothWays) {
  const IpAddress ip = parse_ip("10.80.0.50").value();
  const NeighbourPacket probe = probe_for(ip, kSpeaker);
  EXPECT_EQ(probe.bytes, packet_of("0001080006040001020000000001000000000000000000000a500032"));
  EXPECT_EQ(mac_text(probe.to), "ff:ff:ff:ff:ff:ff");
  const auto said = announcements_of(ip, kSpeaker, false);
  ASSERT_EQ(said.size(), 2U);
  EXPECT_EQ(said[0].bytes, packet_of("00010800060400010200000000010a5000320000000000000a500032"));
  EXPECT_EQ(said[1].bytes, packet_of("00010800060400020200000000010a5000320200000000010a500032"));
}

TEST(NeighbourPackets, TellWhoHasAnAddressFromWhoWantsIt) {
  EXPECT_EQ(heard_of("10.80.0.50", packet_of(kReplied)), Interest::Has);
  EXPECT_EQ(heard_of("10.80.0.50", packet_of(kProbed)), Interest::Wants);
  EXPECT_EQ(heard_of("fd80::50", packet_of(kAdvertised)), Interest::Has);
  EXPECT_EQ(heard_of("fd80::50", packet_of(kSolicited)), Interest::Wants);
  for (const std::string_view hex : {kReplied, kProbed, kAdvertised, kSolicited}) {
    EXPECT_EQ(heard_of("10.80.0.51", packet_of(hex)), Interest::None) << hex;
    EXPECT_EQ(heard_of("fd81::50", packet_of(hex)), Interest::None) << hex;
  }
}

TEST(NeighbourPackets, OfAClientThatAsksSayNothing) {
  auto asked = packet_of(kProbed);
  asked.at(14) = 10;
  EXPECT_EQ(heard_of("10.80.0.50", asked), Interest::None);
  asked = packet_of(kSolicited);  // from fd80::, which keeps the checksum by way of a reserved word
  asked.at(8) = 0xfd, asked.at(9) = 0x80, asked.at(46) = 0x02, asked.at(47) = 0x7f;
  EXPECT_EQ(heard_of("fd80::50", asked), Interest::None);
}

TEST(NeighbourPackets, MayBePaddedButNotCut) {
  for (const auto& [ip, hex] : {std::pair{"10.80.0.50", kReplied}, {"fd80::50", kAdvertised}}) {
    auto packet = packet_of(hex);
    packet.resize(packet.size() + 18, 0xee);
    EXPECT_EQ(heard_of(ip, packet), Interest::Has);
    for (packet = packet_of(hex); !packet.empty();) {
      packet.pop_back();
      EXPECT_EQ(heard_of(ip, packet), Interest::None) << packet.size();
    }
  }
}

TEST(NeighbourPackets, ThatAreDamagedOrWereRoutedSayNothing) {
  for (std::size_t at = 0; at < 8; ++at) {
    auto packet = packet_of(kReplied);
    packet.at(at) ^= 0x10;
    EXPECT_EQ(heard_of("10.80.0.50", packet), Interest::None) << at;
  }
  for (std::size_t at = 0; at < kAdvertised.size() / 2; ++at) {
    auto packet = packet_of(kAdvertised);
    packet.at(at) ^= 0x10;
    const bool label = at >= 1 && at <= 3;  // of the flow, and its class
    EXPECT_EQ(heard_of("fd80::50", packet), label ? Interest::Has : Interest::None) << at;
  }
}

}  // namespace
}  // namespace muster::workloads
