// Tests PlanDraft and the classes that add decisions to it, each in isolation.
#include "failover/placement/plan_draft.h"

#include "failover/jobs/job_planner.h"
#include "failover/placement/placer.h"
#include "failover/placement/trimmer.h"
#include "failover/rollout/judge.h"
#include "failover/rollout/planner.h"
#include "tests/unit/failover/plan_fixture.h"

namespace muster::failover {
namespace {

struct PlanDraftTest : PlanTest {
  // Begins a plan with this workload as the current one.
  const WorkloadRecord& draft_for(const std::string& name) {
    occupancy.emplace(state);
    draft.emplace(state, wall, context, *occupancy);
    holds.emplace(*draft, moves);
    draft->begin_workload(state.workloads.at(name));
    placer.emplace(*draft, *holds);
    return state.workloads.at(name);
  }
  template <class T>
  std::size_t drafted() {
    return only<T>(draft->plan().commands).size();
  }
  void changed(WorkloadSpec web) {
    run(web);
    web.command = {"/bin/other"};
    now(PutWorkload{web});
  }

  std::multiset<WallTime> moves;
  std::optional<Occupancy> occupancy;
  std::optional<PlanDraft> draft;
  std::optional<PlacementHolds> holds;
  std::optional<Placer> placer;
};

TEST_F(PlanDraftTest, ADecisionIsSeenByTheNextAndLeavesTheStateAlone) {
  nodes(1);
  run(spec("web", 1));
  run(spec("api", 1));
  draft_for("web");
  draft->act(state.placements.at(1), {Cause::Surplus, "why"});
  draft->act(state.placements.at(2), {Cause::Surplus, "why"});
  EXPECT_EQ(draft->instances().stopping.size(), 1U);
  EXPECT_EQ(state.placements.at(1).wanted, Wanted::Run);
  EXPECT_EQ(draft->take_affected(), std::vector<std::string>{"api"});
  EXPECT_FALSE(draft->decide(StopInstance{99, "it does not exist"}));
  EXPECT_EQ(drafted<StopInstance>(), 2U);
}

TEST_F(PlanDraftTest, HoldsCountTheMovesOfTheLastMinute) {
  nodes(2);
  run(spec("web", 1));
  context.brakes.moves_per_minute = 2;
  moves = {wall - 2min, wall - 10s};
  draft_for("web");
  EXPECT_EQ(holds->why_no_move(state.placements.at(1)), "");
  holds->count_move(wall);
  EXPECT_NE(holds->why_no_move(state.placements.at(1)), "");
  EXPECT_EQ(draft->plan().again, wall + 50s);
}

TEST_F(PlanDraftTest, ThePlacerPlacesWhatFitsAndIsStuckWithTheRest) {
  nodes(1, 250);
  now(PutWorkload{spec("web", 3)});
  draft_for("web");
  placer->fill();
  EXPECT_EQ(drafted<PlaceInstance>(), 2U);
  EXPECT_TRUE(draft->is_stuck());
  EXPECT_TRUE(draft->is_unplaceable("web"));
}

TEST_F(PlanDraftTest, TheTrimmerStopsOnlyTheSurplus) {
  nodes(1);
  run(spec("web", 3));
  now(PutWorkload{spec("web", 1)});
  draft_for("web");
  Trimmer(*draft).trim();
  EXPECT_EQ(drafted<StopInstance>(), 2U);
}

TEST_F(PlanDraftTest, ASurgeStaysWithinItsLimitsAndStopsNothingThatIsNeeded) {
  nodes(3);
  changed(spec("web", 3));
  const WorkloadRecord& web = draft_for("web");
  const RolloutLimits limits(state, web);
  RolloutPlanner surge(*draft, *holds, *placer, limits);
  surge.add_instances();
  surge.retire();
  EXPECT_EQ(limits.budget().wanted, 3U);
  EXPECT_EQ(drafted<PlaceInstance>(), 1U);
  EXPECT_EQ(drafted<StopInstance>(), 0U);
}

TEST_F(PlanDraftTest, TheJudgeFailsARolloutAtItsDeadline) {
  nodes(1);
  changed(spec("web", 1));
  for (const bool late : {false, true}) {
    const WorkloadRecord& web = draft_for("web");
    const RolloutLimits limits(state, web);
    EXPECT_EQ(RolloutJudge(*draft, *holds, limits).judge(), late);
    EXPECT_EQ(drafted<StepRollout>(), late ? 1U : 0U);
    wall += 24h;
  }
}

TEST_F(PlanDraftTest, TheRolloutPlannerPlacesOneInstanceOnEachNode) {
  nodes(3);
  WorkloadSpec logs = spec("logs", 1);
  logs.on_every_node = true;
  now(PutWorkload{logs});
  const WorkloadRecord& record = draft_for("logs");
  const RolloutLimits limits(state, record);
  RolloutPlanner(*draft, *holds, *placer, limits).cover_nodes();
  std::multiset<NodeName> chosen;
  for (const auto& placed : only<PlaceInstance>(draft->plan().commands)) chosen.insert(placed.node);
  EXPECT_EQ(chosen, (std::multiset<NodeName>{"n1", "n2", "n3"}));
}

TEST_F(PlanDraftTest, TheJobPlannerPlacesAnAttemptOfARun) {
  nodes(1);
  WorkloadSpec job = spec("job", 1);
  job.job.emplace();
  job.restart.when = RestartWhen::Never;
  now(PutWorkload{job});
  draft_for("job");
  JobPlanner(*draft, *holds, *placer).run_job();
  EXPECT_EQ(only<PlaceInstance>(draft->plan().commands).at(0).run, 1U);
}

}  // namespace
}  // namespace muster::failover
