// Tests that incremental planning and assignment tracking give the same results as starting from
// scratch.
#include "failover/placement/agenda.h"

#include "base/rng.h"
#include "failover/assignment_tracker.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

// A cluster with random events in random order.
struct RandomEventsTest : StateTest {
  Rng rng{0};

  std::uint32_t up_to(std::uint64_t most) {
    return static_cast<std::uint32_t>(rng.below(most + 1));
  }
  std::string any(const char* kind) { return kind + std::to_string(up_to(5)); }

  WorkloadSpec any_workload() {
    WorkloadSpec made = spec(any("w"), up_to(3));
    made.command.push_back(std::to_string(up_to(1)));
    made.resources.cpu_millis = 100 + 900 * up_to(2);
    made.priority = rng.chance(30) ? up_to(2) : 0;
    made.on_return = static_cast<OnReturn>(up_to(3));
    if (rng.chance(20)) made.port = 80;
    if (rng.chance(20)) made.constraints = {{"zone", true, rng.chance(70) ? "z0" : "none"}};
    if (rng.chance(20)) made.anti_affinity = {any("w")};
    if (rng.chance(20)) made.after = {any("w")};
    if (rng.chance(20)) made.restart.when = RestartWhen::Never;
    const std::uint32_t kind = up_to(6);
    made.on_every_node = kind == 0;
    made.exclusive = kind == 1;
    if (kind == 2) made.group = GroupSpec{1, {}, {}, {}, 5s, any("n"), rng.chance(50)};
    if (kind == 1 || kind == 2) made.replicas = kind;
    return made;
  }

  CommandBody any_node() {
    NodeInfo info;
    info.name = any("n");
    info.zone = "z" + std::to_string(up_to(1));
    info.capacity = {4000, 4096};
    info.rpc = {any("10.0.0."), 7947};
    info.state_version = kStateVersion;
    return NodeUp{info};
  }

  CommandBody any_event() {
    const InstanceId instance = state.next_instance - rng.below(std::uint64_t{12});
    switch (up_to(19)) {
      case 0: return NodeFailed{any("n"), ""};
      case 1: return rng.chance(50) ? CommandBody(NodeLeft{any("n")}) : ForgetNode{any("n")};
      case 2: return NodeCutOff{any("n"), rng.chance(50)};
      case 3: return NodeShutdownNotice{any("n"), {up_to(1)}};
      case 4: return MaintainNode{any("n"), static_cast<Maintenance>(up_to(2)), 20s};
      case 5: return MaintainNode{any("n"), Maintenance::None, {}};
      case 6: return ManageWorkload{any("w"), rng.chance(70)};
      case 7:
        return rng.chance(50) ? CommandBody(StopWorkload{any("w")}) : RestartWorkload{any("w")};
      case 8: return KeepInstance{instance};
      case 9: return ReleaseBrake{};
      case 10:
      case 11: {
        InstanceStatus status{
            .instance = instance, .phase = static_cast<Phase>(up_to(8)), .why = ""};
        status.failed = rng.chance(50);
        return ReportInstances{{status}};
      }
      case 12:
      case 13:
      case 14: return PutWorkload{any_workload()};
      default: return any_node();
    }
  }

  void simulate_agents() {
    ReportInstances report;
    for (const auto& [id, placement] : state.placements) {
      if (placement.lost || placement.status.phase == Phase::Done) continue;
      InstanceStatus status = placement.status;
      status.phase = placement.wanted == Wanted::Stop ? Phase::Stopped : Phase::Ready;
      status.standing = placement.active ? Standing::Active : Standing::Standby;
      if (status != placement.status) report.statuses.push_back(status);
    }
    ASSERT_TRUE(put(report));
  }

  // `decide` returns the commands to apply. Some are dropped, as if their batch had been rejected.
  template <class Decide>
  void run_random_events(std::uint64_t seed, const Decide& decide) {
    rng = Rng(seed);
    state = {};
    for (int turn = 0; turn < 300 && !HasFailure(); ++turn) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", turn " + std::to_string(turn));
      if (rng.chance(40)) std::ignore = put(any_event());  // An invalid event changes nothing.
      if (rng.chance(70)) simulate_agents();
      const std::vector<CommandBody> commands = decide();
      if (rng.chance(10)) continue;
      for (const CommandBody& command : commands) ASSERT_TRUE(put(command));
    }
  }
};

TEST_F(RandomEventsTest, AReusedPlannerPlansLikeAFreshOne) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Planner kept;
    PlanContext context;
    context.brakes.flaps = seed % 2 == 0 ? 2 : 0;
    context.brakes.flaps_within = 30s;
    context.brakes.moves_per_minute = seed % 3 == 0 ? 2 : 0;
    run_random_events(seed, [&] {
      if (rng.chance(2))
        context.version = context.version == kStateVersion ? kOldestPeer : kStateVersion;
      Plan fresh = plan(state, wall, context);
      const Plan followed = kept.plan(state, wall, context);
      EXPECT_EQ(followed.waits, fresh.waits);
      EXPECT_TRUE(followed == fresh);
      return std::move(fresh.commands);
    });
  }
}

TEST_F(RandomEventsTest, WorkloadsWithoutInstancesArePlannedInBatches) {
  node("n1");
  for (int i = 0; i < 50; ++i) {
    WorkloadSpec picky = spec("w" + std::to_string(i), 1);
    picky.constraints = {{"node", true, "n2"}};
    picky.resources = {};
    ASSERT_TRUE(put(PutWorkload{picky}));
  }
  Planner planner;
  std::size_t idle = 0;
  PlanContext context{.idle_max = 5};
  context.on_workload = [&](std::string_view name) {
    idle += !name.empty() && placements_of(state, std::string(name)).empty();
  };
  const auto plan_until_settled = [&] {
    for (int plans = 0; plans < 100; ++plans) {
      Plan next = planner.plan(state, wall, context);
      EXPECT_LE(std::exchange(idle, 0), 10U);
      if (next.commands.empty() && !next.incomplete) return;
      for (CommandBody& command : next.commands) ASSERT_TRUE(put(std::move(command)));
    }
    FAIL() << "it never comes to rest";
  };
  plan_until_settled();
  EXPECT_EQ(state.unplaceable.size(), 50U);
  EXPECT_EQ(planner.parked().size(), 50U);
  EXPECT_EQ(planner.parked().at("w7"), "no node can take another instance");
  node("n2");
  plan_until_settled();
  EXPECT_EQ(state.placements.size(), 50U);
  EXPECT_TRUE(planner.parked().empty());
}

TEST_F(RandomEventsTest, ALargeDeploymentTakesSeveralPlansAndHoldsUpNoFailover) {
  node("n1");
  node("n2");
  const auto deploy = [&](const std::string& name, std::uint32_t replicas) {
    WorkloadSpec wanted;
    wanted.name = name;
    wanted.command = {"service"};
    wanted.replicas = replicas;
    wanted.data = DataKind::None;
    ASSERT_TRUE(put(PutWorkload{wanted}));
  };
  Planner planner;
  const auto plan_once = [&] {
    Plan next = planner.plan(state, wall, {.commands_max = 5});
    for (CommandBody& command : next.commands) EXPECT_TRUE(put(std::move(command)));
    return next.incomplete;
  };
  deploy("z", 1);
  EXPECT_FALSE(plan_once());
  for (const char* name : {"a", "b", "c"}) deploy(name, 5);
  ASSERT_TRUE(put(NodeFailed{placements_of(state, "z").front()->node, "silent"}));
  EXPECT_TRUE(plan_once());
  EXPECT_EQ(placements_of(state, "z").size(), 2U);
  EXPECT_TRUE(placements_of(state, "b").empty());
  EXPECT_TRUE(plan_once());
  EXPECT_TRUE(plan_once());
  EXPECT_FALSE(plan_once());
  EXPECT_EQ(placements_of(state, "c").size(), 5U);

  deploy("d", 12);
  for (const std::size_t placed : {5U, 10U, 12U}) {
    EXPECT_EQ(plan_once(), placed != 12);
    EXPECT_EQ(placements_of(state, "d").size(), placed);
  }
}

TEST_F(RandomEventsTest, WorkloadsThatFitNowhereDoNotFillEveryPlan) {
  for (int i = 0; i < 300; ++i) node("n" + std::to_string(i));
  for (const char* name : {"a", "b", "c"}) {
    WorkloadSpec huge = spec(name, 1);
    huge.resources.cpu_millis = 1'000'000;
    ASSERT_TRUE(put(PutWorkload{huge}));
  }
  ASSERT_TRUE(put(PutWorkload{spec("z", 1)}));
  Planner planner;
  for (int plans = 0; plans < 4; ++plans) {
    for (CommandBody& command : planner.plan(state, wall, {.commands_max = 2}).commands)
      EXPECT_TRUE(put(std::move(command)));
  }
  EXPECT_EQ(placements_of(state, "z").size(), 1U);
  EXPECT_EQ(state.unplaceable.at("a").size(), 201U);
}

TEST_F(RandomEventsTest, EveryAssignmentChangeIsDetected) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    AssignmentTracker kept;
    static_cast<void>(kept.follow({}));
    std::map<NodeName, std::map<InstanceId, rpc::Assignment>> sent;
    run_random_events(seed, [&] {
      for (const auto& [node, instances] : kept.follow(state)) {
        AssignmentChanges changes = kept.changes_of(instances);
        for (const auto& removed : changes.removed)
          EXPECT_EQ(sent[node].erase(removed.instance), 1U);
        for (const rpc::Assignment& item : changes.items) {
          EXPECT_FALSE(sent[node][item.instance] == item) << "it has not changed";
          sent[node][item.instance] = item;
        }
      }
      for (const auto& [node, record] : state.nodes) {
        std::vector<rpc::Assignment> has;
        for (const auto& [instance, item] : sent[node]) has.push_back(item);
        EXPECT_TRUE(has == assignments_of(state, node)) << node;
      }
      return plan(state, wall).commands;
    });
  }
}

TEST_F(RandomEventsTest, AStatusReportAffectsOnlyItsWorkloadAndNoAssignment) {
  node("n1");
  for (const char* name : {"a", "b", "c"}) ASSERT_TRUE(put(PutWorkload{spec(name, 1)}));
  settle();
  Occupancy occupancy(state);
  Agenda agenda;
  AssignmentTracker tracker;
  agenda.follow(state, occupancy, kStateVersion);
  EXPECT_EQ(agenda.take(occupancy, SIZE_MAX).size(), 3U);
  static_cast<void>(tracker.follow(state));

  report(copies("b").front(), Phase::Running);
  occupancy.follow(state);
  agenda.follow(state, occupancy, kStateVersion);
  EXPECT_EQ(agenda.take(occupancy, SIZE_MAX), std::vector{&state.workloads.at("b")});
  EXPECT_TRUE(tracker.follow(state).empty());
}

}  // namespace
}  // namespace muster::failover
