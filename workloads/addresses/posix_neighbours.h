// Does another host on the link have an address, and how do all learn that it is here now?
//
// Driver (packet sockets), for one thread. Nothing blocks but closing a socket, for which the
// kernel takes some ten milliseconds. PermissionDenied: CAP_NET_RAW is missing.
#pragma once

#include <optional>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "workloads/addresses/neighbour_packets.h"
#include "workloads/addresses/posix_addresses.h"

namespace muster::workloads {

// From now on it keeps what others say of this address, for rival_heard().
[[nodiscard]] Result<Descriptor> listen_to_neighbours(const Interface& interface,
                                                      const IpAddress& ip);

struct Rival {
  Mac mac{};
  Interest interest = Interest::Has;
};
// Since the last call. Of two hosts that want it at once, the one with the lower MAC has no rival.
[[nodiscard]] std::optional<Rival> rival_heard(const Descriptor& listener,
                                               const Interface& interface, const IpAddress& ip);

class NeighbourVoice {
 public:
  [[nodiscard]] Status probe(const Interface& interface, const IpAddress& ip);
  [[nodiscard]] Status announce(const Interface& interface, const IpAddress& ip);

 private:
  [[nodiscard]] Status say(const Interface& interface, bool six, const NeighbourPacket& packet);

  Descriptor socket_;  // opened when it is first needed; it receives nothing
};

}  // namespace muster::workloads
