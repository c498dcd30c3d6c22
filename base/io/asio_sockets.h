// Helpers for listening and connecting over both IPv4 and IPv6.
//
// A driver (Asio) without state of its own. It runs on the thread of the socket's io_context.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <asio/ip/v6_only.hpp>

#include "base/hosts.h"
#include "base/ids.h"

namespace muster {

// The host is normalized, so an IPv4 client of a dual-stack socket gets an IPv4 address.
template <class Endpoint>
[[nodiscard]] Address normalized_address(const Endpoint& endpoint) {
  return {normalized_host(endpoint.address().to_string()), endpoint.port()};
}

// Opens a socket that accepts both IPv4 and IPv6 once it is bound to ::, regardless of
// net.ipv6.bindv6only.
template <class Socket, class Endpoint>
[[nodiscard]] asio::error_code open_dual_stack(Socket& socket, const Endpoint& at) {
  asio::error_code error;
  socket.open(at.protocol(), error);
  if (!error && at.address().is_v6()) socket.set_option(asio::ip::v6_only(false), error);
  return error;
}

[[nodiscard]] asio::error_code listen_at(asio::ip::tcp::acceptor& acceptor,
                                         const asio::ip::tcp::endpoint& at);

// The first IPv4 address and the first IPv6 address of a name, in the resolver's order.
using AddressPerFamily = std::vector<asio::ip::address>;

// Connects `socket` to the address that accepts the connection first. The second address is tried
// when the first has failed, or in parallel when the first is silent for 100 ms (RFC 8305).
//
// The event loop calls `done` once, unless `wanted` returns false. The error is connection_refused
// only if all addresses refused. Closing the socket ends the attempts.
//
// Pre: `to` is not empty. `wanted` keeps the socket alive, and returns false once the caller has
// closed the socket.
void connect_either(asio::ip::tcp::socket& socket, const AddressPerFamily& to, std::uint16_t port,
                    std::function<bool()> wanted,
                    std::function<void(const asio::error_code&)> done);

}  // namespace muster
