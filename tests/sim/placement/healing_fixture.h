// A cluster with default settings in which programs can be made to fail on some nodes.
#pragma once

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/policy/policy.h"
#include "tests/sim/world/world.h"

namespace muster::sim {

using namespace std::chrono_literals;

struct Heals : testing::Test {
  static WorkloadSpec service(const std::string& name, std::uint32_t replicas = 1) {
    WorkloadSpec spec;
    spec.name = name;
    spec.command = {"service"};
    spec.replicas = replicas;
    spec.data = DataKind::None;
    spec.readiness.emplace().kind = ProbeKind::Exec;
    spec.readiness->command = {"ready"};
    return spec;
  }
  static WorkloadSpec on_n4(WorkloadSpec spec, bool exclusive = false) {
    spec.affinity = {{"node", true, "n4"}};
    spec.exclusive = exclusive;
    return spec;
  }

  static WorkloadSpec movable(WorkloadSpec spec) {
    spec.restart.elsewhere = true;
    return spec;
  }

  // The workers are n4 to n7. Among equal nodes, n5 is chosen after n4.
  void form(const std::vector<WorkloadSpec>& specs, Duration start_takes = 1s) {
    unready.clear();
    crashing.clear();
    WorldOptions options;
    options.nodes = 7;
    world = std::make_unique<World>(options, 1);
    for (const NodeName& name : world->names()) {
      NodeInfo& info = world->configure(name).info;
      info.takes_workloads = !info.master;
      info.zone = "a";
      info.volumes = {{"data", "/data"}};
    }
    world->listens_after = [=](const WorkloadSpec&) { return start_takes; };
    world->is_unready_on = [&](const NodeName& node, const auto&) {
      return unready.contains(node);
    };
    world->crashes_on = [&](const NodeName& node, const auto&) { return crashing.contains(node); };
    world->start_all();
    ASSERT_TRUE(world->run_until([&] { return world->state() && state().nodes.size() == 7; }, 15s));
    for (const WorkloadSpec& spec : specs) world->write(world->coordinator(), PutWorkload{spec});
    world->run_for(start_takes + 15s);
    for (const WorkloadSpec& spec : specs) ASSERT_EQ(serving(spec.name), spec.replicas);
    placed_before = state().next_instance;
  }
  void TearDown() override { EXPECT_EQ(world->violation(), ""); }

  [[nodiscard]] const ClusterState& state() const {
    return world->node(world->coordinator()).master()->state();
  }
  [[nodiscard]] std::size_t serving(const std::string& name) const {
    const auto serves = [&](const Placement* placement) {
      return placement->status.phase == Phase::Ready && !placement->lost &&
             std::ranges::any_of(world->processes_on(placement->node), [&](const auto& one) {
               return one.second.instance == placement->instance &&
                      world->answers(placement->node, one.second);
             });
    };
    return static_cast<std::size_t>(std::ranges::count_if(placements_of(state(), name), serves));
  }
  [[nodiscard]] bool is_served_within(Duration limit, const std::string& name = "web") {
    return world->run_until([&] { return serving(name) != 0; }, limit);
  }
  [[nodiscard]] InstanceId extra() const { return state().next_instance - placed_before; }
  [[nodiscard]] std::vector<NodeName> nodes_of(const std::string& name = "web") const {
    std::vector<NodeName> nodes;
    for (const Placement* placement : placements_of(state(), name)) {
      if (!placement->lost) nodes.push_back(placement->node);
    }
    return nodes;
  }
  [[nodiscard]] std::set<InstanceId> running() const {
    std::set<InstanceId> all;
    for (const auto& [id, placement] : state().placements) all.insert(id);
    return all;
  }
  [[nodiscard]] std::set<std::pair<NodeName, std::int64_t>> processes() const {
    std::set<std::pair<NodeName, std::int64_t>> all;
    for (const NodeName& node : world->names()) {
      for (const auto& [pid, process] : world->processes_on(node)) all.emplace(node, pid);
    }
    return all;
  }
  // Returns the description of the firing alert; empty if it does not fire.
  [[nodiscard]] std::string alert(std::string_view name) const {
    for (const auto& [id, one] : state().alerts) {
      if (!one.over && text_in(one.labels, "alertname") == name)
        return std::string(text_in(one.annotations, "description"));
    }
    return "";
  }
  void crash_all() {
    for (const NodeName& node : world->names()) {
      for (const auto all = world->processes_on(node); const auto& [pid, process] : all)
        world->kill_process(node, pid);
    }
  }

  std::unique_ptr<World> world;
  std::set<NodeName> unready;
  std::set<NodeName> crashing;
  InstanceId placed_before = 0;
};

using Nodes = std::vector<NodeName>;

}  // namespace muster::sim
