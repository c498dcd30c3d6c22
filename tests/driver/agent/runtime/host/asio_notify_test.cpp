// Tests the notifications that an agent sends to systemd. The test listens in systemd's place.
#include "agent/runtime/host/asio_notify.h"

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
    notify.emplace(io);
  }
  ~Notify() override {
    systemd.close();  // otherwise a pending send may block on a full socket
    ::unsetenv("NOTIFY_SOCKET");
    ::unsetenv("WATCHDOG_USEC");
  }
  // Runs the loop until `count` messages have arrived.
  std::vector<std::string> receive(std::size_t count) {
    std::vector<std::string> all;
    std::array<char, 4096> bytes{};
    while (all.size() < count) {
      bool came = false;
      systemd.async_receive(asio::buffer(bytes), [&](const asio::error_code&, std::size_t size) {
        all.emplace_back(bytes.data(), size);
        came = true;
      });
      io.restart();
      while (!came) io.run_one();
    }
    return all;
  }
  bool sends_nothing_more() {
    notify.reset();
    return systemd.available() == 0;
  }
  TempDir dir;
  asio::io_context io;
  Datagrams::socket systemd;
  std::optional<AsioNotify> notify;
};

using Messages = std::vector<std::string>;

TEST_F(Notify, EachStatusAndReadinessIsSentOnce) {
  notify->begin(1h);
  EXPECT_TRUE(notify->awaited());
  notify->status("agent");
  notify->status("agent");
  notify->status("master");
  EXPECT_EQ(receive(2), (Messages{"STATUS=agent", "STATUS=master"}));
  notify->ready();
  notify->ready();
  EXPECT_FALSE(notify->awaited());
  notify->stopping();
  EXPECT_EQ(receive(2), (Messages{"READY=1", "STOPPING=1"}));
  EXPECT_TRUE(sends_nothing_more());
}

TEST_F(Notify, ReportsReadyAfterTheTimeoutAndThenFeedsTheWatchdog) {
  ::setenv("WATCHDOG_USEC", "20000", 1);
  notify.emplace(io);
  notify->begin(1ms);
  EXPECT_TRUE(notify->awaited());
  EXPECT_EQ(receive(4), (Messages{"READY=1", "WATCHDOG=1", "WATCHDOG=1", "WATCHDOG=1"}));
}

TEST_F(Notify, ASlowStopExtendsTheTimeoutRepeatedly) {
  notify->prolong();
  EXPECT_EQ(receive(2), Messages(2, "EXTEND_TIMEOUT_USEC=15000000"));
}

TEST_F(Notify, NothingIsSentWithoutANotifySocket) {
  ::unsetenv("NOTIFY_SOCKET");
  notify.emplace(io);
  notify->begin(1ms);
  notify->ready();
  notify->status("agent");
  notify->stopping();
  EXPECT_FALSE(notify->awaited());
  EXPECT_TRUE(sends_nothing_more());
}

}  // namespace
}  // namespace muster::agent
