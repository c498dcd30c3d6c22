#include "workloads/addresses/neighbour_packets.h"

#include <algorithm>
#include <string_view>

#include "base/text.h"

namespace muster::workloads {
namespace {

using Octets = std::span<const std::uint8_t>;

constexpr Mac kEveryHost{0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
// The fixed start of an ARP packet, up to the low byte of the operation code.
constexpr std::array<std::uint8_t, 7> kArpHead{0, 1, 8, 0, 6, 4, 0};
constexpr std::uint8_t kArpRequest = 1;
constexpr std::uint8_t kArpReply = 2;
constexpr std::size_t kArpBytes = 28;

constexpr std::size_t kIpv6HeadBytes = 40;
constexpr std::size_t kDiscoveryBytes = 24;  // without options
constexpr std::uint8_t kIcmpv6 = 58;
constexpr std::uint8_t kNotRouted = 255;  // hop limit of a packet that no router forwarded
constexpr std::uint8_t kSolicitation = 135;
constexpr std::uint8_t kAdvertisement = 136;

Octets octets_of(const IpAddress& ip) { return {ip.bytes.data(), ip.size()}; }

bool has_at(Octets packet, std::size_t at, Octets wanted) {
  return std::ranges::equal(packet.subspan(at, wanted.size()), wanted);
}

std::vector<std::uint8_t> octets_joined(std::initializer_list<Octets> parts) {
  std::vector<std::uint8_t> out;
  for (const Octets part : parts) {
    for (const std::uint8_t octet : part) out.push_back(octet);
  }
  return out;
}

NeighbourPacket arp_packet(std::uint8_t operation, const Mac& own, const IpAddress& sender,
                           const IpAddress& target) {
  const Mac asked = operation == kArpReply ? own : Mac{};
  return {kEveryHost, octets_joined({kArpHead, Octets(&operation, 1), own, octets_of(sender), asked,
                                     octets_of(target)})};
}

// The checksum (RFC 4443, 2.3) of a whole IPv6 packet. 0 means that the packet's checksum is valid.
std::uint16_t icmpv6_checksum(Octets packet) {
  std::size_t sum = kIcmpv6 + packet.size() - kIpv6HeadBytes;
  for (std::size_t i = 8; i < packet.size(); ++i) {
    sum += std::size_t{packet[i]} << (i % 2 == 0 ? 8 : 0);
  }
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  return static_cast<std::uint16_t>(~sum);
}

NeighbourPacket discovery_packet(const IpAddress& from, const IpAddress& group, Octets message) {
  const std::array<std::uint8_t, 8> head{
      0x60, 0, 0, 0, 0, static_cast<std::uint8_t>(message.size()), kIcmpv6, kNotRouted};
  NeighbourPacket out{{0x33, 0x33}, octets_joined({head, from.bytes, group.bytes, message})};
  std::copy(group.bytes.end() - 4, group.bytes.end(), out.to.begin() + 2);
  const std::uint16_t checksum = icmpv6_checksum(out.bytes);
  out.bytes.at(kIpv6HeadBytes + 2) = static_cast<std::uint8_t>(checksum >> 8);
  out.bytes.at(kIpv6HeadBytes + 3) = static_cast<std::uint8_t>(checksum);
  return out;
}

AddressClaim claim_by_arp(const IpAddress& ip, Octets packet) {
  if (packet.size() < kArpBytes || !has_at(packet, 0, kArpHead)) return AddressClaim::None;
  const std::uint8_t operation = packet[7];
  if (operation != kArpRequest && operation != kArpReply) return AddressClaim::None;
  if (has_at(packet, 14, octets_of(ip))) return AddressClaim::Has;
  const bool probe = operation == kArpRequest && has_at(packet, 14, octets_of(IpAddress{}));
  return probe && has_at(packet, 24, octets_of(ip)) ? AddressClaim::Wants : AddressClaim::None;
}

AddressClaim claim_by_discovery(const IpAddress& ip, Octets packet) {
  if (packet.size() < kIpv6HeadBytes) return AddressClaim::None;
  const std::size_t length = std::size_t{packet[4]} << 8 | packet[5];
  if (length < kDiscoveryBytes || length > packet.size() - kIpv6HeadBytes)
    return AddressClaim::None;
  const Octets message = packet.subspan(kIpv6HeadBytes, length);
  const bool is_valid = packet[0] >> 4 == 6 && packet[6] == kIcmpv6 && packet[7] == kNotRouted &&
                        message[1] == 0 &&
                        icmpv6_checksum(packet.first(kIpv6HeadBytes + length)) == 0;
  if (!is_valid || !has_at(message, 8, ip.bytes)) return AddressClaim::None;
  if (message[0] == kAdvertisement) return AddressClaim::Has;
  const bool probe = message[0] == kSolicitation && has_at(packet, 8, IpAddress{}.bytes);
  return probe ? AddressClaim::Wants : AddressClaim::None;
}

}  // namespace

std::string mac_text(const Mac& mac) {
  std::string out;
  for (const std::uint8_t octet : mac) {
    if (!out.empty()) out += ':';
    out += to_hex({&octet, 1});
  }
  return out;
}

NeighbourPacket probe_for(const IpAddress& ip, const Mac& own) {
  if (!ip.six) return arp_packet(kArpRequest, own, IpAddress{}, ip);
  IpAddress solicited{true, {0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff}};
  std::copy(ip.bytes.end() - 3, ip.bytes.end(), solicited.bytes.end() - 3);
  const std::array<std::uint8_t, 8> head{kSolicitation};
  return discovery_packet(IpAddress{true}, solicited, octets_joined({head, ip.bytes}));
}

std::vector<NeighbourPacket> announcements_of(const IpAddress& ip, const Mac& own, bool router) {
  // Some devices learn only from requests, others only from replies.
  if (!ip.six) return {arp_packet(kArpRequest, own, ip, ip), arp_packet(kArpReply, own, ip, ip)};
  const IpAddress all_nodes{true, {0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
  const std::uint8_t flags = router ? 0xa0 : 0x20;  // Router, Override
  const std::array<std::uint8_t, 8> head{kAdvertisement, 0, 0, 0, flags};
  const std::array<std::uint8_t, 2> option{2, 1};  // the target's MAC, in one unit of 8 bytes
  return {discovery_packet(ip, all_nodes, octets_joined({head, ip.bytes, option, own}))};
}

AddressClaim address_claim_in(const IpAddress& ip, std::span<const std::uint8_t> packet) {
  return ip.six ? claim_by_discovery(ip, packet) : claim_by_arp(ip, packet);
}

}  // namespace muster::workloads
