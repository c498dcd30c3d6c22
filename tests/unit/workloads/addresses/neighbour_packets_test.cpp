#include "workloads/addresses/neighbour_packets.h"

#include <gtest/gtest.h>

namespace muster::workloads {
namespace {

// Packets that Linux and arping sent about 10.80.0.50 and fd80::50.
constexpr std::string_view kSolicited =
    "6000000000183aff00000000000000000000000000000000ff0200000000000000000001ff000050"
    "87007c8700000000fd800000000000000000000000000050";
constexpr std::string_view kAdvertised =
    "6000000000203afffd800000000000000000000000000050ff020000000000000000000000000001"
    "880058fd20000000fd8000000000000000000000000000500201020000000001";
constexpr std::string_view kProbed = "000108000604000102000000000200000000ffffffffffff0a500032";
constexpr std::string_view kReplied = "00010800060400020200000000010a50003202000000000200000000";
constexpr Mac kSenderMac{2, 0, 0, 0, 0, 1};

std::vector<std::uint8_t> packet_of(std::string_view hex) {
  std::vector<std::uint8_t> out;
  for (; !hex.empty(); hex.remove_prefix(2)) {
    out.push_back(static_cast<std::uint8_t>(std::stoi(std::string(hex.substr(0, 2)), nullptr, 16)));
  }
  return out;
}

AddressClaim claim_on(const char* ip, const std::vector<std::uint8_t>& packet) {
  return address_claim_in(parse_ip(ip).value(), packet);
}

TEST(NeighbourPackets, Ipv6PacketsMatchThoseOfLinux) {
  const IpAddress ip = parse_ip("fd80::50").value();
  const NeighbourPacket probe = probe_for(ip, kSenderMac);
  EXPECT_EQ(probe.bytes, packet_of(kSolicited));
  EXPECT_EQ(mac_text(probe.to), "33:33:ff:00:00:50");
  const auto announcements = announcements_of(ip, kSenderMac, false);
  ASSERT_EQ(announcements.size(), 1U);
  EXPECT_EQ(announcements[0].bytes, packet_of(kAdvertised));
  EXPECT_EQ(mac_text(announcements[0].to), "33:33:00:00:00:01");
  const auto of_router = announcements_of(ip, kSenderMac, true).at(0).bytes;
  EXPECT_EQ(of_router.at(44), 0xa0);
  EXPECT_EQ(address_claim_in(ip, of_router), AddressClaim::Has);
}

TEST(NeighbourPackets, Ipv4ProbesHaveNoSourceAndAnnouncementsUseRequestAndReply) {
  const IpAddress ip = parse_ip("10.80.0.50").value();
  const NeighbourPacket probe = probe_for(ip, kSenderMac);
  EXPECT_EQ(probe.bytes, packet_of("0001080006040001020000000001000000000000000000000a500032"));
  EXPECT_EQ(mac_text(probe.to), "ff:ff:ff:ff:ff:ff");
  const auto announcements = announcements_of(ip, kSenderMac, false);
  ASSERT_EQ(announcements.size(), 2U);
  EXPECT_EQ(announcements[0].bytes,
            packet_of("00010800060400010200000000010a5000320000000000000a500032"));
  EXPECT_EQ(announcements[1].bytes,
            packet_of("00010800060400020200000000010a5000320200000000010a500032"));
}

TEST(NeighbourPackets, DistinguishUsingAnAddressFromProbingForIt) {
  EXPECT_EQ(claim_on("10.80.0.50", packet_of(kReplied)), AddressClaim::Has);
  EXPECT_EQ(claim_on("10.80.0.50", packet_of(kProbed)), AddressClaim::Wants);
  EXPECT_EQ(claim_on("fd80::50", packet_of(kAdvertised)), AddressClaim::Has);
  EXPECT_EQ(claim_on("fd80::50", packet_of(kSolicited)), AddressClaim::Wants);
  for (const std::string_view hex : {kReplied, kProbed, kAdvertised, kSolicited}) {
    EXPECT_EQ(claim_on("10.80.0.51", packet_of(hex)), AddressClaim::None) << hex;
    EXPECT_EQ(claim_on("fd81::50", packet_of(hex)), AddressClaim::None) << hex;
  }
}

TEST(NeighbourPackets, AnOrdinaryLookupIsNotAClaim) {
  auto request = packet_of(kProbed);
  request.at(14) = 10;
  EXPECT_EQ(claim_on("10.80.0.50", request), AddressClaim::None);
  // Sets the source address to fd80::, and changes a reserved field to keep the checksum valid.
  request = packet_of(kSolicited);
  request.at(8) = 0xfd, request.at(9) = 0x80, request.at(46) = 0x02, request.at(47) = 0x7f;
  EXPECT_EQ(claim_on("fd80::50", request), AddressClaim::None);
}

TEST(NeighbourPackets, MayBePaddedButNotTruncated) {
  for (const auto& [ip, hex] : {std::pair{"10.80.0.50", kReplied}, {"fd80::50", kAdvertised}}) {
    auto packet = packet_of(hex);
    packet.resize(packet.size() + 18, 0xee);
    EXPECT_EQ(claim_on(ip, packet), AddressClaim::Has);
    for (packet = packet_of(hex); !packet.empty();) {
      packet.pop_back();
      EXPECT_EQ(claim_on(ip, packet), AddressClaim::None) << packet.size();
    }
  }
}

TEST(NeighbourPackets, DamagedOrRoutedPacketsAreIgnored) {
  for (std::size_t at = 0; at < 8; ++at) {
    auto packet = packet_of(kReplied);
    packet.at(at) ^= 0x10;
    EXPECT_EQ(claim_on("10.80.0.50", packet), AddressClaim::None) << at;
  }
  for (std::size_t at = 0; at < kAdvertised.size() / 2; ++at) {
    auto packet = packet_of(kAdvertised);
    packet.at(at) ^= 0x10;
    const bool label = at >= 1 && at <= 3;  // flow label and traffic class
    EXPECT_EQ(claim_on("fd80::50", packet), label ? AddressClaim::Has : AddressClaim::None) << at;
  }
}

}  // namespace
}  // namespace muster::workloads
