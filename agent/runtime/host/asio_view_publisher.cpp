#include "agent/runtime/host/asio_view_publisher.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::agent {
namespace {

constexpr auto kViewDelayMin = std::chrono::milliseconds(10);
constexpr auto kViewDelayMax = std::chrono::seconds(1);
// A view with changed members takes some microseconds per member to build.
constexpr auto kViewDelayPerMember = std::chrono::milliseconds(1);

}  // namespace

void AsioViewPublisher::publish(std::shared_ptr<const View> view, Progress progress, Instant now) {
  due_ = kNever;
  published_ = progress;
  has_notice_ = false;
  if (const auto last = views_.read(); last != nullptr && view->members != last->members)
    notices_wait_until_ = now + kViewDelayPerMember * view->members->size();
  views_.publish(std::move(view));
}

// Committed changes are visible almost at once, and a burst of them shares one view. Changes that
// were logged (on_notice()) are visible as quickly, unless the members have just changed. Counters
// may be a second old.
void AsioViewPublisher::schedule(const Pending& pending, Instant now) {
  Instant next = now + kViewDelayMax;
  if (pending.progress != published_ || pending.services_changed) {
    next = now + kViewDelayMin;
  } else if (has_notice_ || pending.awaited) {
    next = std::clamp(notices_wait_until_, now + kViewDelayMin, next);
  }
  if (next >= due_) return;
  due_ = next;
  timer_.expires_after(next - now);
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) on_due_();
  });
}

}  // namespace muster::agent
