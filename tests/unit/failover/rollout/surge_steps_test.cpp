#include "failover/rollout/surge_steps.h"

#include <gtest/gtest.h>

namespace muster::failover {
namespace {

constexpr Budget kThree{.wanted = 3, .surge = 1};

// Returns the counts for `old` ready instances of the stable revision, plus new instances.
Tally with(std::uint32_t old, std::uint32_t healthy, std::uint32_t unproven) {
  const std::uint32_t all = old + healthy + unproven;
  return {all, all, healthy + unproven, healthy, unproven, old + healthy};
}

SurgeTally canary(std::uint32_t old, std::uint32_t unproven) {
  return {.budget = kThree,
          .instances = with(old, 0, unproven),
          .current = unproven,
          .may_add = unproven == 0,
          .has_fallback = true};
}

SurgeTally promoted(std::uint32_t old, std::uint32_t healthy, std::uint32_t unproven) {
  return {.budget = kThree,
          .instances = with(old, healthy, unproven),
          .current = healthy + unproven,
          .is_promoted = true,
          .may_add = true,
          .has_fallback = true};
}

template <class Value>
Value changed(Value value, bool Value::*flag, bool to = true) {
  value.*flag = to;
  return value;
}

TEST(SurgeSteps, TheCountsDetermineTheNextStep) {
  using enum SurgeStep;
  using T = SurgeTally;
  T complete = canary(2, 0);
  complete.current = 3;
  const struct {
    const char* situation;
    SurgeTally tally;
    std::size_t held;
    SurgeStep step;
  } rows[] = {
      {"the rollout begins", canary(3, 0), 0, PlaceNew},
      {"the canary starts", canary(3, 1), 0, Wait},
      {"one is lost before the canary", canary(2, 0), 0, PlaceNewElseRepair},
      {"one is lost beside the canary", canary(2, 1), 0, RepairWithStable},
      {"and it may not be replaced yet", canary(2, 1), 1, WaitForHeldInstance},
      {"canaries fill the budget", canary(2, 2), 0, MakeRoom},
      {"no stable revision", changed(canary(1, 1), &T::has_fallback, false), 0, PlaceNew},
      {"all are of the new revision", complete, 0, RepairWithStable},
      {"and only their files are old", changed(complete, &T::only_files_differ), 0, Wait},
      {"an old one has ended", promoted(2, 1, 0), 0, PlaceNew},
      {"the surge is used", promoted(2, 1, 1), 0, WaitForRoom},
      {"all are new", promoted(0, 3, 0), 0, Wait},
      {"a loss after the first healthy one", promoted(1, 1, 0), 0, PlaceNew},
      {"a loss before it", promoted(2, 0, 1), 0, RepairElsePlaceNew},
      {"the new one waits", changed(promoted(2, 0, 0), &T::is_blocked), 0, RepairElsePlaceNew},
      {"a node refused", changed(promoted(1, 1, 0), &T::passed_over), 0, PlaceNewElseRepair},
  };
  for (const auto& row : rows) {
    const SurgeStep wanted = wanted_step(row.tally);
    EXPECT_EQ(wanted == Wait ? Wait : step_within_budget(wanted, row.tally, row.held), row.step)
        << row.situation;
  }
}

TEST(SurgeSteps, ALeftOverInstanceIsClearedOnlyWhileTooFewServe) {
  SurgeTally tally = changed(canary(3, 0), &SurgeTally::has_left_over);
  EXPECT_FALSE(must_clear_left_over(tally));
  tally.instances.available = 2;
  EXPECT_TRUE(must_clear_left_over(tally));
  EXPECT_FALSE(must_clear_left_over(changed(tally, &SurgeTally::has_fallback, false)));
}

TEST(SurgeSteps, TheCountsDetermineWhetherAnOldInstanceStops) {
  using enum Retirement;
  using O = OldInstance;
  const auto tally = [](Tally instances, bool is_promoted, std::uint32_t unavailable = 0) {
    return RetireTally{.budget = {.wanted = 3, .surge = 1, .unavailable = unavailable},
                       .instances = instances,
                       .is_promoted = is_promoted,
                       .has_current = instances.fresh != 0};
  };
  const O ready{.is_available = true};
  const O dead{.is_dead = true};
  const O moving = changed(dead, &O::must_move);
  const struct {
    const char* situation;
    RetireTally tally;
    OldInstance old;
    Retirement result;
  } rows[] = {
      {"the canary is healthy", tally(with(3, 1, 0), false), ready, Keep},
      {"promoted", tally(with(3, 1, 0), true), ready, Spare},
      {"the new one starts", tally(with(3, 0, 1), true), ready, Keep},
      {"one may be unavailable", tally(with(3, 0, 1), true, 1), ready, Spare},
      {"but not where the new one is refused", tally(with(3, 0, 1), true, 1),
       changed(ready, &O::on_refusing_node), Keep},
      {"nor a repair", tally(with(3, 0, 1), true, 1), changed(ready, &O::is_stand_in), Keep},
      {"a canary needs its room", tally(with(3, 0, 0), false, 1), changed(ready, &O::frees_room),
       Spare},
      {"one too many", tally(with(4, 0, 0), false), ready, Spare},
      {"it crashes, before promotion", tally(with(2, 0, 1), false), dead, Keep},
      {"it crashes, after promotion", tally(with(2, 0, 1), true), dead, Useless},
      {"of an abandoned revision", tally(with(2, 0, 0), false), changed(dead, &O::is_abandoned),
       Useless},
      {"it must move", tally(with(2, 0, 0), false), moving, Keep},
      {"and is replaced", tally(with(2, 0, 0), false), changed(moving, &O::is_replaced), Useless},
  };
  for (const auto& row : rows)
    EXPECT_EQ(retirement_of(row.tally, row.old), row.result) << row.situation;
}

}  // namespace
}  // namespace muster::failover
