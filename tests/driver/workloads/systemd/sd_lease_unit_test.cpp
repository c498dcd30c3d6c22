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

TEST(LeaseUnit, APromiseDoesNotWaitForASystemdThatReadsNothing) {
  const TempDir dir;
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  dir.file("notify").copy(at.sun_path, sizeof at.sun_path - 1);
  Descriptor systemd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  ASSERT_EQ(::bind(systemd.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at), 0);
  ::setenv("NOTIFY_SOCKET", at.sun_path, 1);
  std::future<void> promised = std::async(std::launch::async, [] {
    for (int i = 0; i < 2000; ++i) promise_systemd(std::chrono::seconds(1));  // more than it queues
  });
  EXPECT_EQ(promised.wait_for(std::chrono::seconds(10)), std::future_status::ready);
  std::string heard(100, '\0');
  EXPECT_GT(::recv(systemd.get(), heard.data(), heard.size(), 0), 0);
  EXPECT_STREQ(heard.c_str(), "WATCHDOG_USEC=1000000\nWATCHDOG=1");
  systemd.reset();
  promised.wait();
  ::unsetenv("NOTIFY_SOCKET");
}

}  // namespace
}  // namespace muster::workloads
