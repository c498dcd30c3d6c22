// Tests the traffic rules with default settings: what they heal, and what they must leave alone.
// Runs production Nodes, and the production core of a load balancer, in virtual time.
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/model/instance_index.h"
#include "discovery/traffic/outliers.h"
#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;
using Names = std::set<std::string>;

struct Reply {
  Duration after = 10ms;
  bool is_error = false;
  bool connects = true;
};
constexpr Reply kGood{};
constexpr Reply kError{.is_error = true};
constexpr Reply kHang{.after = 24h};

// The masters are n1 to n3, and n1 has the load balancer. The workers are n4 to n7.
struct Traffic : testing::Test {
  static constexpr Duration kInterval = 500ms;
  struct Request {
    EndpointId endpoint = 0;
    Instant ends_at{};
    Reply reply;
  };

  static WorldOptions options() {
    WorldOptions options;
    options.nodes = 7;
    return options;
  }

  void place(std::uint32_t replicas) {
    for (const NodeName& name : world.names()) {
      NodeInfo& info = world.configure(name).info;
      info.state_version = kStateVersion;
      info.takes_workloads = !info.master;
      info.has_router = name == "n1";
    }
    world.start_all();
    ASSERT_TRUE(
        world.run_until([&] { return world.state() && world.state()->nodes.size() == 7; }, 15s));
    spec.name = "web";
    spec.command = {"service"};
    spec.replicas = replicas;
    spec.auto_port = true;
    spec.readiness.emplace().kind = ProbeKind::Http;
    spec.service.emplace().routes = {{"shop.example", "/"}};
    world.write(world.coordinator(), PutWorkload{spec});
    world.run_for(20s);
    run(20s);
    originals = ready();
    ASSERT_EQ(originals.size(), replicas);
    first = *originals.begin();
  }
  void TearDown() override { EXPECT_EQ(world.violation(), ""); }

  EndpointId round_robin(const Service& service) {
    EndpointId best = 0;
    int total = 0;
    for (const auto& [id, endpoint] : service.endpoints) {
      if (endpoint.state != EndpointState::Ready) continue;
      total += static_cast<int>(endpoint.weight);
      credit[id] += static_cast<int>(endpoint.weight);
      if (best == 0 || credit[id] > credit[best]) best = id;
    }
    credit[best] -= total;
    return best;
  }

  void balance() {
    const discovery::ServiceList& list = world.node("n1").services();
    const Service service = *outliers.applied_to(list).find("web");
    discovery::CountsByEndpoint counts;
    const auto state = world.state();
    for (unsent += rate * seconds(kInterval); unsent >= 1; --unsent) {
      const EndpointId id = round_robin(service);
      const auto instance = state->placements.find(id);
      if (instance == state->placements.end()) continue;
      const Reply reply = replies(instance->second);
      ++sent[id];
      counts[id].counts += {.requests = 1, .failed_connections = reply.connects ? 0U : 1U};
      if (reply.connects)
        open.push_back({id, world.now() + std::min(reply.after, client_timeout), reply});
    }
    world.run_for(kInterval);
    std::erase_if(open, [&](const Request& one) {
      discovery::ServerCounts& server = counts[one.endpoint];
      const bool has_ended = one.ends_at <= world.now();
      server.open += has_ended ? 0 : 1;
      if (has_ended && one.reply.after < client_timeout)
        server.counts += {.answers = 1,
                          .errors = one.reply.is_error ? 1U : 0U,
                          .response_ms = static_cast<std::uint64_t>(one.reply.after / 1ms)};
      return has_ended;
    });
    const discovery::ServiceList& now = world.node("n1").services();
    std::erase_if(counts,
                  [&](const auto& one) { return !now.find("web")->endpoints.contains(one.first); });
    report = outliers.on_counts(now, {{"web", counts}}, world.now());
    world.happen("n1", agent::RequestsCounted{report});
  }

  bool run_until(const std::function<bool()>& holds, Duration limit) {
    for (const Instant until = world.now() + limit; world.now() < until && !holds();) {
      balance();
      was_taken_out = was_taken_out || !report.outliers.empty();
      for (const auto& [id, alert] : world.state()->alerts) {
        if (!text_in(alert.labels, "workload").empty())
          alerts.emplace(text_in(alert.labels, "alertname"));
      }
    }
    return holds();
  }
  void run(Duration time) {
    run_until([] { return false; }, time);
  }

  std::set<InstanceId> ready() {
    std::set<InstanceId> found;
    const auto state = world.state();
    for (const Placement* one : placements_of(*state, "web")) {
      if (one->status.phase == Phase::Ready && one->wanted == Wanted::Run)
        found.insert(one->instance);
    }
    return found;
  }
  void expect_left_alone(Duration time) {
    EXPECT_FALSE(run_until([&] { return ready() != originals; }, time));
    EXPECT_EQ(world.processes("web").size(), originals.size());
    EXPECT_EQ(alerts, Names{});
  }
  void let_first(Reply reply) {
    replies = [this, reply](const Placement& one) { return one.instance == first ? reply : kGood; };
  }
  void let_new(Reply reply) {
    replies = [reply](const Placement& one) { return one.revision == 2 ? reply : kGood; };
  }
  // Each process fills a cache at its first request, and all requests wait for that.
  Reply with_cold_cache(const Placement& one, Duration time) {
    const Instant warm = warm_at.try_emplace(one.instance, world.now() + time).first->second;
    return {std::max<Duration>(warm - world.now(), 10ms)};
  }
  void release() {
    spec.command = {"service", "v2"};
    world.write(world.coordinator(), PutWorkload{spec});
    ASSERT_TRUE(run_until([&] { return roll().open(); }, 5s));
  }
  WorkloadRollout roll() { return world.state()->workloads.at("web").roll; }
  RolloutState outcome() {
    run_until([&] { return !roll().open(); }, 5min);
    return state_of(roll());
  }

  World world{options(), 1};
  WorkloadSpec spec;
  std::function<Reply(const Placement&)> replies = [](const Placement&) { return kGood; };
  double rate = 20;  // requests per second
  Duration client_timeout = 40s;

  std::set<InstanceId> originals;
  InstanceId first = 0;
  TrafficReport report;
  std::map<EndpointId, int> sent;
  Names alerts;  // all that have fired for the workload
  bool was_taken_out = false;

  discovery::Outliers outliers;
  std::map<EndpointId, int> credit;
  std::vector<Request> open;
  std::map<InstanceId, Instant> warm_at;
  double unsent = 0;
};

TEST_F(Traffic, AFailingInstanceGetsASpareAndReturnsWhenItRecovers) {
  place(3);
  let_first(kError);
  EXPECT_TRUE(run_until([&] { return alerts.contains("InstanceTakenOut"); }, 10s));
  EXPECT_TRUE(run_until([&] { return ready().size() == 3 && !ready().contains(first); }, 2min));
  let_first(kGood);
  EXPECT_TRUE(run_until([&] { return ready() == originals && report.outliers.empty(); }, 2min))
      << testing::PrintToString(ready()) << " are ready; outliers: " << report.outliers.size();
}

TEST_F(Traffic, AnInstanceThatAnswersNothingGoesOutAndAlertsWhenItStaysSo) {
  client_timeout = 1h;
  place(3);
  let_first(kHang);
  EXPECT_TRUE(run_until([&] { return was_taken_out; }, 6s));
  expect_left_alone(30s);
  EXPECT_TRUE(run_until([&] { return alerts.contains("InstanceTakenOut"); }, 20s));
}

TEST_F(Traffic, AFarInstanceOnlyGetsFewerRequests) {
  place(2);
  let_first({80ms});
  expect_left_alone(30s);
  sent.clear();
  expect_left_alone(3min);
  EXPECT_FALSE(was_taken_out);
  EXPECT_EQ(report.slow.size(), 1U);
  EXPECT_NEAR(sent[first], rate * 180 / 6, 20);
}

TEST_F(Traffic, AnInstanceThatNeedsSecondsForEachAnswerKeepsServing) {
  place(3);
  let_first({6s});
  expect_left_alone(15s);
  was_taken_out = false;
  expect_left_alone(3min);
  EXPECT_FALSE(was_taken_out);
}

TEST_F(Traffic, AServiceThatIsSlowAsAWholeAlertsOnlyIfClientsGiveUp) {
  place(3);
  replies = [](const Placement&) { return Reply{30s}; };
  expect_left_alone(2min);
  replies = [](const Placement&) { return kGood; };
  expect_left_alone(4min);
  replies = [](const Placement&) { return kHang; };
  EXPECT_TRUE(run_until([&] { return alerts.contains("ServiceErrors"); }, client_timeout + 20s));
  EXPECT_FALSE(was_taken_out);
}

TEST_F(Traffic, AServiceThatAnswersOnlyLongRequestsAlertsNobody) {
  client_timeout = 1h;
  place(3);
  replies = [](const Placement&) { return Reply{2min}; };
  expect_left_alone(5min);
}

TEST_F(Traffic, AReleaseWithAColdCacheSucceedsWithoutAnAlert) {
  place(3);
  replies = [this](const Placement& one) {
    return one.revision == 2 ? with_cold_cache(one, 25s) : kGood;
  };
  release();
  EXPECT_EQ(outcome(), RolloutState::Done);
  run(1min);
  EXPECT_EQ(alerts, Names{});
}

TEST_F(Traffic, AnOutageOfASharedDatabaseRollsNothingBack) {
  rate = 50;
  place(3);
  for (Duration after = 0s; after < 40s; after += 7s) {
    const Instant began = world.now() + after;
    replies = [this, began](const Placement&) {
      return world.now() >= began && world.now() < began + 8s ? kError : kGood;
    };
    spec.command.emplace_back("again");
    world.write(world.coordinator(), PutWorkload{spec});
    run(2s);
    ASSERT_EQ(outcome(), RolloutState::Done) << seconds(after) << ": " << roll().why;
    run(20s);
  }
}

TEST_F(Traffic, AReleaseThatAnswersWithErrorsIsRolledBack) {
  place(3);
  let_new(kError);
  release();
  EXPECT_EQ(outcome(), RolloutState::Reverted);
  EXPECT_NE(roll().why.find("update.errorThreshold: off"), std::string::npos) << roll().why;
  EXPECT_EQ(ready(), originals);
}

TEST_F(Traffic, AReleaseThatAnswersNothingIsRolledBackWhenClientsGiveUp) {
  place(3);
  let_new(kHang);
  release();
  EXPECT_EQ(outcome(), RolloutState::Reverted);
  EXPECT_EQ(ready(), originals);
}

TEST_F(Traffic, AFirewallThatAdmitsOnlyTheLoadBalancerChangesNothing) {
  rate = 0;
  spec.restart.elsewhere = true;
  place(1);
  world.misses = [](const NodeName&, const std::string&) { return true; };
  expect_left_alone(1min);
  rate = 0.1;
  expect_left_alone(5min);
  let_first({.connects = false});
  EXPECT_TRUE(run_until([&] { return alerts.contains("EndpointUnreachable"); }, 30s));
  EXPECT_EQ(ready(), originals);
}

}  // namespace
}  // namespace muster::sim
