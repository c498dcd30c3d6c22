#include "base/io/posix_lookup.h"

#include <gtest/gtest.h>

namespace muster {
namespace {

TEST(PosixLookup, ReturnsOnlyAddressesOfTheRequestedFamily) {
  const auto found = look_up_host("127.0.0.1");
  ASSERT_TRUE(found);
  ASSERT_EQ(found->size(), 1U);
  EXPECT_EQ(found->front().text(), "127.0.0.1");

  const auto other = look_up_host("127.0.0.1", 6);
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().code, Code::NotFound);
}

}  // namespace
}  // namespace muster
