#include "base/ip_address.h"

#include <utility>

#include <gtest/gtest.h>

namespace muster {
namespace {

TEST(IpAddress, StoresBytesInNetworkOrder) {
  EXPECT_EQ(parse_ip("10.1.2.255"), (IpAddress{false, {10, 1, 2, 255}}));
  EXPECT_EQ(parse_ip("fd00:102::a0b"),
            (IpAddress{true, {0xfd, 0, 1, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 10, 11}}));
  EXPECT_NE(parse_ip("0.0.0.0"), parse_ip("::"));
}

TEST(IpAddress, IsFormattedCanonically) {
  for (const auto& [given, written] : {
           std::pair("0.0.0.0", "0.0.0.0"),
           std::pair("0:0:0:0:0:0:0:0", "::"),
           std::pair("0::01", "::1"),
           std::pair("FD00:0:0:0:0:0:0:0", "fd00::"),
           std::pair("1:2:3::5:6:7:8", "1:2:3:0:5:6:7:8"),  // a single zero group is not compressed
           std::pair("1:0:0:4:0:0:0:8", "1:0:0:4::8"),      // the longest run is compressed
           std::pair("1:0:0:4:5:0:0:8", "1::4:5:0:0:8"),    // the first of equal runs is compressed
           std::pair("64:ff9b::10.0.0.1", "64:ff9b::a00:1"),
           std::pair("ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255",
                     "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"),
       }) {
    ASSERT_TRUE(parse_ip(given)) << given;
    EXPECT_EQ(parse_ip(given)->text(), written);
    EXPECT_EQ(parse_ip(written), parse_ip(given));
  }
}

TEST(IpAddress, RejectsMalformedAddresses) {
  for (const char* bad :
       {"", "1.2.3", "1.2.3.4.", "1.2.3.256", "1.2.3.04", "1.2.3.-4", "a.b.c.d"}) {
    EXPECT_FALSE(parse_ip(bad)) << bad;
  }
  for (const char* bad :
       {":", ":::", ":1::", "::1:", "1::2::3", "12345::", "g::", "::1 ", "[::1]"}) {
    EXPECT_FALSE(parse_ip(bad)) << bad;
  }
  for (const char* bad : {"1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9", "1:2:3:4::5:6:7:8", "fe80::1%eth0",
                          "1.2.3.4::", "::1.2.3", "::1.2.3.4:5"}) {
    EXPECT_FALSE(parse_ip(bad)) << bad;
  }
}

TEST(IpAddress, APrefixIsNoLongerThanItsAddress) {
  EXPECT_EQ(parse_prefix("10.0.0.50/32")->length, 32);
  EXPECT_EQ(parse_prefix("fd00::50/128")->ip, parse_ip("fd00::50"));
  for (const char* bad : {"10.0.0.1", "10.0.0.1/", "10.0.0.1/0", "10.0.0.1/33", "::1/129", "/8"}) {
    EXPECT_FALSE(parse_prefix(bad)) << bad;
  }
}

}  // namespace
}  // namespace muster
