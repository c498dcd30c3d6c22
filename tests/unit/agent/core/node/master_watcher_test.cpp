#include "agent/core/node/master_watcher.h"

#include <gtest/gtest.h>

#include "tests/unit/alerting/example_configs.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct MasterWatcherTest : testing::Test {
  static gossip::Claim alive(const NodeName& name) {
    gossip::Card card{name, {name + ".example", 7946}, {}};
    card.meta.protocol = {gossip::kProtocolMin, gossip::kProtocolMax};
    return {gossip::MemberState::Alive, name, 0, {}, std::make_shared<const gossip::Card>(card)};
  }
  MasterWatcherTest() {
    self.name = "n2";
    options.rules.cluster = "prod";
    options.read_config = [this](std::string_view text, const alerting::ConfigReadOptions&)
        -> Result<std::shared_ptr<const alerting::AlertingConfig>> {
      if (text != "config") return fail(Code::InvalidArgument, "hunter2 is wrong");
      return config;
    };
  }
  void lose_master(const rpc::MasterWatch& orders = {.config = "config"}) {
    watcher.on_orders("n1", orders);
    watcher.on_coordinator_lost(now, now);
  }
  // Returns the notifications of that time. Each is accepted.
  std::vector<alerting::Deliver> pass(Duration time) {
    std::vector<alerting::Deliver> sent;
    const Instant end = now + time;
    while (watcher.deadline() <= end) {
      now = std::max(now, watcher.deadline());
      watcher.tick(now);
      for (Effect& effect : effects.take()) {
        if (const auto* notice = get_if<Notice>(&effect)) log += notice->text + "\n";
        const auto* order = get_if<alerting::Deliver>(&effect);
        if (order != nullptr) watcher.on({sent.emplace_back(*order).id, {200, {}, {}}}, now);
      }
    }
    now = end;
    return sent;
  }
  alerting::Integration& hook() { return config->receivers.at(0).integrations.at(0); }

  Instant now{100s};
  WallAnchor wall{now, WallTime(1'800'000'000s)};
  Rng rng{1};
  health::Swim swim{{}, "prod", alive("n2"), now, rng};
  std::shared_ptr<alerting::AlertingConfig> config = alerting::webhooks_to({"ops"});
  MasterOptions options;
  NodeInfo self;
  EffectQueue effects;
  MasterWatcher watcher{options, self, swim, wall, effects};
  std::string log;
};

TEST_F(MasterWatcherTest, ReportsASilentMasterOnceAndThenItsReturn) {
  hook().url = {.name = "url"};
  lose_master({.config = "config", .secrets = {{"url", "http://hook/\n"}}, .zone = "a"});
  EXPECT_TRUE(pass(14s).empty());
  const auto sent = pass(10min);
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].to->url.text, "http://hook/");
  const alerting::Alert& alert = sent[0].notification.alerts.at(0).alert;
  EXPECT_EQ(alert.labels, (alerting::Labels{{"alertname", "NodeFailed"},
                                            {"cluster", "prod"},
                                            {"node", "n1"},
                                            {"severity", "critical"},
                                            {"zone", "a"}}));
  EXPECT_EQ(alert.annotations.at("summary"), "n2 gets no answer from n1, the only master");
  EXPECT_EQ(alerting::incident_of(alert), "only master n1 at 2027-01-15T08:00:00Z");
  watcher.on_registered("n1", now);
  watcher.on_orders("n1", {});  // the resolved notification is still sent
  const auto resolved = pass(2min);
  ASSERT_EQ(resolved.size(), 1U);
  EXPECT_FALSE(resolved[0].notification.alerts.at(0).firing);
  EXPECT_EQ(watcher.deadline(), kNever);
}

TEST_F(MasterWatcherTest, AMasterThatStoppedInOrderHasTenMinutesToReturn) {
  lose_master({.config = "config", .is_stopping = true});
  EXPECT_TRUE(pass(599s).empty());
  EXPECT_EQ(pass(2s).size(), 1U);
}

TEST_F(MasterWatcherTest, AMasterThatCrashesBeforeItRepeatsTheOrdersIsReported) {
  lose_master({.config = "config", .is_stopping = true});
  watcher.on_registered("n1", now);
  watcher.on_coordinator_lost(now, now);
  EXPECT_EQ(pass(16s).size(), 1U);
}

TEST_F(MasterWatcherTest, OrdersThatAreNotRepeatedOrAreTakenBackEnd) {
  lose_master();
  watcher.on_registered("n1", now);
  EXPECT_TRUE(pass(20s).empty());
  watcher.on_coordinator_lost(now, now);
  EXPECT_EQ(watcher.deadline(), kNever);
  watcher.on_orders("n1", {.config = "config"});
  lose_master({});
  EXPECT_EQ(watcher.deadline(), kNever);
}

TEST_F(MasterWatcherTest, MaintenanceMutesTheAlertAndASilenceDelaysIt) {
  lose_master({.config = "config", .in_maintenance = true});
  EXPECT_TRUE(pass(1h).empty());
  lose_master({.config = "config", .silenced_until = wall.wall_at(now + 1min)});
  EXPECT_TRUE(pass(59s).empty());
  EXPECT_EQ(pass(3s).size(), 1U);
}

TEST_F(MasterWatcherTest, AMasterThatIsAliveInGossipIsNotReported) {
  swim.resume({alive("n1")}, now);
  lose_master();
  EXPECT_TRUE(pass(1min).empty());
}

TEST_F(MasterWatcherTest, ANodeWithoutRootWorkloadsSendsNoFile) {
  hook().credentials = {.file = "/etc/token"};
  self.takes_root_workloads = false;
  lose_master();
  EXPECT_TRUE(pass(1min).empty());
  EXPECT_NE(log.find("receiver ops is skipped"), std::string::npos) << log;
}

TEST_F(MasterWatcherTest, AnUnreadableConfigurationIsNotQuoted) {
  lose_master({.config = "other"});
  const std::vector<Effect> said = effects.take();
  ASSERT_EQ(said.size(), 1U);
  EXPECT_EQ(get_if<Notice>(said.data())->text.find("hunter2"), std::string::npos);
  EXPECT_EQ(watcher.deadline(), kNever);
}

}  // namespace
}  // namespace muster::agent
