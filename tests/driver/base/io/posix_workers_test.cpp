#include "base/io/posix_workers.h"

#include <atomic>
#include <latch>
#include <set>

#include <gtest/gtest.h>
#include <unistd.h>

namespace muster {
namespace {

void run_and_wait(PosixWorkers& workers, std::function<void()> work) {
  ASSERT_TRUE(workers.run(std::move(work)));
  while (workers.busy() > 0) std::this_thread::yield();
}

TEST(PosixWorkersTest, SequentialTasksReuseOneThread) {
  PosixWorkers workers;
  std::set<pid_t> threads;
  for (int i = 0; i < 20; ++i) run_and_wait(workers, [&] { threads.insert(::gettid()); });
  EXPECT_EQ(threads.size(), 1U);
}

TEST(PosixWorkersTest, TheDestructorWaitsForAllTasks) {
  std::atomic<int> done = 0;
  {
    PosixWorkers workers;
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(workers.run([&] { ++done; }));
  }
  EXPECT_EQ(done, 20);
}

TEST(PosixWorkersTest, ExtraThreadsExitAfterABurstWhileLightWorkContinues) {
  std::atomic<int> living = 0;
  std::latch all(8);
  PosixWorkers workers(std::chrono::milliseconds(100));
  for (int i = 0; i < 8; ++i) {
    ASSERT_TRUE(workers.run([&] {
      ++living;
      thread_local const std::shared_ptr<void> life(nullptr, [&living](void*) { --living; });
      all.arrive_and_wait();
    }));
  }
  all.wait();
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (living > 1 && std::chrono::steady_clock::now() < end) run_and_wait(workers, [] {});
  EXPECT_LE(living, 1);
}

}  // namespace
}  // namespace muster
