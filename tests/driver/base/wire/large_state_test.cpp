// Tests that a cluster state of any size can be decoded. Earlier releases accepted more than they
// could load.
#include <gtest/gtest.h>

#include "base/wire/protobuf_codec.h"

namespace muster {
namespace {

testing::AssertionResult survives_round_trip(const ClusterState& state) {
  const Codec codec = protobuf_codec();
  const Result<ClusterState> loaded = codec.decode_state(codec.encode_state(state));
  if (!loaded) return testing::AssertionFailure() << loaded.error().text;
  return *loaded == state ? testing::AssertionSuccess()
                          : testing::AssertionFailure() << "it differs";
}

TEST(LargeState, LoadsMoreWorkloadsAndInstancesThanEarlierReleasesCould) {
  ClusterState state;
  for (std::size_t i = 0; i <= 20'000; ++i) {
    const std::string name = "w" + std::to_string(i);
    state.workloads[name].spec.name = name;
    state.revisions[name];
    state.jobs[name];
  }
  for (InstanceId id = 1; id <= 100'001; ++id) {
    Placement& placement = state.placements[id];
    placement.workload = placement.node = "w1";
  }
  EXPECT_TRUE(survives_round_trip(state));
}

TEST(LargeState, LoadsManyShortElementsAndLongStrings) {
  ClusterState state;
  for (int i = 0; i < 2000; ++i) {
    WorkloadSpec& spec = state.workloads["w" + std::to_string(i)].spec;
    spec.name = "w";
    spec.command.resize(256);
  }
  EXPECT_TRUE(survives_round_trip(state));
  state.workloads["w1"].roll.why = std::string(100'000, 'x');
  EXPECT_TRUE(survives_round_trip(state));
}

}  // namespace
}  // namespace muster
