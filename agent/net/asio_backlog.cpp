#include "agent/net/asio_backlog.h"

#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"

namespace muster::agent {
namespace {

constexpr Duration kBacklogSlice = std::chrono::milliseconds(5);
constexpr Duration kNoticeableDelay = std::chrono::milliseconds(100);

}  // namespace

void AsioBacklog::add(std::function<void()> work) {
  waiting_.push_back({control_now(), std::move(work)});
  if (!std::exchange(scheduled_, true)) run_later();
}

void AsioBacklog::run_later() {
  asio::post(io_, [this, alive = alive_] {
    if (*alive) run_some();
  });
}

void AsioBacklog::run_some() {
  const Instant began = control_now();
  report(began);
  do {
    const auto work = std::move(waiting_.front().work);
    waiting_.pop_front();
    work();
  } while (!waiting_.empty() && control_now() - began < kBacklogSlice);
  scheduled_ = !waiting_.empty();
  scheduled_ ? run_later() : report(control_now());
}

void AsioBacklog::report(Instant now) {
  Duration delay = waiting_.empty() ? Duration{0} : now - waiting_.front().since;
  if (delay < kNoticeableDelay) delay = Duration{0};
  if (delay == reported_ || (delay != Duration{0} && now - reported_at_ < kNoticeableDelay)) return;
  reported_ = delay;
  reported_at_ = now;
  if (on_delay_) on_delay_(delay);
}

}  // namespace muster::agent
