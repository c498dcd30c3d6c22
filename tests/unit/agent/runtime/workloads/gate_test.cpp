#include "agent/runtime/workloads/gate.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

StartProcess start_with(const std::string& driver, const std::string& user) {
  StartProcess order;
  order.spec.driver = driver;
  order.spec.user = user;
  return order;
}

TEST(GateTest, WithoutRootOnlyProcessesOfOtherUsersAndDynamicUsersStart) {
  const Gate gate({.programs = true, .as_root = false});
  EXPECT_EQ(gate.instance(start_with("process", "web")).value().permit(), (Permit{"web", false}));
  for (const char* root : {"", "root", "0", "00"})
    EXPECT_FALSE(gate.instance(start_with("process", root))) << root;
  EXPECT_FALSE(gate.instance(start_with("podman", "web")));
  EXPECT_FALSE(gate.instance(start_with("systemd", "web")));
  StartProcess dynamic = start_with("systemd", "");
  dynamic.spec.dynamic_user = true;
  EXPECT_TRUE(gate.instance(dynamic));
}

TEST(GateTest, ProtectedUnitsAreNeitherStartedNorRestarted) {
  const Gate gate;
  StartProcess order = start_with("systemd", "");
  for (const char* unit : {"dbus.service", "muster-lease.service", "systemd-poweroff.service"}) {
    order.spec.unit = unit;
    EXPECT_FALSE(gate.instance(order)) << unit;
    EXPECT_FALSE(gate.restart({unit})) << unit;
  }
  order.spec.unit = "ssh.service";
  EXPECT_FALSE(gate.instance(order));
  EXPECT_TRUE(gate.restart({"ssh.service"}));
}

TEST(GateTest, ANodeThatForbidsProgramsRunsOnlyTheHooksThatStopAnInstance) {
  const Gate gate({.programs = false, .as_root = false});
  for (const Hook hook : {Hook::PostStart, Hook::Promote, Hook::Acquire})
    EXPECT_FALSE(gate.hook({}, hook)) << to_text(hook);
  for (const Hook hook : {Hook::PreStop, Hook::Demote, Hook::Release, Hook::LateRelease})
    EXPECT_TRUE(gate.hook({}, hook)) << to_text(hook);
}

}  // namespace
}  // namespace muster::agent
