// Tests the detection of local addresses. tests/systemd/journal_test.py covers an address that
// appears late.
#include "agent/runtime/host/posix_address.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "agent/net/posix_clock.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

TEST(PosixAddress, FindsLocalAddressesAndNoOthers) {
  EXPECT_TRUE(has_address("127.0.0.1"));
  EXPECT_TRUE(has_address("0.0.0.0"));
  EXPECT_FALSE(has_address("192.0.2.77"));
  EXPECT_TRUE(has_address("::1"));
  EXPECT_FALSE(has_address("2001:db8::77"));
  EXPECT_TRUE(has_address("no address")) << "the listener reports that error";
  const auto own = own_addresses();
  EXPECT_NE(std::find(own.begin(), own.end(), "127.0.0.1"), own.end());
}

TEST(PosixAddress, WaitingForAMissingAddressTimesOut) {
  const Instant before = control_now();
  EXPECT_FALSE(await_address("192.0.2.77", 30ms));
  EXPECT_GE(control_now() - before, 30ms);
  EXPECT_TRUE(await_address("127.0.0.1", 0ms));
}

}  // namespace
}  // namespace muster::agent
