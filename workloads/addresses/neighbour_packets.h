// Builds and parses the packets with which hosts on a link probe for and announce an IP address.
//
// Pure. ARP for IPv4 (RFC 5227), neighbour discovery for IPv6 (RFC 4861, RFC 4862). A packet is the
// payload after the Ethernet header. Received packets are untrusted.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/ip_address.h"

namespace muster::workloads {

using Mac = std::array<std::uint8_t, 6>;
[[nodiscard]] std::string mac_text(const Mac& mac);  // "02:00:5e:00:00:0a"

struct NeighbourPacket {
  Mac to{};
  std::vector<std::uint8_t> bytes;
};

// Asks which host has `ip`. The probe has no source address, so no neighbour cache is updated.
[[nodiscard]] NeighbourPacket probe_for(const IpAddress& ip, const Mac& own);
// Announces that this host has `ip`. `router` sets the Router flag, without which IPv6 hosts stop
// using a gateway.
[[nodiscard]] std::vector<NeighbourPacket> announcements_of(const IpAddress& ip, const Mac& own,
                                                            bool router);

enum class AddressClaim {
  None,   // also for a malformed packet
  Has,    // the sender uses the address
  Wants,  // the sender probes for the address
};
[[nodiscard]] AddressClaim address_claim_in(const IpAddress& ip,
                                            std::span<const std::uint8_t> packet);

}  // namespace muster::workloads
