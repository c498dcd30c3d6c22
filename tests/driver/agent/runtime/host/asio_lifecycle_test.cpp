#include "agent/runtime/host/asio_lifecycle.h"

#include <csignal>

#include <asio/io_context.hpp>
#include <gtest/gtest.h>

namespace muster::agent {
namespace {

class AsioLifecycleTest : public ::testing::Test {
 protected:
  AsioLifecycleTest() { lifecycle_.start(); }

  // Sends a signal to this thread, and runs its handler.
  void send(int number) {
    ASSERT_EQ(std::raise(number), 0);
    ASSERT_GT(io_.poll(), 0U);
  }

  bool has_file_ = true;
  int leaves_ = 0;
  asio::io_context io_;
  AsioLifecycle lifecycle_{io_,
                           {[this] { return has_file_; }, [] { return false; },
                            [this](const Event& event) {
                              if (holds_alternative<LeaveRequested>(event)) ++leaves_;
                            }}};
};

TEST_F(AsioLifecycleTest, SigtermStopsWithoutLeaving) {
  send(SIGTERM);
  EXPECT_TRUE(io_.stopped());
  EXPECT_FALSE(lifecycle_.is_leaving());
}

TEST_F(AsioLifecycleTest, SigintLeavesAndASecondSignalStops) {
  send(SIGINT);
  EXPECT_FALSE(io_.stopped());
  send(SIGINT);
  EXPECT_TRUE(io_.stopped());
  EXPECT_EQ(leaves_, 1);
  EXPECT_FALSE(lifecycle_.has_left());
}

TEST_F(AsioLifecycleTest, HasLeftAfterASuccessfulHalt) {
  send(SIGINT);
  Halt halt{0, "done"};
  lifecycle_.act(halt);
  EXPECT_TRUE(io_.stopped());
  EXPECT_TRUE(lifecycle_.has_left());
}

TEST_F(AsioLifecycleTest, SighupStopsOnlyAnAgentWithoutAFile) {
  send(SIGHUP);
  EXPECT_FALSE(io_.stopped());
  has_file_ = false;
  send(SIGHUP);
  EXPECT_TRUE(io_.stopped());
}

}  // namespace
}  // namespace muster::agent
