// What does a host say to its neighbours about an address, and what do their packets say of it?
//
// Pure. ARP for IPv4 (RFC 5227), neighbour discovery for IPv6 (RFC 4861, RFC 4862). A packet is
// what follows the header of Ethernet. Those that are read may be anything.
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

// "Who has it?", from no address: nobody learns anything of it.
[[nodiscard]] NeighbourPacket probe_for(const IpAddress& ip, const Mac& own);
// "It is here now." `router`: IPv6 hosts drop a gateway that does not say that it is one.
[[nodiscard]] std::vector<NeighbourPacket> announcements_of(const IpAddress& ip, const Mac& own,
                                                            bool router);

enum class Interest {
  None,   // also of a packet that is malformed
  Has,    // its sender uses the address
  Wants,  // its sender probes for it
};
[[nodiscard]] Interest interest_in(const IpAddress& ip, std::span<const std::uint8_t> packet);

}  // namespace muster::workloads
