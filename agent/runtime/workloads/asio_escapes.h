// Finds instances that must not run twice, and whose work would outlive their processes.
//
// A driver (files, /proc). Called on the control thread, where callbacks run too. It reads a start
// script before it runs, and looks at the instance's processes during their first minutes.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "agent/core/events.h"
#include "agent/core/instance_effects.h"
#include "base/io/posix_lane.h"

namespace muster::agent {

class AsioEscapes {
 public:
  // Pre: `io` outlives this object, and runs no handler after its destruction.
  AsioEscapes(asio::io_context& io, Happened happened) : io_(io), happened_(std::move(happened)) {}

  // Calls `then` within a second, with an error if the command is a script that escapes. Otherwise
  // the processes of this start are watched, which may lead to ProcessEscaped.
  void admit(const StartProcess& order, std::function<void(const Status&)> then);
  void follow(const Event& event);  // call with every event of the drivers

 private:
  struct Watch {
    asio::steady_timer timer;
    std::function<void(const Status&)> then;  // empty once it was called
    std::int64_t pid = 0;
    Instant since{};
  };
  using WatchPtr = std::shared_ptr<Watch>;
  // Runs `find` on the lane, and passes its result to `then` unless the watch has ended.
  void search(const WatchPtr& watch, std::function<std::string()> find,
              std::function<void(const WatchPtr&, const std::string&)> then);
  void look_later(InstanceId instance, const WatchPtr& watch);

  asio::io_context& io_;
  Happened happened_;
  std::map<InstanceId, WatchPtr> watches_;
  PosixLane lane_;
};

}  // namespace muster::agent
