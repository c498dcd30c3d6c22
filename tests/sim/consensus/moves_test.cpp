// Tests that a cluster follows its masters to new addresses. Runs production Nodes in virtual time.
#include <algorithm>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

struct MovedMasters : testing::Test {
  void form(std::size_t masters, std::uint64_t seed) {
    WorldOptions options;
    options.masters = masters;
    options.nodes = masters + 2;
    world = std::make_unique<World>(options, seed);
    world->start_all();
    ASSERT_TRUE(world->run_until(
        [&] { return world->state() && world->state()->nodes.size() == options.nodes; }, 15s));
    world->run_for(3s);
  }
  static std::string new_host(const NodeName& name) { return "10.8.0." + name.substr(1); }
  // Corrects the address of `master` in the muster.yaml of `node`.
  void correct(const NodeName& node, const NodeName& master) {
    agent::NodeOptions& options = world->configure(node);
    options.masters.at(master).host = new_host(master);
    options.masters_digest += fnv1a64(master);
    if (node != master) options.join.push_back({new_host(master), options.info.gossip.port});
  }
  void renumber(const NodeName& name) {
    world->power_off(name);
    NodeInfo& info = world->configure(name).info;
    info.gossip.host = info.rpc.host = info.http.host = new_host(name);
    if (info.master) correct(name, name);
  }
  // Every running node is registered at its address, and every running master has that on record.
  [[nodiscard]] bool has_followed() const {
    const auto state = world->state();
    return state && std::ranges::all_of(world->names(), [&](const NodeName& name) {
             if (!world->alive(name)) return true;
             const NodeInfo& info = world->configure(name).info;
             const NodeRecord& node = state->nodes.at(name);
             if (node.state != NodeState::Alive || node.info.rpc != info.rpc ||
                 world->view(name)->coordinator != world->coordinator())
               return false;
             return !info.master || state->masters.at(name).rpc == info.rpc;
           });
  }
  void expect_followed() {
    world->run_for(10s);
    EXPECT_TRUE(world->run_until([&] { return has_followed(); }, 30s));
    EXPECT_EQ(world->violation(), "");
    EXPECT_TRUE(world->halts().empty());
  }

  std::unique_ptr<World> world;
};

TEST_F(MovedMasters, AMovedMasterCountsTowardsTheQuorumEvenAfterARestartOfAll) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    form(3, seed);
    renumber("n3");
    world->start("n3");
    expect_followed();
    world->run_for(1s);
    for (const char* name : {"n1", "n2", "n3"}) world->power_off(name);
    for (const char* name : {"n1", "n3"}) world->start(name);
    expect_followed();
  }
}

TEST_F(MovedMasters, ARenumberedClusterComesBack) {
  for (const std::size_t masters : {3U, 5U}) {
    SCOPED_TRACE(masters);
    form(masters, masters);
    for (const NodeName& name : world->names()) {
      renumber(name);
      if (name != "n1") correct(name, "n1");
    }
    world->start_all();
    expect_followed();
  }
}

TEST_F(MovedMasters, NodesThatStayFindTheMastersThatMove) {
  for (const auto& [masters, moved] : {std::pair(3U, 3U), {3U, 2U}}) {
    SCOPED_TRACE(std::to_string(moved) + " of " + std::to_string(masters));
    form(masters, 7);
    for (std::size_t i = 0; i < moved; ++i) renumber(world->names()[i]);
    if (moved == 3) {  // no master is left at an address that the others know
      for (const char* name : {"n2", "n3"}) correct(name, "n1");
    }
    for (std::size_t i = 0; i < moved; ++i) world->start(world->names()[i]);
    expect_followed();
  }
}

TEST_F(MovedMasters, TheOnlyMasterDoesNotMoveByItself) {
  form(1, 1);
  const Address recorded = world->state()->masters.at("n1").rpc;
  renumber("n1");
  world->start("n1");
  world->run_for(30s);
  EXPECT_EQ(world->node("n1").master()->state().masters.at("n1").rpc, recorded);
  EXPECT_FALSE(world->view("n2")->registered);
}

// To n1, n3 could be a clone whose original has a quorum with n2 behind a partition.
TEST_F(MovedMasters, WithoutAQuorumOnlyTheConfigurationConfirmsAMove) {
  form(3, 1);
  world->power_off("n2");
  renumber("n3");
  world->start("n3");
  world->run_for(5s);
  EXPECT_FALSE(world->run_until([&] { return !world->coordinator().empty(); }, 30s));
  world->kill_agent("n1");
  correct("n1", "n3");
  world->start("n1");
  expect_followed();
}

}  // namespace
}  // namespace muster::sim
