#include "workloads/systemd/sd_lease_unit.h"

#include <cstdlib>
#include <future>
#include <string>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "tests/driver/temp_dir.h"

namespace muster::workloads {
namespace {

TEST(LeaseUnit, SettingTheWatchdogDoesNotBlockWhenSystemdIsNotReading) {
  const TempDir dir;
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  dir.file("notify").copy(at.sun_path, sizeof at.sun_path - 1);
  Descriptor systemd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  ASSERT_EQ(::bind(systemd.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at), 0);
  ::setenv("NOTIFY_SOCKET", at.sun_path, 1);
  std::future<void> sent = std::async(std::launch::async, [] {
    for (int i = 0; i < 2000; ++i)
      set_systemd_watchdog(std::chrono::seconds(1));  // overflows the queue
  });
  EXPECT_EQ(sent.wait_for(std::chrono::seconds(10)), std::future_status::ready);
  std::string received(100, '\0');
  EXPECT_GT(::recv(systemd.get(), received.data(), received.size(), 0), 0);
  EXPECT_STREQ(received.c_str(), "WATCHDOG_USEC=1000000\nWATCHDOG=1");
  systemd.reset();
  sent.wait();
  ::unsetenv("NOTIFY_SOCKET");
}

}  // namespace
}  // namespace muster::workloads
