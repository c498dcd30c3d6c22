#include "failover/placement/instance_numbers.h"

#include <gtest/gtest.h>

#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct InstanceNumbers : PlanTest {
  using Indexes = std::multiset<std::uint32_t>;
  InstanceNumbers() {
    context.version = kStateVersion;
    nodes(4);
    ring.name = "ring";
    ring.replicas = 3;
    ring.command = {"/bin/member", "$(MUSTER_INDEX)"};
  }
  [[nodiscard]] Indexes indexes() const {
    Indexes all;
    for (const auto& [id, one] : state.placements) {
      if (one.wanted == Wanted::Run && !one.lost) all.insert(one.index.value_or(99));
    }
    return all;
  }
  WorkloadSpec ring;
};

TEST_F(InstanceNumbers, SurviveALossAReturnAndADrain) {
  run(ring);
  const Placement lost = state.placements.at(2);
  fails(lost.node);
  finish();
  EXPECT_EQ(state.placements.at(4).index, lost.index);
  returns(lost.node);
  finish();
  EXPECT_EQ(indexes(), (Indexes{0, 1, 2}));
  drain(state.placements.at(1).node);
  finish();
  EXPECT_EQ(indexes(), (Indexes{0, 1, 2}));
}

TEST_F(InstanceNumbers, HaveNoGapsAfterARolloutOrAChangeOfTheCount) {
  for (const std::uint32_t replicas : {5U, 2U, 4U}) {
    ring.replicas = replicas;
    Indexes wanted;
    for (std::uint32_t i = 0; i < replicas; ++i) wanted.insert(i);
    run(ring);
    EXPECT_EQ(indexes(), wanted);
    ring.env["VERSION"] = std::to_string(replicas);
    run(ring);
    EXPECT_EQ(indexes(), wanted);
  }
}

TEST_F(InstanceNumbers, EachNamedPortIsHeldOnce) {
  ring.replicas = 5;
  ring.auto_port = true;
  ring.named_ports = {{"a", 0}, {"b", 0}, {"c", 9000}};
  run(ring);
  std::set<std::pair<NodeName, std::uint16_t>> held;
  for (const auto& [id, one] : state.placements) {
    EXPECT_EQ(one.port, one.ports.at(0).port);
    for (const NamedPort& port : one.ports) held.emplace(one.node, port.port);
  }
  EXPECT_EQ(state.placements.size(), 4U);
  EXPECT_EQ(held.size(), 12U);
}

}  // namespace
}  // namespace muster::failover
