#include "agent/config/live_settings.h"

#include <gtest/gtest.h>

#include "health/membership/swim_profile.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;
using Paths = std::vector<std::string>;

TEST(LiveSettings, WhatIsTheSameIsNotNamed) {
  const Renewed renewed = renew(Config{}, Config{});
  EXPECT_EQ(renewed.applied, Paths{});
  EXPECT_EQ(renewed.restarts, Paths{});
}

TEST(LiveSettings, TakesWhatMayChangeAndLeavesTheRestAsItIs) {
  Config read;
  read.cluster = "other";
  read.log.level = "debug";
  read.log.format = "json";
  read.alerts.receivers = {{"ops", "http://ops/", {}}};
  read.metrics.disable = {"arp"};
  read.listen.http_port = 1;
  const Renewed renewed = renew(Config{}, read);
  EXPECT_EQ(renewed.applied,
            (Paths{"alerts.receivers", "metrics.disable", "log.level", "log.format"}));
  EXPECT_EQ(renewed.restarts, (Paths{"cluster", "listen.http_port"}));
  EXPECT_EQ(renewed.config.log.level, "debug");
  EXPECT_EQ(renewed.config.log.format, "json");
  EXPECT_EQ(renewed.config.alerts.receivers, read.alerts.receivers);
  EXPECT_EQ(renewed.config.metrics.disable, Paths{"arp"});
  EXPECT_EQ(renewed.config.cluster, "muster");
  EXPECT_EQ(renewed.config.listen.http_port, Config{}.listen.http_port);
}

TEST(LiveSettings, WhatNeedsARestartIsNamedAgainUntilThen) {
  Config read;
  read.node.zone = "b";
  read.log.level = "debug";
  const Renewed again = renew(renew(Config{}, read).config, read);
  EXPECT_EQ(again.applied, Paths{});
  EXPECT_EQ(again.restarts, Paths{"node.zone"});
}

TEST(LiveSettings, OfAnotherProfileOnlyWhatIsWrittenBesidesItIsNamed) {
  Config read;
  read.membership.profile = "wan";
  read.membership.swim = health::swim_profile("wan").value();
  EXPECT_EQ(renew(Config{}, read).restarts, Paths{"membership.profile"});
  read.membership.swim.gossip_fanout = 7;
  EXPECT_EQ(renew(Config{}, read).restarts,
            (Paths{"membership.profile", "membership.gossip_fanout"}));
  read.membership = Config{}.membership;
  read.membership.swim.probe_interval = 1s;
  EXPECT_EQ(renew(Config{}, read).restarts, Paths{"membership.probe_interval"});
}

}  // namespace
}  // namespace muster::agent
