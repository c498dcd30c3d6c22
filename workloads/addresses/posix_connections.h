// Ends TCP connections, and finds out whether a host has an address.
//
// A driver (sock_diag(7), SOCK_DESTROY), without state; any thread. Of this network namespace.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "base/ip_address.h"
#include "base/time.h"

namespace muster::workloads {

struct TcpConnection {
  IpAddress local_ip;
  std::uint16_t local_port = 0;
  IpAddress remote_ip;
  std::uint16_t remote_port = 0;
  bool is_connecting = false;  // its SYN has had no answer yet
  Duration silent_for{};       // since its peer last sent anything
};

// The programs get ECONNABORTED, and the peers a reset. Returns how many were ended. Fails without
// CAP_NET_ADMIN, in a kernel without CONFIG_INET_DIAG_DESTROY, and with Timeout after `timeout`.
[[nodiscard]] Result<std::size_t> end_tcp_connections(
    const std::function<bool(const TcpConnection&)>& should_end, Duration timeout);

// Begins a connection, and does not wait for it.
[[nodiscard]] Result<Descriptor> begin_connecting(const IpAddress& ip, std::uint16_t port);
// A host has accepted or refused it. It is closed once it has any outcome.
[[nodiscard]] bool take_answer(Descriptor& connection);

}  // namespace muster::workloads
