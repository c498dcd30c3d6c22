#include "base/model/probe.h"

#include <gtest/gtest.h>

#include "base/model/check.h"
#include "base/model/workload.h"
#include "base/state_version.h"

namespace muster {
namespace {

TEST(ProbeKinds, AKindSetsTheVersionOfItsWorkloadAndCheck) {
  for (const ProbeTraits& row : probe_kinds()) {
    WorkloadSpec workload;
    workload.readiness.emplace().kind = row.kind;
    EXPECT_EQ(read_since(workload), row.since) << row.name;
    CheckSpec check;
    check.probe.kind = row.kind;
    EXPECT_EQ(read_since(check), std::max(row.since, kRelease0_10)) << row.name;
  }
}

TEST(ProbeKinds, ASettingMayNeedANewerVersionThanTheKind) {
  ProbeSpec probe;
  probe.host = "::1";
  EXPECT_EQ(read_since(probe), kRelease0_9);
  ProbeOptions options;
  options.tls = true;
  probe.options = options;
  EXPECT_EQ(read_since(probe), kRelease0_10);
  options.ip_family = "ipv6";
  probe.options = options;
  EXPECT_EQ(read_since(probe), kRelease0_11);
}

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
