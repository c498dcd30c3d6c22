// Tests that temporary faults cause no lost process and no failover. Runs production Nodes in
// virtual time, with a replicated service, an exclusive workload, a floating IP and a group on
// three workers.
#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kAvailabilitySeeds = 20;
constexpr const char* kGroupIp = "10.9.0.1/24";
constexpr const char* kBareIp = "10.9.0.2/24";

struct Availability : testing::Test {
  static WorkloadSpec service(const std::string& name, std::uint32_t replicas,
                              Duration lease = {}) {
    WorkloadSpec spec;
    spec.name = name;
    spec.command = {"service"};
    spec.replicas = replicas;
    spec.lease = lease;
    return spec;
  }
  static WorkloadSpec exclusive(Duration lease = {}) {
    WorkloadSpec spec = service("only", 1, lease);
    spec.exclusive = true;
    return spec;
  }
  static WorkloadSpec floating(Duration lease = {}) {
    WorkloadSpec spec = service("lb", 2, lease);
    spec.floating_address = {kBareIp, "eth0"};
    return spec;
  }
  static WorkloadSpec group(Duration lease = {}) {
    WorkloadSpec spec = service("db", 2, lease);
    spec.floating_address = {kGroupIp, "eth0"};
    spec.group = GroupSpec{1, {"up"}, {"down"}, {}, 5s, {}, false};
    return spec;
  }
  static std::vector<WorkloadSpec> all_kinds() {
    return {service("web", 3), exclusive(), floating(), group()};
  }

  void form(std::uint64_t seed, std::vector<WorkloadSpec> workloads, std::size_t masters = 3,
            std::size_t nodes = 6) {
    WorldOptions options;
    options.nodes = nodes;
    options.masters = masters;
    world = std::make_unique<World>(options, seed);
    for (const NodeName& name : world->names())
      world->configure(name).info.takes_workloads =
          masters == 1 || !world->configure(name).info.master;
    world->start_all();
    ASSERT_TRUE(world->run_until(
        [&] { return world->state() && world->state()->nodes.size() == nodes; }, 15s));
    specs = std::move(workloads);
    for (const WorkloadSpec& spec : specs) world->write(world->coordinator(), PutWorkload{spec});
    ASSERT_TRUE(world->run_until([&] { return all_served(); }, 40s));
    world->run_for(3s + 37ms * seed);
    pids_before = pids();
    tokens_before = world->state()->next_token;
  }
  // Returns the node that serves the workload, or empty if none does.
  [[nodiscard]] NodeName server_of(const WorkloadSpec& spec) const {
    for (const NodeName& node : world->names()) {
      if (spec.floating_address &&
          world->holders_of(spec.floating_address->ip) != std::vector{node})
        continue;
      for (const auto& [pid, process] : world->processes_on(node)) {
        const bool acts = process.paused_since == kNever && (!spec.group || process.promoted);
        if (process.workload == spec.name && acts) return node;
      }
    }
    return "";
  }
  [[nodiscard]] bool all_served() const {
    return std::ranges::none_of(specs, [&](const auto& spec) { return server_of(spec).empty(); });
  }
  [[nodiscard]] std::set<std::int64_t> pids() const {
    std::set<std::int64_t> all;
    for (const NodeName& node : world->names()) {
      for (const auto& [pid, process] : world->processes_on(node)) all.insert(pid);
    }
    return all;
  }
  bool is_served_for(Duration time) {
    return !world->run_until([&] { return !all_served(); }, time);
  }
  // Expects all workloads to be served after `limit` and from then on, by their original processes.
  void expect_unharmed(Duration limit) {
    world->run_for(limit);
    EXPECT_TRUE(is_served_for(12s));
    EXPECT_EQ(pids(), pids_before);
    ASSERT_TRUE(world->state());
    EXPECT_EQ(world->state()->next_token, tokens_before) << "something was placed or activated";
    EXPECT_EQ(world->violation(), "");
  }
  void silence_all() {
    for (const NodeName& name : world->names()) world->partition({name});
  }
  [[nodiscard]] std::vector<NodeName> two_masters(std::uint64_t seed) const {
    return {"n" + std::to_string(1 + seed % 3), "n" + std::to_string(1 + (seed + 1) % 3)};
  }
  static Duration up_to_25s(std::uint64_t seed) {
    return seed <= 14 ? 250ms + 250ms * static_cast<int>(seed)
                      : 3500ms * static_cast<int>(seed - 13);
  }

  std::unique_ptr<World> world;
  std::vector<WorkloadSpec> specs;
  std::set<std::int64_t> pids_before;
  std::uint64_t tokens_before = 0;
};

TEST_F(Availability, TheWholeNetworkIsSilent) {
  for (std::uint64_t seed = 1; seed <= kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, all_kinds());
    silence_all();
    world->run_for(up_to_25s(seed));
    world->heal();
    expect_unharmed(3s);
  }
}

TEST_F(Availability, TwoElectionsFollowEachOther) {
  for (std::uint64_t seed = 1; seed <= kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, all_kinds());
    const NodeName first = world->coordinator();
    world->freeze(first);
    ASSERT_TRUE(world->run_until([&] { return world->coordinator() != first; }, 5s));
    world->freeze(world->coordinator());
    world->thaw(first);
    expect_unharmed(3s);
  }
}

TEST_F(Availability, MastersAreFrozen) {
  for (std::uint64_t seed = 1; seed <= kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, all_kinds());
    const std::vector<NodeName> frozen =
        seed % 2 == 0 ? two_masters(seed) : std::vector<NodeName>{"n1", "n2", "n3"};
    for (const NodeName& name : frozen) world->freeze(name);
    world->run_for(up_to_25s(seed));
    for (const NodeName& name : frozen) world->thaw(name);
    expect_unharmed(3s);
  }
}

TEST_F(Availability, TheDisksOfTwoMastersStall) {
  for (std::uint64_t seed = 1; seed <= kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, all_kinds());
    for (const NodeName& name : two_masters(seed))
      world->set_disk(name, {.fsync = up_to_25s(seed)});
    world->write("n4", MaintainNode{"n1", Maintenance::Cordoned});
    EXPECT_TRUE(is_served_for(500ms));
    for (const NodeName& name : two_masters(seed)) world->set_disk(name, {});
    EXPECT_TRUE(is_served_for(up_to_25s(seed)));
    expect_unharmed(0s);
  }
}

TEST_F(Availability, TheHolderIsAwayForLessThanHalfItsLease) {
  for (std::uint64_t seed = 1; seed <= 2 * kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    const Duration lease = seed % 4 < 2 ? 2s : 30s;
    form(seed, {std::array{exclusive(lease), floating(lease), group(lease)}.at(seed % 3)});
    const NodeName holder = server_of(specs.front());
    seed % 2 == 0 ? world->partition({holder}) : world->kill_agent(holder);
    EXPECT_TRUE(is_served_for(lease / 2 - 10ms));
    seed % 2 == 0 ? world->heal() : world->start(holder);
    // A short lease gets an extra second after a partition, because the simulated TCP backs off
    // like Linux without the socket options that agents set.
    expect_unharmed(seed % 2 == 0 && lease == 2s ? 1s : 0s);
  }
}

TEST_F(Availability, AnAnnouncedRestartTakesEightSeconds) {
  for (std::uint64_t seed = 1; seed <= kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, all_kinds());
    const NodeName holder = server_of(specs.at(1 + seed % 3));
    world->restart(holder);
    ASSERT_TRUE(world->run_until([&] { return !world->alive(holder); }, 1s));
    // The next coordinator also honours the announcement.
    if (seed % 2 == 0) world->kill_node(world->coordinator());
    EXPECT_TRUE(is_served_for(8s));
    world->start(holder);
    expect_unharmed(0s);
  }
}

TEST_F(Availability, ARestartIsAnnouncedDuringAnElection) {
  for (std::uint64_t seed = 1; seed <= kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, {exclusive()});
    const NodeName holder = server_of(specs.front());
    world->kill_node(world->coordinator());
    world->run_for(10ms);
    world->restart(holder);
    EXPECT_TRUE(is_served_for(8s));
    ASSERT_FALSE(world->alive(holder));
    world->start(holder);
    expect_unharmed(0s);
  }
}

TEST_F(Availability, AfterARestartTheLeaseIsAsShortAsBefore) {
  form(1, {exclusive()});
  const NodeName holder = server_of(specs.front());
  world->restart(holder);
  ASSERT_TRUE(world->run_until([&] { return !world->alive(holder); }, 1s));
  world->start(holder);
  world->run_for(1s);
  world->partition({holder});
  world->run_for(2200ms);
  EXPECT_NE(server_of(specs.front()), holder);
  EXPECT_TRUE(all_served());
  EXPECT_EQ(world->violation(), "");
}

TEST_F(Availability, TwoMastersAreOffForFiveMinutes) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, {group(), floating()});
    for (const NodeName& name : two_masters(seed)) world->power_off(name);
    EXPECT_TRUE(is_served_for(5min));
    for (const NodeName& name : two_masters(seed)) world->start(name);
    expect_unharmed(0s);
  }
}

TEST_F(Availability, WithoutAQuorumTheActiveMemberNeedsItsStandby) {
  form(1, {group()});
  const NodeName holder = server_of(specs.front());
  for (const NodeName& name : two_masters(1)) world->power_off(name);
  EXPECT_TRUE(is_served_for(10s));
  world->partition({holder});
  EXPECT_FALSE(is_served_for(1600ms));
}

TEST_F(Availability, NoNewMemberIsPromotedWhileTheGroupIsCutOff) {
  for (std::uint64_t seed = 1; seed <= kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, {group()}, 3, 8);
    const NodeName holder = server_of(specs.front());
    std::set<NodeName> members;
    for (const auto& [id, placement] : world->state()->placements) members.insert(placement.node);
    world->partition(members);
    EXPECT_FALSE(world->run_until([&] { return server_of(specs.front()) != holder; }, 20s));
    world->heal();
    EXPECT_TRUE(world->run_until([&] { return world->disagreement().empty(); }, 30s));
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(Availability, ACompletelyLostGroupRecoversWhenItsHolderIsForgotten) {
  form(1, {group()}, 3, 8);
  const NodeName holder = server_of(specs.front());
  for (const auto state = world->state(); const auto& [id, placement] : state->placements)
    world->power_off(placement.node);
  EXPECT_FALSE(world->run_until([&] { return all_served(); }, 20s));
  world->write(world->coordinator(), ForgetNode{holder});
  EXPECT_TRUE(world->run_until([&] { return all_served(); }, 1s));
}

TEST_F(Availability, ACompletelyLostGroupRecoversWhenTheNodeOfAStandbyReturns) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, {group()}, 3, 8);
    const NodeName holder = server_of(specs.front());
    NodeName standby;
    for (const auto state = world->state(); const auto& [id, placement] : state->placements) {
      world->power_off(placement.node);
      if (placement.node != holder) standby = placement.node;
    }
    world->run_for(10s);
    if (seed % 2 == 0) world->write(world->coordinator(), ForgetNode{standby});
    EXPECT_FALSE(world->run_until([&] { return all_served(); }, 10s));
    world->start(standby);
    EXPECT_TRUE(world->run_until([&] { return all_served(); }, 5s));
    EXPECT_EQ(world->violation(), "");
  }
}

TEST_F(Availability, AStandbyThatWasReplacedNeedNotPromise) {
  form(1, {group()});
  const NodeName holder = server_of(specs.front());
  for (const auto state = world->state(); const auto& [id, placement] : state->placements) {
    if (placement.node != holder) world->power_off(placement.node);
  }
  EXPECT_TRUE(is_served_for(10s));
  for (const NodeName& name : two_masters(1)) world->power_off(name);
  EXPECT_TRUE(is_served_for(1min));
}

TEST_F(Availability, AThawedProcessHasItsAddress) {
  WorkloadSpec spec = exclusive();
  spec.floating_address = {kBareIp, "eth0"};
  form(1, {spec});
  silence_all();
  world->run_for(4s);
  world->heal();
  ASSERT_TRUE(
      world->run_until([&] { return world->processes("only").at(0).paused_since == kNever; }, 5s));
  EXPECT_EQ(world->holders_of(kBareIp).size(), 1U);
  expect_unharmed(0s);
}

TEST_F(Availability, TheCoordinatorIsCutFromAllWorkers) {
  for (std::uint64_t seed = 1; seed <= kAvailabilitySeeds; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, all_kinds());
    const NodeName coordinator = world->coordinator();
    for (const char* worker : {"n4", "n5", "n6"}) {
      world->cut(coordinator, worker);
      world->cut(worker, coordinator);
    }
    expect_unharmed(5s);
  }
}

TEST_F(Availability, LeadershipMovesToTheOnlyMasterThatReachesTheWorkers) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    form(seed, {exclusive()});
    const NodeName coordinator = world->coordinator();
    const std::vector<NodeName> pair = two_masters(seed);
    for (const NodeName& master : {coordinator, pair[pair[0] == coordinator ? 1 : 0]}) {
      for (const char* worker : {"n4", "n5", "n6"}) {
        world->cut(master, worker);
        world->cut(worker, master);
      }
    }
    world->run_for(10s);
    expect_unharmed(10s);
  }
}

TEST_F(Availability, TheInstancesOfAFloatingIpSpreadAgainWhenTheirSecondNodeIsBack) {
  form(1, {floating()}, 3, 5);
  const NodeName holder = server_of(floating());
  const NodeName other = holder == "n4" ? "n5" : "n4";
  world->power_off(other);
  ASSERT_TRUE(world->run_until([&] { return world->processes_on(holder).size() == 2; }, 10s));
  world->start(other);
  EXPECT_TRUE(is_served_for(15s));
  EXPECT_EQ(world->processes_on(other).size(), 1U);
  EXPECT_EQ(world->processes_on(holder).size(), 1U);
  EXPECT_EQ(world->violation(), "");
}

TEST_F(Availability, AFloatingIpFailsOverThoughItsInstancesWereAllOnOneNode) {
  form(1, {}, 3, 5);
  world->write("n1", MaintainNode{"n5", Maintenance::Cordoned});
  specs = {floating()};
  world->write("n1", PutWorkload{floating()});
  ASSERT_TRUE(world->run_until([&] { return all_served(); }, 10s));
  world->run_for(5s);
  world->power_off("n4");
  world->write("n1", MaintainNode{"n5", Maintenance::None});
  EXPECT_TRUE(world->run_until([&] { return server_of(floating()) == "n5"; }, 6s));
  EXPECT_EQ(world->violation(), "");
}

TEST_F(Availability, AStandbyIsPromotedAsSoonAsDemoteHasSucceeded) {
  WorkloadSpec slow = group();
  slow.command = {"stubborn"};
  form(1, {slow}, 3, 5);
  const NodeName holder = server_of(slow);
  world->leave(holder);
  EXPECT_TRUE(world->run_until([&] { return all_served() && server_of(slow) != holder; }, 1s));
  EXPECT_FALSE(world->processes_on(holder).empty()) << "it still ends";
  EXPECT_EQ(world->violation(), "");
}

TEST_F(Availability, ANodeThatBootsWithoutAQuorumStartsInstancesThatNeedNoLease) {
  form(1, {service("web", 1), exclusive()}, 3, 4);
  for (const char* name : {"n2", "n3", "n4"}) world->power_off(name);
  world->start("n4");
  world->run_for(11s);
  EXPECT_EQ(server_of(specs[0]), "n4");
  EXPECT_EQ(server_of(specs[1]), "");
}

TEST_F(Availability, TwoNodesKeepAnAddressWhenTheOnlyMasterDies) {
  for (const char* holder : {"n1", "n2"}) {
    SCOPED_TRACE(holder);
    WorkloadSpec spec = floating();
    spec.without_quorum = WithoutQuorum::Takeover;
    form(1, {spec}, 1, 2);
    world->write("n1", SwitchOver{"lb", holder});
    world->run_for(2s);
    ASSERT_EQ(server_of(spec), holder);
    world->power_off("n1");
    EXPECT_TRUE(world->run_until([&] { return server_of(spec) == "n2"; }, 3s));
    EXPECT_TRUE(is_served_for(1min));
    world->start("n1");
    EXPECT_FALSE(world->run_until([&] { return server_of(spec) != "n2"; }, 20s));
    EXPECT_EQ(world->violation(), "");
  }
}

}  // namespace
}  // namespace muster::sim
