#include "agent/config/live_settings.h"

#include <gtest/gtest.h>

#include "health/membership/swim_profile.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;
using Paths = std::vector<std::string>;

TEST(LiveSettings, UnchangedSettingsAreNotReported) {
  const ReloadedConfig reloaded = reload_config(Config{}, Config{});
  EXPECT_EQ(reloaded.applied, Paths{});
  EXPECT_EQ(reloaded.restarts, Paths{});
}

TEST(LiveSettings, AppliesLiveSettingsAndLeavesTheOthersUnchanged) {
  Config read;
  read.cluster = "other";
  read.log.level = "debug";
  read.log.format = "json";
  read.alerts.receivers = {{"ops", "http://ops/", {}}};
  read.metrics.disable = {"arp"};
  read.listen.http_port = 1;
  const ReloadedConfig reloaded = reload_config(Config{}, read);
  EXPECT_EQ(reloaded.applied,
            (Paths{"alerts.receivers", "metrics.disable", "log.level", "log.format"}));
  EXPECT_EQ(reloaded.restarts, (Paths{"cluster", "listen.http_port"}));
  EXPECT_EQ(reloaded.config.log.level, "debug");
  EXPECT_EQ(reloaded.config.log.format, "json");
  EXPECT_EQ(reloaded.config.alerts.receivers, read.alerts.receivers);
  EXPECT_EQ(reloaded.config.metrics.disable, Paths{"arp"});
  EXPECT_EQ(reloaded.config.cluster, "muster");
  EXPECT_EQ(reloaded.config.listen.http_port, Config{}.listen.http_port);
}

TEST(LiveSettings, APendingRestartIsReportedAtEveryReload) {
  Config read;
  read.node.zone = "b";
  read.log.level = "debug";
  const ReloadedConfig again = reload_config(reload_config(Config{}, read).config, read);
  EXPECT_EQ(again.applied, Paths{});
  EXPECT_EQ(again.restarts, Paths{"node.zone"});
}

TEST(LiveSettings, AProfileChangeReportsOnlyTheProfileAndExplicitOverrides) {
  Config read;
  read.membership.profile = "wan";
  read.membership.swim = health::swim_profile("wan").value();
  EXPECT_EQ(reload_config(Config{}, read).restarts, Paths{"membership.profile"});
  read.membership.swim.gossip_fanout = 7;
  EXPECT_EQ(reload_config(Config{}, read).restarts,
            (Paths{"membership.profile", "membership.gossip_fanout"}));
  read.membership = Config{}.membership;
  read.membership.swim.probe_interval = 1s;
  EXPECT_EQ(reload_config(Config{}, read).restarts, Paths{"membership.probe_interval"});
}

}  // namespace
}  // namespace muster::agent
