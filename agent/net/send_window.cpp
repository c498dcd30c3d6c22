#include "agent/net/send_window.h"

#include <algorithm>

namespace muster::agent {
namespace {

constexpr Duration kQueueDelayMax = std::chrono::milliseconds(20);
// All transfers together may queue this many bytes on the path, however long the queue is.
constexpr std::size_t kQueuedBytesAllowed = std::size_t{32} << 10;
constexpr std::size_t kWindowBytesMax = std::size_t{8} << 20;
// A transfer cannot distinguish a longer path from a queue. At most this much delay above the
// kernel's minimum round-trip time is attributed to the path.
constexpr Duration kLongerPathMax = std::chrono::milliseconds(50);
// An idle window is reset after this time, because the path may have changed.
constexpr Duration kWindowKeptFor = std::chrono::seconds(1);

}  // namespace

void SendWindow::on_sent(std::size_t bytes, Instant now) {
  if (!timed_ && now - adjusted_at_ > kWindowKeptFor) {
    size_ = std::min(size_, kInitialBytes);
    doubles_ = true;
    if (kernel_measures_) shortest_ = Duration::max();
  }
  sent_ += bytes;
  if (!timed_ && !has_room()) timed_ = {sent_, now};
}

bool SendWindow::on_receipt(std::uint64_t received, const ReadPath& read_path, Instant now) {
  if (received < confirmed_ || received > sent_) return false;
  confirmed_ = received;
  if (!timed_ || received + kReceiptEveryBytes <= timed_->position) return true;
  adjust(now - timed_->sent_at, read_path());
  timed_.reset();
  adjusted_at_ = now;
  return true;
}

void SendWindow::adjust(Duration round_trip, const PathReading& path) {
  if (path.round_trip > Duration{0}) round_trip = std::min(round_trip, path.round_trip);
  shortest_ = std::min(shortest_, round_trip);
  kernel_measures_ = path.shortest > Duration{0};
  if (kernel_measures_) shortest_ = std::min(shortest_, path.shortest + kLongerPathMax);
  const Duration queued = round_trip - shortest_;
  const auto size = static_cast<double>(size_);
  double fits = kWindowBytesMax;
  if (queued > Duration{0}) {
    const double share = static_cast<double>(kQueuedBytesAllowed) /
                         static_cast<double>(std::max<std::size_t>(path.transfers, 1));
    fits = std::max(size * seconds(shortest_ + kQueueDelayMax) / seconds(round_trip),
                    share * seconds(round_trip) / seconds(queued));
  }
  doubles_ = doubles_ && queued < kQueueDelayMax / 2;
  const double next =
      doubles_ ? 2 * size : std::clamp(fits, size / 2, size * 5 / 4 + kReceiptEveryBytes);
  size_ = std::clamp(static_cast<std::size_t>(next), kReceiptEveryBytes, kWindowBytesMax);
}

}  // namespace muster::agent
