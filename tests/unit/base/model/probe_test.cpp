#include "base/model/probe.h"

#include <gtest/gtest.h>

#include "base/model/check.h"
#include "base/model/workload.h"

namespace muster {
namespace {

TEST(ProbeKinds, EachKindNamesItsTarget) {
  ProbeSpec probe;
  probe.host = "db.example";
  probe.port = 80;
  probe.command = {"/bin/test", "-e"};
  const auto target_as = [&](ProbeKind kind) {
    probe.kind = kind;
    return target_of(probe);
  };
  EXPECT_EQ(target_as(ProbeKind::Http), "http://db.example/");
  EXPECT_EQ(target_as(ProbeKind::Tcp), "db.example:80");
  EXPECT_EQ(target_as(ProbeKind::Icmp), "db.example");
  EXPECT_EQ(target_as(ProbeKind::Exec), "/bin/test");
  EXPECT_EQ(target_as(ProbeKind::Heartbeat), "");
  ProbeOptions options;
  options.name = "shop.example";
  options.file = "/run/shop";
  probe.options = options;
  EXPECT_EQ(target_as(ProbeKind::Dns), "shop.example@db.example");
  EXPECT_EQ(target_as(ProbeKind::Tcp), "/run/shop");
  EXPECT_EQ(target_as(ProbeKind::Process), "/run/shop");
}

}  // namespace
}  // namespace muster
