#include "base/io/asio_worker.h"

#include <memory>
#include <thread>
#include <vector>

#include <asio/io_context.hpp>
#include <gtest/gtest.h>

namespace muster {
namespace {

TEST(AsioWorkerTest, WorksOnItsOwnThreadAndAnswersOnTheControlThread) {
  asio::io_context io;
  AsioWorker worker(io);
  int answers = 0;
  const std::thread::id control = std::this_thread::get_id();
  worker.run([] { return std::this_thread::get_id(); },
             [&](std::thread::id worked_on) {
               EXPECT_NE(worked_on, control);
               EXPECT_EQ(std::this_thread::get_id(), control);
               ++answers;
             });
  worker.join();
  EXPECT_EQ(answers, 0);
  io.run();
  EXPECT_EQ(answers, 1);
}

TEST(AsioWorkerTest, KeepsTheOrderOfWorkAndOfAnswers) {
  asio::io_context io;
  AsioWorker worker(io);
  std::vector<int> steps;
  worker.run([&] { steps.push_back(1); }, [&] { steps.push_back(3); });
  worker.run([&] { steps.push_back(2); });
  worker.run([] { return std::make_unique<int>(4); },
             [&](std::unique_ptr<int> result) { steps.push_back(*result); });
  worker.join();
  io.run();
  EXPECT_EQ(steps, (std::vector<int>{1, 2, 3, 4}));
}

TEST(AsioWorkerTest, ReleasesWhatTheWorkHoldsOnItsOwnThread) {
  asio::io_context io;
  AsioWorker worker(io);
  std::thread::id released_on = std::this_thread::get_id();
  const auto release = [](std::thread::id* id) { *id = std::this_thread::get_id(); };
  worker.run([held = std::shared_ptr<std::thread::id>(&released_on, release)] {}, [] {});
  worker.join();
  EXPECT_NE(released_on, std::this_thread::get_id());
}

}  // namespace
}  // namespace muster
