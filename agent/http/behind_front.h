// What does the front of the HTTP port know of the server behind it?
//
// Plain values and functions, all called on the front's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/time.h"

namespace muster::agent {

struct BehindFront {
  // Where a connection finds a thread now: a numeric address of loopback. Each call promises one.
  std::function<Address()> vacancy;
  std::size_t connections = 4;  // at once, at most
  std::string secret;           // goes with each request; never leaves the machine

  // The whole answer as bytes, with a Content-Length, from what is known by now. Never waits.
  using Compose = std::function<std::string()>;
  // Offers a request without a body, as it would be sent. Null: it needs a connection. Else `ready`
  // is called on any thread when the answer can be composed; possibly never, or too late. May be
  // left out.
  std::function<Compose(const std::string& request, std::function<void()> ready)> shortcut{};
  // Begins all that was taken since the last call. The front calls it when it has read what waited.
  std::function<void()> begin_shortcuts{};
  Duration shortcut_patience{};  // then it is composed all the same

  // Asked several times a second while connections are in use: are places for those who wait for
  // news short? Only then does a client that has said its last count as gone: some wait like that.
  // May be left out.
  std::function<bool()> crowded{};
  // Follows each crowded(): the front's own ports of the connections whose clients have gone.
  std::function<void(std::set<std::uint16_t>)> abandoned{};
  // HttpPorts::is_transferring: a shortcut waits longer. May be left out.
  std::function<bool()> is_transferring{};
};

}  // namespace muster::agent
