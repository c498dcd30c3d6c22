// How does one get a socket that listens at an address, and which address is this machine's?
//
// A driver (POSIX), without state; any thread.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ip_address.h"
#include "base/posix_file.h"

namespace muster::discovery {

// `type`: SOCK_STREAM or SOCK_DGRAM. It never blocks, and at :: takes both kinds. Where it listens
// everywhere, datagrams come with their IP_PKTINFO. None: errno says why.
[[nodiscard]] Descriptor bound_socket(const IpAddress& ip, std::uint16_t port, int type);

// From which the kernel would send to `ip`; nothing is sent. Nothing: there is no route.
[[nodiscard]] std::optional<IpAddress> source_towards(const IpAddress& ip);

}  // namespace muster::discovery
