#include "workloads/spec/unit_name.h"

#include <gtest/gtest.h>

#include "base/model/node_action.h"

namespace muster::workloads {
namespace {

TEST(UnitName, AcceptsOnlyValidServiceNames) {
  for (const char* good : {"postgresql.service", "postgresql@15-main.service", "web@.service",
                           "a:b_c-d.e\\x2d.service", "web@a@b.service"}) {
    EXPECT_TRUE(valid_service(good)) << good;
  }
  for (const char* bad : {"", "postgresql", ".service", "@.service", "@x.service", "web.socket",
                          "web.service ", "we b.service", "../web.service",
                          "w\xc3\xa9"
                          "b.service"}) {
    EXPECT_FALSE(valid_service(bad)) << bad;
  }
  EXPECT_TRUE(valid_service(std::string(247, 'a') + ".service"));
  EXPECT_FALSE(valid_service(std::string(248, 'a') + ".service"));
}

TEST(UnitName, OnlyATemplateHasNothingAfterItsAtSign) {
  EXPECT_TRUE(is_template("web@.service"));
  EXPECT_FALSE(is_template("web@1.service"));
  EXPECT_FALSE(is_template("web.service"));
  EXPECT_FALSE(is_template("web@a@.service"));
}

TEST(UnitName, IsDerivedFromTheWorkloadAndTheInstanceNumber) {
  WorkloadSpec spec;
  spec.name = "web";
  EXPECT_EQ(unit_of(spec, "lab", 17), "muster-lab-web-17.service");
  spec.unit = "web@.service";
  EXPECT_EQ(unit_of(spec, "lab", 17), "web@17.service");
  spec.unit = "postgresql@15-main.service";
  EXPECT_EQ(unit_of(spec, "lab", 17), "postgresql@15-main.service");
}

TEST(UnitName, UnitsThatTheNodeNeedsAreReserved) {
  for (const char* reserved :
       {"muster.service", "dbus.service", "systemd-journald.service", "ssh.service",
        "sshd@.service", "user@1000.service", "getty@tty1.service", "NetworkManager.service"}) {
    EXPECT_NE(why_reserved(reserved), "") << reserved;
  }
  for (const char* free : {"musterd.service", "postgresql.service", "system-web.service"}) {
    EXPECT_EQ(why_reserved(free), "") << free;
  }
}

}  // namespace
}  // namespace muster::workloads
