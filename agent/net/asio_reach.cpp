#include "agent/net/asio_reach.h"

#include <list>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>

namespace muster::agent {

std::vector<Status> try_connecting(const std::vector<Address>& addresses, const std::string& from,
                                   Duration timeout) {
  using asio::ip::tcp;
  std::vector<Status> results(addresses.size(), fail(Code::Timeout, "timed out"));
  asio::io_context io;
  std::list<tcp::socket> sockets;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    const auto note = [&result = results[i]](const asio::error_code& error) {
      const Code code =
          error == asio::error::connection_refused ? Code::NotFound : Code::Unavailable;
      result = error ? fail(code, error.message()) : Status();
    };
    asio::error_code error;
    const auto found =
        tcp::resolver(io).resolve(addresses[i].host, std::to_string(addresses[i].port), error);
    tcp::socket& socket = sockets.emplace_back(io);
    if (!error) socket.open(found.begin()->endpoint().protocol(), error);
    if (error) {
      note(error);
      continue;
    }
    // If `from` cannot be bound, the kernel chooses the source address.
    if (const auto own = asio::ip::make_address(from, error); !error) socket.bind({own, 0}, error);
    socket.async_connect(found.begin()->endpoint(), note);
  }
  io.run_for(timeout);
  return results;
}

}  // namespace muster::agent
