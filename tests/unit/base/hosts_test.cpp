#include "base/hosts.h"

#include <gtest/gtest.h>

#include "base/ids.h"
#include "base/model/workload.h"

namespace muster {
namespace {

TEST(Hosts, Ipv6AddressesAreNormalizedAndOtherHostsAreUnchanged) {
  EXPECT_EQ(normalized_host("[FD00:0::01]"), "fd00::1");
  EXPECT_EQ(normalized_host("::ffff:a00:1"), "10.0.0.1");
  for (const char* same : {"", "10.0.0.1", "010.0.0.1", "Db.Example", "[10.0.0.1]", "fe80::1%lo"}) {
    EXPECT_EQ(normalized_host(same), same);
  }
  EXPECT_TRUE(is_loopback("0::1"));
  EXPECT_TRUE(is_loopback("::ffff:127.0.0.2"));
}

TEST(Hosts, AnIpv6AddressWithAPortNeedsBrackets) {
  EXPECT_EQ(parse_address("[fd00::01]:80"), (Address{"fd00::1", 80}));
  EXPECT_EQ(parse_address("[::]:80")->text(), "[::]:80");
  for (const char* bad : {"::1:80", "[::1]", "[::1]80", "[::1]:", "[::1]x:80", "[::1]:1:80",
                          "[]:80", "[::1:80", "::1]:80", "[[::1]]:80", "[", "]", "[h]:80"}) {
    EXPECT_FALSE(parse_address(bad)) << bad;
  }
}

TEST(Hosts, AnIpv6ClientIsIdentifiedByItsNetwork) {
  EXPECT_EQ(client_of("fd00:0:0:1:a:b:c:d"), "fd00:0:0:1::/64");
  EXPECT_EQ(client_of("fe80::7%eth0"), "fe80::/64");
  EXPECT_EQ(client_of("10.0.0.1"), "10.0.0.1");
}

}  // namespace
}  // namespace muster
