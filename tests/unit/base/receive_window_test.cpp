#include "base/io/receive_window.h"

#include <gtest/gtest.h>

namespace muster {
namespace {

using namespace std::chrono_literals;

// Returns the window size in bytes after five seconds on a link with this rate and a round trip of
// 50 ms.
double window_on(double bytes_per_second) {
  Instant now{1h};
  ReceiveWindow window(50ms, now);
  auto size = static_cast<double>(window.on_received(0, now));
  for (int step = 0; step < 100; ++step) {
    const auto received = static_cast<std::size_t>(std::min(size, bytes_per_second / 20));
    size = static_cast<double>(window.on_received(received, now += 50ms));
  }
  return size;
}

TEST(ReceiveWindow, FillsTheLinkAndQueuesLessThanATenthOfASecond) {
  for (const double rate : {1.25e6, 125e6}) {
    EXPECT_GT(window_on(rate), rate * 0.05);
    EXPECT_LT(window_on(rate), rate * 0.15);
  }
}

}  // namespace
}  // namespace muster
