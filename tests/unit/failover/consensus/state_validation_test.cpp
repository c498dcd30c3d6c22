#include "failover/consensus/state_validation.h"

#include <functional>

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

using StateValidationTest = StateTest;

TEST_F(StateValidationTest, EachContradictionIsNamed) {
  node("n1");
  ASSERT_TRUE(put(PutWorkload{spec("web", 2)}));
  step();
  ASSERT_TRUE(check_consistency(state));
  using Damage = std::function<void(ClusterState&)>;
  for (const auto& [words, damage] : std::initializer_list<std::pair<const char*, Damage>>{
           {"next_instance is 2, but 2 is in use", [](auto& s) { s.next_instance = 2; }},
           {"out of range", [](auto& s) { s.next_instance = ~std::uint64_t{0}; }},
           {"next_token", [](auto& s) { s.next_token = 1; }},
           {"next_event", [](auto& s) { s.next_event = 1; }},
           {"instance 1 has", [](auto& s) { s.placements[InstanceId{1}].instance = 2; }},
           {"node n1 has", [](auto& s) { s.nodes["n1"].info.name = "n2"; }},
           {"workload web has the spec", [](auto& s) { s.workloads["web"].spec.name = "db"; }},
           {"job web", [](auto& s) { s.workloads["web"].spec.job.emplace(); }},
           {"not a job", [](auto& s) { s.jobs["web"]; }},
           {"no revisions", [](auto& s) { s.workloads["web"].roll.stage = Stage::All; }},
           {"config set app", [](auto& s) { s.sets["app"]; }},
           {"lacks a file",
            [](auto& s) { s.sets["app"].versions.emplace_back().files["a"] = "b"; }},
           {"secret db", [](auto& s) { s.secrets["db"]; }}}) {
    ClusterState damaged = state;
    damage(damaged);
    const Status checked = check_consistency(damaged);
    ASSERT_FALSE(checked) << words;
    EXPECT_NE(checked.error().text.find(words), std::string::npos) << checked.error().text;
  }
}

}  // namespace
}  // namespace muster::failover
