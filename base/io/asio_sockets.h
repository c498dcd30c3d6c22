// How does one listen and connect where there are two kinds of addresses?
//
// A driver (Asio), without state of its own, on the thread of the socket's io_context.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <asio/ip/v6_only.hpp>

#include "base/hosts.h"
#include "base/ids.h"

namespace muster {

// Its host is plain: who comes by IPv4 to a socket of both kinds has an address of IPv4.
template <class Endpoint>
[[nodiscard]] Address plain_address(const Endpoint& endpoint) {
  return {plain_host(endpoint.address().to_string()), endpoint.port()};
}

// One that is then bound to :: takes both kinds, whatever net.ipv6.bindv6only says.
template <class Socket, class Endpoint>
[[nodiscard]] asio::error_code open_for_both(Socket& socket, const Endpoint& at) {
  asio::error_code error;
  socket.open(at.protocol(), error);
  if (!error && at.address().is_v6()) socket.set_option(asio::ip::v6_only(false), error);
  return error;
}

[[nodiscard]] asio::error_code listen_at(asio::ip::tcp::acceptor& acceptor,
                                         const asio::ip::tcp::endpoint& at);

// Of a name's addresses the first of each kind, in the resolver's order.
using EachKind = std::vector<asio::ip::address>;
[[nodiscard]] EachKind each_kind_of(const asio::ip::tcp::resolver::results_type& found);

// Connects `socket` to whichever takes the connection first. The second is tried when the first has
// failed, or beside it when that is silent for 100 ms (RFC 8305). `done` comes from the loop, once,
// unless `wanted` says no; it says connection_refused only when all refused. Closing the socket
// ends the attempts. Pre: `to` is not empty; `wanted` keeps the socket alive, and says no once the
// caller has closed it.
void connect_either(asio::ip::tcp::socket& socket, const EachKind& to, std::uint16_t port,
                    std::function<bool()> wanted,
                    std::function<void(const asio::error_code&)> done);

}  // namespace muster
