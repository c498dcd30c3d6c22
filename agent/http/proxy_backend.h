// The interface through which the proxy on the HTTP port (agent/http/asio_tls_front.h) uses the
// HTTP server behind it.
//
// Plain values and functions. All are called on the proxy's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/time.h"

namespace muster::agent {

struct ProxyBackend {
  // Returns a numeric loopback address at which a thread is free for a new connection. Each call
  // reserves one thread.
  std::function<Address()> reserve_thread;
  std::size_t connections = 4;  // the limit on concurrent connections
  std::string secret;           // sent with each request; never leaves the machine

  // Returns the complete response, with a Content-Length, from the data available now. Never
  // blocks.
  using Compose = std::function<std::string()>;
  // Offers the server a raw request without a body, to be handled without a connection. Returns
  // null if the request needs a connection. Otherwise `ready` is called on any thread when the
  // response can be composed, which may be too late or never. Optional.
  std::function<Compose(const std::string& request, std::function<void()> ready)> shortcut{};
  // Starts all shortcuts accepted since the last call. The proxy calls this after it has read all
  // pending input.
  std::function<void()> begin_shortcuts{};
  Duration shortcut_timeout{};  // after this time the response is composed anyway

  // Returns true if the server is short of slots for blocking reads. Called several times a second
  // while connections are in use. A client that has closed its sending side is treated as
  // disconnected only while this is true, because some clients do that and still wait for the
  // response. Optional.
  std::function<bool()> is_overloaded{};
  // Called after each is_overloaded(), with the proxy's local ports of the connections whose
  // clients have disconnected.
  std::function<void(std::set<std::uint16_t>)> abandoned{};
  // True while a large transfer between agents may slow down responses. A shortcut then waits
  // longer. Optional.
  std::function<bool()> is_transferring{};
};

}  // namespace muster::agent
