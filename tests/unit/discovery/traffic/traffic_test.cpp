#include <algorithm>

#include <gtest/gtest.h>

#include "discovery/traffic/drains.h"
#include "discovery/traffic/nat_rules.h"
#include "discovery/traffic/routing.h"
#include "discovery/traffic/stale_peers.h"
#include "tests/unit/discovery/lists.h"

namespace muster::discovery {
namespace {

using Commands = std::vector<std::string>;

struct TrafficOfTwo : testing::Test, DirectoryFixture {
  TrafficOfTwo() {
    add_instance(services, "web", 1);
    add_instance(services, "web", 2);
    services["web"].terms = {
        .port = 80, .address_number = 1, .address_port = 80, .routes = {{"a.example", "/api"}}};
  }
  const Naming naming{"muster", parse_prefix("10.96.0.0/16")};
};

TEST(Turns, FollowTheWeightsAndAreSpread) {
  EXPECT_EQ(turns_of({10, 10}), (std::vector<std::size_t>{0, 1}));
  EXPECT_EQ(turns_of({20, 10}), (std::vector<std::size_t>{0, 1, 0}));
  std::vector<std::uint32_t> many(500, 256);
  many.push_back(1);
  const auto turns = turns_of(many);
  EXPECT_LE(turns.size(), 1024U + many.size());
  EXPECT_EQ(std::count(turns.begin(), turns.end(), 500U), 1);
}

TEST_F(TrafficOfTwo, NftScriptsContainOnlyTheChanges) {
  NatRules rules(naming);
  EXPECT_NE(rules.whole(send_list()).find("{ 10.96.0.1 . 80 : goto service_web }"),
            std::string::npos);
  add_instance(services, "db", 3);
  EXPECT_EQ(rules.changes(send_list()), "");
  EXPECT_EQ(rules.changes(report_member("n1", gossip::MemberState::Failed)),
            "flush chain ip muster service_web\n"
            "add rule ip muster service_web dnat to numgen inc mod 1 map { 0 : 10.0.0.2 }\n");
  services["db"].terms = services.at("web").terms;
  services.erase("web");
  const std::string script = rules.changes(send_list());
  EXPECT_LT(script.find("delete chain ip muster service_web"), script.find("goto service_db"));
}

TEST_F(TrafficOfTwo, HaproxyIsReloadedOnlyForABackend) {
  Routing routing;
  EXPECT_EQ(routing.load(send_list()).routes, "a.example/api/ service_web\n");
  EXPECT_EQ(routing.follow(report_member("n1", gossip::MemberState::Failed)).commands,
            Commands{"disable server service_web/10.0.0.1_80"});
  EXPECT_EQ(routing.follow(report_member("n1", gossip::MemberState::Alive)).commands,
            (Commands{"set server service_web/10.0.0.1_80 weight 10",
                      "enable server service_web/10.0.0.1_80"}));
  EXPECT_TRUE(routing.retired().empty());
  add_instance(services, "web", 3, 5);
  services["web"].terms.routes = {{"", "/"}, {"a\nb", "/"}};
  const Routing::RuntimeChanges changes = routing.follow(send_list());
  EXPECT_FALSE(changes.reload);
  EXPECT_EQ(changes.commands,
            (Commands{"add server service_web/10.0.0.3_80 10.0.0.3:80 weight 5 pool-max-conn -1 "
                      "pool-purge-delay 5s",
                      "enable server service_web/10.0.0.3_80", "add map routes.map */ service_web",
                      "del map routes.map a.example/api/"}));
  add_instance(services, "db", 4);
  EXPECT_FALSE(routing.follow(send_list()).reload);
  services["db"].terms.routes = {{"db", "/"}};
  EXPECT_TRUE(routing.follow(send_list()).reload);
}

struct TrafficWithSpares : TrafficOfTwo {
  void load() {
    std::ignore = routing.load(send_list());
    EXPECT_TRUE(routing.add_spares().starts_with("backend spare_1\n  balance roundrobin\n"));
  }
  Routing::RuntimeChanges publish(const std::string& name, const RouteOptions& options = {}) {
    add_instance(services, name, 3);
    services[name].terms.routes = {{name, "/", options}};
    return routing.follow(send_list());
  }
  void publish_many(int count) {
    for (int i = 0; i < count; ++i) ASSERT_FALSE(publish("s" + std::to_string(i)).reload) << i;
  }
  Routing routing;
};

TEST_F(TrafficWithSpares, ANewServiceGetsASpareAndItsCounts) {
  load();
  add_instance(services, "db", 3);
  EXPECT_EQ(routing.follow(send_list()).commands, Commands{});
  EXPECT_EQ(routing.service_of("spare_1"), nullptr);
  const Routing::RuntimeChanges changes = publish("db");
  EXPECT_FALSE(changes.reload);
  EXPECT_EQ(
      changes.commands,
      (Commands{"add server spare_1/10.0.0.3_80 10.0.0.3:80 weight 10 pool-max-conn -1 "
                "pool-purge-delay 5s",
                "enable server spare_1/10.0.0.3_80", "add map routes.map db/ spare_1:service_db"}));
  ASSERT_NE(routing.service_of("spare_1"), nullptr);
  EXPECT_EQ(*routing.service_of("spare_1"), "db");
  EXPECT_EQ(routing.endpoints_of("spare_1", directory.list()),
            (std::map<std::string, EndpointId>{{"10.0.0.3_80", 3}}));
}

TEST_F(TrafficWithSpares, ASpareIsLentAgainOnlyAfterItsLastServerIsDeleted) {
  load();
  publish_many(64);
  services.erase("s0");
  EXPECT_EQ(routing.follow(send_list()).commands,
            (Commands{"disable server spare_1/10.0.0.3_80", "del map routes.map s0/"}));
  EXPECT_TRUE(publish("early").reload);
  services.erase("early");
  routing.deleted("spare_1/10.0.0.3_80");
  const Routing::RuntimeChanges changes = publish("late");
  ASSERT_FALSE(changes.reload);
  EXPECT_EQ(changes.commands.back(), "add map routes.map late/ spare_1:service_late");
  EXPECT_EQ(*routing.service_of("spare_1"), "late");
}

TEST_F(TrafficWithSpares, AServiceThatReturnsKeepsItsSpare) {
  load();
  std::ignore = publish("db");
  services.erase("db");
  std::ignore = routing.follow(send_list());
  EXPECT_EQ(publish("db").commands.back(), "add map routes.map db/ spare_1:service_db");
  EXPECT_EQ(routing.follow(send_list()).commands, Commands{});
  EXPECT_NE(routing.service_of("spare_1"), nullptr);
}

TEST_F(TrafficWithSpares, ASpareHasExactlyTheRulesOfItsService) {
  const RouteOptions inside{.allow = {"10.0.0.0/8"}};
  services["web"].terms.routes = {{"a.example", "/", inside}, {"b.example", "/", inside}};
  load();
  const Routing::RuntimeChanges changes = publish("same", inside);
  ASSERT_FALSE(changes.reload);
  EXPECT_TRUE(
      changes.commands.back().starts_with("add map routes.map same/ spare_65:service_same/"));
  EXPECT_TRUE(publish("other", {.allow = {"10.0.0.0/9"}}).reload);
}

TEST_F(TrafficWithSpares, NoSpareIsLentAfterAFailedCommand) {
  load();
  routing.stop_using_spares();
  EXPECT_TRUE(publish("db").reload);
}

TEST(SpareBackends, AreFoundInTheRoutesOfHaproxy) {
  EXPECT_EQ(pools_of_spares("0x1 a/ service_a\n0x2 b/x:y/ spare_2:service_b/17\n\n"),
            (std::multimap<std::string, std::string>{{"spare_2", "service_b"}}));
}

TEST_F(TrafficOfTwo, EndpointsThatOnlyTimedOutAreUsedWhileNoneIsReady) {
  const auto make_unready = [&](EndpointId id, bool timed_out) {
    services["web"].endpoints[id].state = EndpointState::NotReady;
    services["web"].endpoints[id].timed_out = timed_out;
    return send_list();
  };
  Routing routing;
  static_cast<void>(routing.load(send_list()));
  EXPECT_EQ(routing.follow(make_unready(1, true)).commands,
            Commands{"disable server service_web/10.0.0.1_80"});
  EXPECT_EQ(routing.follow(make_unready(2, true)).commands,
            (Commands{"set server service_web/10.0.0.1_80 weight 10",
                      "enable server service_web/10.0.0.1_80"}));
  const Service& web = *directory.list().find("web");
  EXPECT_FALSE(directory.list().is_published(web.terms, web.endpoints.at(2)));
  const Drain drain{.instance = 2, .service = "web", .address = {"10.0.0.2", 80}};
  EXPECT_TRUE(is_still_listed(directory.list(), drain));
  EXPECT_EQ(routing.follow(make_unready(2, false)).commands,
            Commands{"disable server service_web/10.0.0.2_80"});
  EXPECT_FALSE(is_still_listed(directory.list(), drain));
  report_member("n1", gossip::MemberState::Failed);
  EXPECT_EQ(ready(), 0U);
}

TEST_F(TrafficOfTwo, ConnectionsAreClosedOnceAndOnlyToFailedNodes) {
  StalePeerTracker tracker("n2", naming);
  const std::set<Peer> first{{parse_ip("10.0.0.1").value(), 80}};
  EXPECT_TRUE(tracker.follow(send_list()).empty());
  services["web"].endpoints[1].state = EndpointState::Stopping;
  const StalePeers stopping = tracker.follow(send_list());
  EXPECT_TRUE(stopping.dead.empty());
  EXPECT_EQ(stopping.unlisted, first);
  EXPECT_EQ(tracker.follow(report_member("n1", gossip::MemberState::Failed)).dead, first);
  services["web"].endpoints[1].state = EndpointState::NodeFailed;
  services["web"].endpoints[2].state = EndpointState::NodeFailed;
  EXPECT_TRUE(tracker.follow(send_list()).dead.empty()) << "neither again, nor to itself";
  add_instance(services, "web", 3);
  EXPECT_TRUE(tracker.follow(send_list()).empty());
  services["web"].terms.address_number = 0;
  EXPECT_EQ(tracker.follow(send_list()).unlisted.size(), 1U)
      << "another service may get its address";
}

TEST_F(TrafficOfTwo, ARouteWithOptionsIsAddedOnlyByAReload) {
  Routing routing;
  std::ignore = routing.load(send_list());
  services["web"].terms.routes.push_back({"a.example", "/admin", {.allow = {"10.0.0.0/8"}}});
  const Routing::RuntimeChanges changes = routing.follow(send_list());
  EXPECT_TRUE(changes.reload);
  EXPECT_EQ(changes.commands, Commands{});
}

TEST_F(TrafficOfTwo, StoredTextNeverBecomesSyntax) {
  services["web"].terms.routes = {{"", "/a", {.rewrite = "/x'\nbackend evil"}},
                                  {"", "/b", {.allow = {"0.0.0.0/1\nbackend evil"}}},
                                  {"", "/c", {.request_headers = {{"evil name", "a"}}}},
                                  {"", "/d", {.request_headers = {{"A", "evil' #"}}}}};
  const Routing::Files files = Routing().load(send_list());
  EXPECT_EQ(files.backends.find("evil"), std::string::npos) << files.backends;
  EXPECT_TRUE(files.routes.starts_with("*/d/ ")) << files.routes;
}

TEST_F(TrafficOfTwo, ADamagedCaAffectsOnlyItsService) {
  add_instance(services, "db", 3);
  services["db"].terms = {.routes = {{"db", "/"}}, .tls = BackendTls{"db", "damaged"}};
  const Routing::Files files =
      Routing().load(send_list(), [](const std::string&) { return false; });
  EXPECT_EQ(files.routes, "a.example/api/ service_web\n");
  EXPECT_NE(files.trouble.find("service db"), std::string::npos);
}

TEST_F(TrafficOfTwo, ConnectionsToADemotedMemberCloseOnceItsSuccessorServes) {
  StalePeerTracker tracker("n1", naming);
  const auto dead_after = [&](EndpointState first, EndpointState second) {
    services["web"].endpoints[1].state = first;
    services["web"].endpoints[2].state = second;
    return tracker.follow(send_list()).dead;
  };
  using State = EndpointState;
  EXPECT_TRUE(dead_after(State::Ready, State::Standby).empty());
  EXPECT_TRUE(dead_after(State::NotReady, State::Standby).empty());
  EXPECT_TRUE(dead_after(State::Standby, State::Standby).empty()) << "it may still replicate";
  EXPECT_EQ(dead_after(State::Standby, State::Ready),
            (std::set<Peer>{{parse_ip("10.0.0.1").value(), 80}}));
  EXPECT_TRUE(dead_after(State::Standby, State::Ready).empty());
}

TEST_F(TrafficOfTwo, ThereIsADetourAroundASuspectWhileAnotherIsReady) {
  const Peer first{parse_ip("10.0.0.1").value(), 80};
  const Peer second{parse_ip("10.0.0.2").value(), 80};
  const Peer inner{parse_ip("10.88.0.2").value(), 8080};
  const ServiceList list = send_list();
  const Detours detours = detours_around({"n1"}, list, naming, {{second, inner}});
  ASSERT_EQ(detours.size(), 1U);
  EXPECT_EQ(detours.begin()->second.from, std::set{first});
  EXPECT_EQ(detours.begin()->second.to, std::vector{inner});
  EXPECT_TRUE(detours_around({"n1", "n2"}, list, naming, {}).empty());
  EXPECT_TRUE(detours_around({"n3"}, list, naming, {}).empty());
}

}  // namespace
}  // namespace muster::discovery
