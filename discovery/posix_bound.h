// Opens a socket that listens on an address.
//
// A driver (POSIX), without state; any thread.
#pragma once

#include <cstdint>

#include "base/io/posix_file.h"
#include "base/ip_address.h"

namespace muster::discovery {

// `type` is SOCK_STREAM or SOCK_DGRAM. The socket is non-blocking, and on :: it accepts both IPv4
// and IPv6. On a wildcard address, datagrams arrive with their IP_PKTINFO. `may_be_absent` allows
// an address that this machine does not have now. On failure the descriptor is invalid, and errno
// has the cause.
[[nodiscard]] Descriptor bound_socket(const IpAddress& ip, std::uint16_t port, int type,
                                      bool may_be_absent = false);

}  // namespace muster::discovery
