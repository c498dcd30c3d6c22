#include "agent/runtime/host/asio_lifecycle.h"

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <utility>

#include <asio/post.hpp>

#include "agent/runtime/host/posix_held_signals.h"
#include "agent/runtime/host/service_status.h"
#include "agent/runtime/host/spdlog_journal.h"

namespace muster::agent {
namespace {

// After this time the agent reports that it is ready even without a coordinator, because the
// machine's boot waits for that report.
constexpr auto kReadyAfterMax = std::chrono::seconds(3);

}  // namespace

AsioLifecycle::AsioLifecycle(asio::io_context& io, Callbacks callbacks)
    : io_(io),
      callbacks_(std::move(callbacks)),
      signals_(io, SIGTERM, SIGINT, SIGHUP),
      notify_(io) {}

void AsioLifecycle::start() {
  signals_.add(SIGUSR1);
  release_signals();
  await_signal();
}

void AsioLifecycle::run() {
  notify_.begin(kReadyAfterMax);
  try {
    io_.run();
  } catch (const std::exception& error) {
    // This is a bug, like a failed CHECK, and must abort too. With the exit status that main() has
    // for exceptions, systemd would not restart the agent.
    std::fprintf(stderr, "invariant broken: exception in the control loop: %s\n", error.what());
    std::abort();
  }
  notify_.stopping();
}

int AsioLifecycle::finish() {
  hold_signals();  // without its handler, a signal would kill the process
  signals_.clear();
  ignore_signals();
  return exit_code_;
}

void AsioLifecycle::published(const View& view) {
  notify_.status(service_status(view));
  if (has_settled(view)) notify_.ready();
}

void AsioLifecycle::await_signal() {
  signals_.async_wait([this](const asio::error_code& error, int number) {
    if (error) return;
    if (number == SIGHUP && callbacks_.reload()) return await_signal();
    if (number == SIGUSR1 && !leaving_ && !std::exchange(restarting_, true)) {
      callbacks_.happened(RestartRequested{});
      return await_signal();
    }
    const bool leave = number == SIGINT || callbacks_.leaves_on_terminate();
    if (!leave || std::exchange(leaving_, true)) {
      say(Level::Info, "stopping; workloads run on");
      return io_.stop();
    }
    notify_.prolong();
    callbacks_.happened(LeaveRequested{});
    await_signal();
  });
}

void AsioLifecycle::act(BeginLeaving& /*effect*/) {
  if (std::exchange(leaving_, true)) return;
  asio::post(io_, [this] { callbacks_.happened(LeaveRequested{}); });
}

void AsioLifecycle::act(Halt& effect) {
  exit_code_ = effect.exit_code;
  say(effect.exit_code == 0 ? Level::Info : Level::Error, effect.why);
  left_ = effect.exit_code == 0 && leaving_;
  if (left_) notify_.status(kLeftStatus);
  io_.stop();
}

}  // namespace muster::agent
