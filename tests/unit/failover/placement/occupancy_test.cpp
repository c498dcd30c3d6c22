#include "failover/placement/occupancy.h"

#include "base/rng.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct OccupancyTest : StateTest {
  void draw_cluster(Rng& rng) {
    state = {};
    for (int i = 0; i < 12; ++i) {
      node("n" + std::to_string(i), std::to_string(rng.below(3)), {4000, 300 + 100 * rng.below(8)},
           {{"disk", std::to_string(rng.below(2))}});
    }
    for (int i = 0; i < 8; ++i) {
      WorkloadSpec one = spec("w" + std::to_string(i), static_cast<std::uint32_t>(rng.below(9)));
      one.port = static_cast<std::uint16_t>(rng.below(3));
      if (rng.below(3) == 0) one.constraints = {{"disk", true, "1"}};
      ASSERT_TRUE(put(PutWorkload{one}));
    }
    for (const CommandBody& body : plan(state, wall).commands) ASSERT_TRUE(put(body));
    ASSERT_TRUE(put(NodeFailed{"n" + std::to_string(rng.below(12)), ""}));
  }

  // Applies the rules of failover/placement.h by brute force, to every node and every instance.
  NodeName best_of_all(const WorkloadSpec& wanted, const NodeName& shunned) {
    std::set<std::tuple<bool, int, int, std::uint64_t, int, NodeName>> scores;
    const Occupancy fresh(state);
    for (const auto& [name, record] : state.nodes) {
      if (fresh.why_not(record, wanted)) continue;
      int in_zone = 0, on_node = 0, all = 0;
      for (const auto& [id, placement] : state.placements) {
        if (placement.lost) continue;
        all += placement.node == name;
        if (placement.workload != wanted.name) continue;
        on_node += placement.node == name;
        in_zone += state.nodes.at(placement.node).info.zone == record.info.zone;
      }
      const std::uint64_t reserved =
          static_cast<std::uint64_t>(all) * 100'000 / record.info.capacity.memory_bytes;
      scores.emplace(name == shunned, in_zone, on_node, reserved, all, name);
    }
    return scores.empty() ? "" : std::get<NodeName>(*scores.begin());
  }
};

TEST_F(OccupancyTest, ChoosesLikeABruteForceSearchWhileInstancesChange) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Rng rng(seed);
    draw_cluster(rng);
    Occupancy kept(state);
    while (!state.placements.empty()) {
      const WorkloadSpec& wanted = state.workloads.at("w" + std::to_string(rng.below(8))).spec;
      const NodeName shunned = "n" + std::to_string(rng.below(12));
      ASSERT_EQ(kept.choose(wanted, {shunned}).node, best_of_all(wanted, shunned))
          << "seed " << seed;
      ASSERT_EQ(kept.rejections(wanted), Occupancy(state).rejections(wanted)) << "seed " << seed;
      const InstanceId id = state.placements.begin()->first;
      if (rng.below(2) == 0) {
        state.placements.erase(id);
      } else {
        placement(id).node = shunned;
      }
      kept.follow(state);
    }
  }
}

TEST_F(OccupancyTest, ANodeThatAConstraintHasRuledOutIsChosenOnceItMeetsIt) {
  node("n1");
  Occupancy kept(state);
  WorkloadSpec wanted = spec("web", 1);
  for (int value = 0; value < 70; ++value) {  // more constraints than Occupancy caches
    wanted.constraints = {{"rack", true, std::to_string(value)}};
    EXPECT_EQ(kept.choose(wanted).node, "");
    state.nodes["n1"].info.labels["rack"] = std::to_string(value);
    kept.follow(state);
    EXPECT_EQ(kept.choose(wanted).node, "n1");
  }
}

}  // namespace
}  // namespace muster::failover
