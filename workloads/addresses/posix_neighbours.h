// Sends and receives ARP and neighbour discovery packets, to detect another host that uses an
// address and to announce that this node has it.
//
// Driver (packet sockets), for one thread. Only closing a socket blocks, for some ten milliseconds.
// PermissionDenied means that CAP_NET_RAW is missing.
#pragma once

#include <optional>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "workloads/addresses/neighbour_packets.h"
#include "workloads/addresses/posix_addresses.h"

namespace muster::workloads {

// Opens a socket that queues other hosts' packets about `ip`, for read_rival().
[[nodiscard]] Result<Descriptor> listen_to_neighbours(const Interface& interface,
                                                      const IpAddress& ip);

struct Rival {
  Mac mac{};
  AddressClaim claim = AddressClaim::Has;
};
// Returns a host that has claimed `ip` since the last call. If two hosts probe at the same time,
// the host with the lower MAC wins and sees no rival.
[[nodiscard]] std::optional<Rival> read_rival(const Descriptor& listener,
                                              const Interface& interface, const IpAddress& ip);

class NeighbourSender {
 public:
  [[nodiscard]] Status probe(const Interface& interface, const IpAddress& ip);
  [[nodiscard]] Status announce(const Interface& interface, const IpAddress& ip);

 private:
  [[nodiscard]] Status send_packet(const Interface& interface, bool six,
                                   const NeighbourPacket& packet);

  Descriptor socket_;  // send-only; opened on first use
};

}  // namespace muster::workloads
