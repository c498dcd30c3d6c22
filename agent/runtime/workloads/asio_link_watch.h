// Polls the state of network links, and reports each change as a LinkChanged.
//
// A driver (Asio). Called on the control thread, which also receives its Events. It polls on a
// thread of its own, because the kernel may block a query.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/thread_pool.hpp>

#include "agent/core/effects.h"
#include "agent/core/events.h"

namespace muster::agent {

// Blocks. Returns nothing if the state cannot be determined now.
[[nodiscard]] std::optional<LinkChanged::State> state_of_link(const std::string& name);

class AsioLinkWatch {
 public:
  // Pre: `io` outlives this object.
  AsioLinkWatch(asio::io_context& io, Happened happened)
      : io_(io), happened_(std::move(happened)) {}
  ~AsioLinkWatch();

  // A link that was not watched before is assumed to be up.
  void watch(const WatchLinks& order);

 private:
  void poll_links();  // on thread_, which owns timer_ and links_

  asio::io_context& io_;
  Happened happened_;
  asio::thread_pool thread_{1};
  asio::steady_timer timer_{thread_};
  std::map<std::string, LinkChanged::State> links_;
};

}  // namespace muster::agent
