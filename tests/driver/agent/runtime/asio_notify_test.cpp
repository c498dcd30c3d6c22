// What does systemd hear of an agent? The test listens in its place.
#include "agent/runtime/asio_notify.h"

#include <array>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/local/datagram_protocol.hpp>
#include <gtest/gtest.h>

#include "tests/driver/temp_dir.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;
using Datagrams = asio::local::datagram_protocol;

struct Notify : testing::Test {
  Notify() : systemd(io, Datagrams::endpoint(dir.file("notify"))) {
    ::setenv("NOTIFY_SOCKET", dir.file("notify").c_str(), 1);
    systemd.non_blocking(true);
    notify.emplace(io);
  }
  ~Notify() override {
    ::unsetenv("NOTIFY_SOCKET");
    ::unsetenv("WATCHDOG_USEC");
  }
  std::vector<std::string> heard() {
    std::vector<std::string> all;
    std::array<char, 4096> bytes{};
    asio::error_code error;
    while (true) {
      const std::size_t size = systemd.receive(asio::buffer(bytes), 0, error);
      if (error) return all;
      all.emplace_back(bytes.data(), size);
    }
  }
  TempDir dir;
  asio::io_context io;
  Datagrams::socket systemd;
  std::optional<AsioNotify> notify;
};

using Words = std::vector<std::string>;

TEST_F(Notify, AStatusIsSaidOnceAndReadyOnce) {
  notify->begin(1h);
  EXPECT_TRUE(notify->awaited());
  notify->status("agent");
  notify->status("agent");
  notify->status("master");
  EXPECT_EQ(heard(), (Words{"STATUS=agent", "STATUS=master"}));
  notify->ready();
  notify->ready();
  EXPECT_FALSE(notify->awaited());
  notify->stopping();
  EXPECT_EQ(heard(), (Words{"READY=1", "STOPPING=1"}));
}

TEST_F(Notify, AStartIsOverInTimeAndThenTheWatchdogIsFed) {
  ::setenv("WATCHDOG_USEC", "20000", 1);
  notify.emplace(io);
  notify->begin(1ms);
  EXPECT_TRUE(heard().empty());
  Words words;
  while (words.size() < 4) {
    ASSERT_EQ(io.run_one(), 1U);
    for (const std::string& word : heard()) words.push_back(word);
  }
  EXPECT_EQ(words, (Words{"READY=1", "WATCHDOG=1", "WATCHDOG=1", "WATCHDOG=1"}));
}

TEST_F(Notify, WhoTakesLongToStopAsksForTimeAgainAndAgain) {
  notify->prolong();
  Words words = heard();
  while (words.size() < 2) {
    ASSERT_EQ(io.run_one(), 1U);
    for (const std::string& word : heard()) words.push_back(word);
  }
  EXPECT_EQ(words, Words(2, "EXTEND_TIMEOUT_USEC=15000000"));
}

TEST_F(Notify, NothingIsSaidWhereNobodyAsked) {
  ::unsetenv("NOTIFY_SOCKET");
  notify.emplace(io);
  notify->begin(1ms);
  notify->ready();
  notify->status("agent");
  notify->stopping();
  EXPECT_FALSE(notify->awaited());
  EXPECT_TRUE(heard().empty());
}

}  // namespace
}  // namespace muster::agent
