// The fixture for the tests of leased workloads: three masters, and the workers n4 to n6.
#pragma once

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/sim/world/world.h"

namespace muster::sim {

using namespace std::chrono_literals;

inline constexpr const char* kFloatingIp = "10.9.0.1/24";

struct Leased : testing::Test {
  void TearDown() override { EXPECT_EQ(world->violation(), ""); }
  void form(std::uint64_t seed = 1, std::size_t nodes = 6) {
    WorldOptions options;
    options.nodes = nodes;
    world = std::make_unique<World>(options, seed);
    for (const NodeName& name : world->names()) {
      agent::NodeOptions& node = world->configure(name);
      node.info.takes_workloads = !node.info.master;
    }
    world->start_all();
    ASSERT_TRUE(world->run_until(
        [&] { return world->state() && world->state()->nodes.size() == nodes; }, 15s));
  }
  Result<Outcome> ask(CommandBody body) {
    const std::uint64_t request = world->write(world->coordinator(), std::move(body));
    EXPECT_TRUE(world->run_until([&] { return world->write_result(request).has_value(); }, 5s));
    return world->write_result(request).value_or(fail(Code::Timeout, "no answer"));
  }
  static WorkloadSpec exclusive() {
    WorkloadSpec spec;
    spec.name = "db";
    spec.command = {"stubborn"};
    spec.exclusive = true;
    spec.stop_grace = 300ms;
    spec.restart.initial = 500ms;
    spec.floating_address = {kFloatingIp, "eth0"};
    return spec;
  }
  static WorkloadSpec group(const std::string& promote = "up") {
    WorkloadSpec spec = exclusive();
    spec.exclusive = false;
    spec.replicas = 3;
    spec.group = GroupSpec{2, {promote}, {"down"}, {}, 5s, "n4", false};
    return spec;
  }
  // Returns the node that has the floating IP and the active process, or empty if there is none.
  [[nodiscard]] NodeName serving() const {
    for (const NodeName& node : world->holders_of(kFloatingIp)) {
      for (const auto& [pid, process] : world->processes_on(node)) {
        if (process.exclusive || process.promoted) return node;
      }
    }
    return "";
  }
  void run(const WorkloadSpec& spec) {
    ASSERT_TRUE(ask(PutWorkload{spec}));
    ASSERT_TRUE(world->run_until([&] { return !serving().empty(); }, 10s));
    world->run_for(3s);
  }
  bool moves_from(const NodeName& node, Duration within) {
    return world->run_until([&] { return !serving().empty() && serving() != node; }, within);
  }
  [[nodiscard]] std::int64_t pid_on(const NodeName& node) const {
    return world->processes_on(node).empty() ? 0 : world->processes_on(node).begin()->first;
  }

  std::unique_ptr<World> world;
};

}  // namespace muster::sim
