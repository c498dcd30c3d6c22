#include "base/io/posix_lookup.h"

#include <gtest/gtest.h>
#include <net/if.h>

namespace muster {
namespace {

TEST(PosixLookup, ReturnsOnlyAddressesOfTheRequestedFamily) {
  const auto found = look_up_host("127.0.0.1");
  ASSERT_TRUE(found);
  ASSERT_EQ(found->size(), 1U);
  EXPECT_EQ(found->front().url_host(), "127.0.0.1");

  const auto other = look_up_host("127.0.0.1", 6);
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().code, Code::NotFound);
}

TEST(PosixLookup, KeepsTheZoneOfALinkLocalAddress) {
  const auto local = look_up_host("fe80::1%lo");
  ASSERT_TRUE(local);
  EXPECT_EQ(local->front().url_host(),
            "[fe80::1%25" + std::to_string(::if_nametoindex("lo")) + "]");

  const auto global = look_up_host("fd00::1");
  ASSERT_TRUE(global);
  EXPECT_EQ(global->front().url_host(), "[fd00::1]");
}

}  // namespace
}  // namespace muster
