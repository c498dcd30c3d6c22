// Holds the View that other threads read, and decides when the next one is due.
//
// A driver (Asio's timer). Called on the control thread. Building a view is expensive, so many
// changes share one view.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "api/view.h"
#include "base/published.h"
#include "base/time.h"

namespace muster::agent {

class AsioViewPublisher {
 public:
  // The changes that readers must see at once.
  struct Progress {
    raft::Index applied = 0;
    std::uint64_t checks = 0;  // CheckRunner::changes()
    bool operator==(const Progress&) const = default;
  };
  struct Pending {
    Progress progress{};
    bool services_changed = false;
    bool awaited = false;  // systemd waits for a view in which the agent is ready
  };

  // `on_due` must call publish(). Pre: `io` outlives this object.
  AsioViewPublisher(asio::io_context& io, std::function<void()> on_due)
      : on_due_(std::move(on_due)), timer_(io) {}

  void publish(std::shared_ptr<const View> view, Progress progress, Instant now);
  // The agent has logged something that the next schedule() must make visible soon.
  void on_notice() { has_notice_ = true; }
  // Sets the timer for the next view, unless it is already set to an earlier time.
  void schedule(const Pending& pending, Instant now);

  // Any thread. Holds null before the first publish().
  [[nodiscard]] const Published<View>& views() const { return views_; }
  [[nodiscard]] raft::Index applied() const { return published_.applied; }
  [[nodiscard]] Instant due() const { return due_; }

 private:
  const std::function<void()> on_due_;
  asio::steady_timer timer_;
  Published<View> views_{nullptr};
  Progress published_;
  Instant due_ = kNever;
  bool has_notice_ = false;  // since the last view
  Instant notices_wait_until_{};
};

}  // namespace muster::agent
