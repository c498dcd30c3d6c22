#include "base/io/posix_lane.h"

#include <future>
#include <vector>

#include <gtest/gtest.h>

namespace muster {
namespace {

using namespace std::chrono_literals;

TEST(PosixLane, RunsTasksInOrder) {
  std::vector<int> done;
  PosixLane lane(1min);
  for (int i = 0; i < 100; ++i)
    lane.run([&done, i] { return PosixLane::Finish([&done, i] { done.push_back(i); }); });
  lane.close(1min);
  ASSERT_EQ(done.size(), 100U);
  EXPECT_TRUE(std::ranges::is_sorted(done));
}

TEST(PosixLane, OvertakesHangingTasksAndDoesNotFinishThemAfterClose) {
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future();
  const auto finished = std::make_shared<std::promise<void>>();
  std::future<void> late = finished->get_future();
  std::promise<void> next;
  PosixLane lane(10ms);
  for (int i = 0; i < 3; ++i) {
    lane.run([released, finished] {
      released.wait();
      return PosixLane::Finish([finished] { finished->set_value(); });
    });
  }
  lane.run([&next] { return PosixLane::Finish([&next] { next.set_value(); }); });
  EXPECT_EQ(next.get_future().wait_for(10s), std::future_status::ready);
  lane.close(0s);
  release.set_value();
  EXPECT_EQ(late.wait_for(100ms), std::future_status::timeout);
}

}  // namespace
}  // namespace muster
