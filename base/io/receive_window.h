// Computes a TCP receive window that keeps a download from delaying this node's heartbeats.
//
// A core. Without a limit, the server sends until a queue on the network path overflows, and the
// heartbeats wait in that queue. The window is a little larger than the measured rate needs, so it
// grows until the link is full and no further.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/time.h"

namespace muster {

class ReceiveWindow {
 public:
  static constexpr std::size_t kBytesMin = std::size_t{64} << 10;
  static constexpr std::size_t kBytesMax = std::size_t{64} << 20;

  // `round_trip` is the round-trip time of the path before the download started.
  ReceiveWindow(Duration round_trip, Instant now) : round_trip_(round_trip), since_(now) {}

  // Returns the window size in bytes.
  [[nodiscard]] std::size_t on_received(std::size_t bytes, Instant now) {
    received_ += bytes;
    if (now - since_ < std::max(kMeasuredFor, 2 * round_trip_)) return size_;
    const double rate = static_cast<double>(received_) / seconds(now - since_);
    const double wanted = kHeadroom * rate * seconds(round_trip_ + kQueueDelay);
    size_ = static_cast<std::size_t>(std::clamp<double>(wanted, kBytesMin, kBytesMax));
    received_ = 0;
    since_ = now;
    return size_;
  }

 private:
  static constexpr Duration kMeasuredFor = std::chrono::milliseconds(200);
  static constexpr Duration kQueueDelay = std::chrono::milliseconds(25);
  static constexpr double kHeadroom = 1.5;

  Duration round_trip_;
  Instant since_;
  std::size_t received_ = 0;
  std::size_t size_ = 2 * kBytesMin;
};

}  // namespace muster
