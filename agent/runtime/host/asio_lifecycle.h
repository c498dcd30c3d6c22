// Runs the control loop until a signal or the Node ends it, and reports each stage to systemd.
//
// A driver (Asio's signals). Called on the control thread, which also receives its Events.
//
// SIGTERM stops the agent, and its workloads keep running. SIGINT first makes the node leave the
// cluster, as does SIGTERM with leave_on_terminate; a second signal stops it at once. SIGUSR1 asks
// for a restart, and SIGHUP for a reload.
#pragma once

#include <functional>

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/host/asio_notify.h"
#include "api/view.h"

namespace muster::agent {

// The systemd status of an agent that has left the cluster. ExecStopPost= in systemd/muster.service
// reads from it that no instance remains to be stopped.
inline constexpr const char* kLeftStatus = "left";

class AsioLifecycle {
 public:
  struct Callbacks {
    std::function<bool()> reload;  // if it returns false, SIGHUP counts as SIGTERM
    std::function<bool()> leaves_on_terminate;
    Happened happened;
  };

  // Pre: `io` outlives this object.
  AsioLifecycle(asio::io_context& io, Callbacks callbacks);

  void start();  // unblocks the signals that hold_signals() has blocked, and handles them
  void run();    // runs `io` until the agent must stop
  // Ignores all further signals, and returns the exit code of the process.
  [[nodiscard]] int finish();

  void published(const View& view);
  void act(BeginLeaving& effect);
  void act(Halt& effect);

  [[nodiscard]] bool is_awaited() const { return notify_.awaited(); }  // systemd waits for READY=1
  [[nodiscard]] bool is_leaving() const { return leaving_; }
  [[nodiscard]] bool has_left() const { return left_; }  // no instance runs here any more

 private:
  void await_signal();

  asio::io_context& io_;
  const Callbacks callbacks_;
  asio::signal_set signals_;
  AsioNotify notify_;
  bool leaving_ = false;
  bool left_ = false;
  bool restarting_ = false;
  int exit_code_ = 0;
};

}  // namespace muster::agent
