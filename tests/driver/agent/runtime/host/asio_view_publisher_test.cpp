#include "agent/runtime/host/asio_view_publisher.h"

#include <chrono>
#include <memory>
#include <string>

#include <asio/io_context.hpp>
#include <gtest/gtest.h>

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

class AsioViewPublisherTest : public ::testing::Test {
 protected:
  AsioViewPublisherTest() { publisher_.publish(std::make_shared<const View>(), {}, now_); }

  const Instant now_ = Instant{} + 1h;
  int calls_ = 0;
  asio::io_context io_;
  AsioViewPublisher publisher_{io_, [this] { ++calls_; }};
};

TEST_F(AsioViewPublisherTest, ABurstOfCommitsSharesOneEarlyView) {
  publisher_.schedule({}, now_);
  EXPECT_EQ(publisher_.due(), now_ + 1s);
  publisher_.schedule({.progress = {.applied = 1}}, now_);
  publisher_.schedule({.progress = {.applied = 2}}, now_ + 5ms);
  EXPECT_EQ(publisher_.due(), now_ + 10ms);
  io_.run();
  EXPECT_EQ(calls_, 1);
}

TEST_F(AsioViewPublisherTest, WhatIsPublishedIsNoLongerUrgent) {
  const auto view = std::make_shared<const View>();
  publisher_.on_notice();
  publisher_.publish(view, {.applied = 7}, now_);
  EXPECT_EQ(publisher_.views().read(), view);
  publisher_.schedule({.progress = {.applied = 7}}, now_);
  EXPECT_EQ(publisher_.due(), now_ + 1s);
}

TEST_F(AsioViewPublisherTest, ANoticeWaitsLongerAfterManyMembersHaveChanged) {
  MemberViews members;
  for (int i = 0; i < 200; ++i) members.try_emplace(std::to_string(i));
  const auto view = std::make_shared<View>();
  view->members = std::make_shared<const MemberViews>(members);
  publisher_.publish(view, {}, now_);
  publisher_.on_notice();
  publisher_.schedule({}, now_);
  EXPECT_EQ(publisher_.due(), now_ + 200ms);
  publisher_.schedule({.services_changed = true}, now_);
  EXPECT_EQ(publisher_.due(), now_ + 10ms);
}

}  // namespace
}  // namespace muster::agent
