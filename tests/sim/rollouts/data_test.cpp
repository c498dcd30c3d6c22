// Tests that planned changes leave instances with their data and give them their grace period, for
// each driver, kind of data and kind of port. Runs production Nodes in virtual time.
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include <gtest/gtest.h>

#include "base/model/instance_index.h"
#include "failover/placement/instances.h"
#include "tests/sim/world/world.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

enum class Driver { Process, Unit, Container };
enum class Data { None, Volumes, HostVolumes, Exclusive, ExclusiveWithVolume, Group };
enum class Change { Release, Rollback, Restart, Drain, Scale };

// A program needs longer to stop than its lease and the deadline of its rollout last.
constexpr Duration kStopTakes = 20s;

WorkloadSpec spec_for(Driver driver, Data data, bool auto_port) {
  WorkloadSpec spec;
  spec.name = "app";
  spec.replicas = 2;
  spec.stop_grace = 30s;
  spec.update.emplace().deadline = 15s;
  spec.update->min_ready = 4s;
  spec.auto_port = auto_port;
  spec.port = auto_port ? 0 : 8080;
  spec.readiness.emplace().kind = ProbeKind::Exec;
  spec.readiness->command = {"ready"};
  if (driver != Driver::Unit) spec.command = {"service"};
  if (driver == Driver::Unit)
    std::tie(spec.driver, spec.unit) = std::pair("systemd", "app@.service");
  if (driver == Driver::Container) std::tie(spec.driver, spec.image) = std::pair("podman", "app:1");
  if (data == Data::Volumes) spec.volumes = {"/srv/app:/data"};
  if (data == Data::HostVolumes || data == Data::ExclusiveWithVolume) spec.host_volumes = {"data"};
  spec.exclusive = data == Data::Exclusive || data == Data::ExclusiveWithVolume;
  if (spec.exclusive) spec.replicas = 1;
  if (data == Data::Group) spec.group = GroupSpec{2, {"up"}, {}, {}, 30s, {}, false};
  if (spec.group) spec.replicas = 3;
  return spec;
}

struct KeepsData : testing::Test {
  using Homes = std::map<std::uint32_t, NodeName>;

  // The workers are n2 to n5, so spare nodes exist.
  void form(const WorkloadSpec& wanted) {
    spec = wanted;
    WorldOptions options;
    options.nodes = 5;
    options.masters = 1;
    world = std::make_unique<World>(options, 1);
    for (const NodeName& name : world->names()) {
      NodeInfo& info = world->configure(name).info;
      info.takes_workloads = !info.master;
      info.volumes = {{"data", "/data"}};
      info.drivers = {"podman", "systemd"};
    }
    world->exits_after = [](const WorkloadSpec&) { return kStopTakes; };
    world->on_sigkill = [](const Process& one) { ADD_FAILURE() << one.instance << " is killed"; };
    world->is_never_ready = [](const WorkloadSpec& one) {
      return one.readiness->command.back() == "bad";
    };
    world->start_all();
    ASSERT_TRUE(world->run_until([&] { return world->state() && state().nodes.size() == 5; }, 15s));
    homes.clear();
    write(PutWorkload{spec});
    ASSERT_TRUE(settles(spec.replicas));
    for (const Placement* one : placements_of(state(), "app")) homes[*one->index] = one->node;
  }

  [[nodiscard]] const ClusterState& state() const { return world->node("n1").master()->state(); }
  [[nodiscard]] const WorkloadRecord& record() const { return state().workloads.at("app"); }
  void write(CommandBody body) {
    const std::uint64_t request = world->write("n1", std::move(body));
    ASSERT_TRUE(world->run_until([&] { return world->write_result(request).has_value(); }, 5s));
    const Result<Outcome> outcome = *world->write_result(request);
    ASSERT_TRUE(outcome) << outcome.error().text;
  }
  void release(const std::string& version) {
    spec.readiness->command.push_back(version);
    write(PutWorkload{spec});
  }

  // Returns the first breach of the rules for data; empty if there is none.
  [[nodiscard]] std::string breach() const {
    if (!keeps_data(spec) || homes.empty()) return "";
    for (const NodeName& node : world->names()) {
      if (world->processes_on(node).size() > 1) return "two processes use the data on " + node;
    }
    for (const Placement* one : placements_of(state(), "app")) {
      const bool is_announced = one->reason.find("starts without the data") != std::string::npos;
      if (one->node != homes.at(*one->index) && !(may_move && is_announced))
        return failover::instance_text(*one) + " is away from its data: " + one->reason;
    }
    return "";
  }
  testing::AssertionResult run_until(const std::function<bool()>& done, Duration limit) {
    for (const Instant end = world->now() + limit; world->now() < end;) {
      world->run_for(250ms);
      if (const std::string wrong = breach() + world->violation(); !wrong.empty())
        return testing::AssertionFailure() << wrong;
      if (done()) return testing::AssertionSuccess();
    }
    auto failure = testing::AssertionFailure() << "still waiting at revision " << record().revision;
    for (const EventRecord& event : state().events) failure << "\n" << event.text();
    return failure;
  }
  testing::AssertionResult lasts(Duration time) {
    const Instant end = world->now() + time;
    return run_until([&] { return world->now() >= end; }, time + 1s);
  }
  testing::AssertionResult settles(std::size_t count, Duration limit = 4min) {
    return run_until(
        [&] {
          const Placements all = placements_of(state(), "app");
          const auto is_current = [&](const Placement* one) {
            return failover::is_ready(*one) && one->revision == record().revision;
          };
          const auto is_active = [](const Placement* one) {
            return one->status.standing == Standing::Active;
          };
          return !record().roll.open() && all.size() == count &&
                 std::ranges::all_of(all, is_current) &&
                 (!spec.group || count == 0 || std::ranges::any_of(all, is_active));
        },
        limit);
  }

  void drain() {
    write(MaintainNode{homes.at(0), Maintenance::Draining, 30s});
    ASSERT_TRUE(run_until([&] { return placements_on(state(), homes.at(0)).empty(); }, 2min));
    ASSERT_TRUE(lasts(10s));
    write(MaintainNode{homes.at(0), Maintenance::None});
  }
  // The count rises again while the instance is still stopping.
  void scale_down_and_up() {
    WorkloadSpec fewer = spec;
    if (fewer.group) --fewer.group->standbys;
    --fewer.replicas;
    write(PutWorkload{fewer});
    ASSERT_TRUE(lasts(5s));
    write(PutWorkload{spec});
  }
  void play(Change change) {
    if (change == Change::Release) release("good");
    if (change == Change::Rollback) release("bad");
    if (change == Change::Restart) write(RestartWorkload{"app"});
    if (change == Change::Drain) drain();
    if (change == Change::Scale) scale_down_and_up();
    if (change == Change::Rollback && class_of(spec) == WorkloadClass::Local) {
      ASSERT_TRUE(run_until([&] { return record().roll.pause == Pause::Failed; }, 4min));
      ASSERT_TRUE(lasts(1min));
      ASSERT_EQ(record().roll.rollback_to, 0U);
      write(SteerRollout{"app", RolloutOrder::Revert});
    }
    ASSERT_TRUE(settles(spec.replicas));
    EXPECT_EQ(record().roll.rollback_to != 0, change == Change::Rollback) << record().roll.why;
    EXPECT_TRUE(change == Change::Rollback || state().second_tries.empty());
  }

  std::unique_ptr<World> world;
  WorkloadSpec spec;
  Homes homes;
  bool may_move = false;
};

struct KeepsDataTable : KeepsData, testing::WithParamInterface<std::tuple<Driver, Change>> {};

TEST_P(KeepsDataTable, NoDirectoryIsSharedOrLeftAndNoGracePeriodIsCutShort) {
  const auto [driver, change] = GetParam();
  for (const Data data : {Data::None, Data::Volumes, Data::HostVolumes, Data::Exclusive,
                          Data::ExclusiveWithVolume, Data::Group}) {
    if (data == Data::Volumes && driver != Driver::Container) continue;  // refused
    for (const bool auto_port : {false, true}) {
      SCOPED_TRACE(testing::Message()
                   << "data " << static_cast<int>(data) << ", auto " << auto_port);
      may_move = false;
      ASSERT_NO_FATAL_FAILURE(form(spec_for(driver, data, auto_port)));
      play(change);
    }
  }
}

std::string cell_name(const testing::TestParamInfo<KeepsDataTable::ParamType>& cell) {
  constexpr std::array kDrivers{"Process", "Unit", "Container"};
  constexpr std::array kChanges{"Release", "Rollback", "Restart", "Drain", "Scale"};
  return std::string(kDrivers.at(static_cast<std::size_t>(std::get<0>(cell.param)))) +
         kChanges.at(static_cast<std::size_t>(std::get<1>(cell.param)));
}

INSTANTIATE_TEST_SUITE_P(
    Cells, KeepsDataTable,
    testing::Combine(testing::Values(Driver::Process, Driver::Unit, Driver::Container),
                     testing::Values(Change::Release, Change::Rollback, Change::Restart,
                                     Change::Drain, Change::Scale)),
    cell_name);

TEST_F(KeepsData, ARebootedNodeIsAwaitedUntilAnOperatorForgetsIt) {
  form(spec_for(Driver::Process, Data::HostVolumes, true));
  const NodeName home = homes.at(0);
  world->exits_after = nullptr;
  world->leave(home);
  ASSERT_TRUE(lasts(2min));
  world->start(home);
  ASSERT_TRUE(settles(2, 30s));
  world->leave(home);
  ASSERT_TRUE(lasts(kLeftFor + 1min));
  may_move = true;
  write(ForgetNode{home});
  EXPECT_TRUE(settles(2, 1min));
}

TEST_F(KeepsData, AMemberIsReplacedWhenItsDrainedNodeFails) {
  form(spec_for(Driver::Process, Data::Group, false));
  write(MaintainNode{homes.at(0), Maintenance::Draining, 30s});
  ASSERT_TRUE(lasts(2min));
  may_move = true;
  world->power_off(homes.at(0));
  EXPECT_TRUE(settles(3, 1min));
}

TEST_F(KeepsData, APausedRolloutDoesNotHoldUpTheShutdownOfAMemberThatIsReplaced) {
  WorkloadSpec pair = spec_for(Driver::Process, Data::Group, false);
  pair.replicas = 2;
  pair.group->standbys = 1;
  pair.update->on_failure = OnFailure::Pause;
  form(pair);
  world->exits_after = nullptr;
  release("bad");
  ASSERT_TRUE(run_until([&] { return record().roll.pause != Pause::No; }, 1min));
  const Placements members = placements_of(state(), "app");
  const NodeName active = (*std::ranges::find(members, true, &Placement::active))->node;
  write(MaintainNode{homes.at(homes.at(0) == active ? 1 : 0), Maintenance::Draining, 1s});
  ASSERT_TRUE(lasts(10s));
  may_move = true;
  world->leave(active);
  EXPECT_TRUE(run_until([&] { return world->processes_on(active).empty(); }, 25s));
}

TEST_F(KeepsData, AVolumeThatIsMountedLateIsAwaited) {
  form(spec_for(Driver::Process, Data::HostVolumes, true));
  const NodeName home = homes.at(0);
  world->exits_after = nullptr;
  for (const bool is_mounted : {false, true}) {
    world->leave(home);
    ASSERT_TRUE(lasts(20s));
    world->configure(home).info.volumes = {{is_mounted ? "data" : "other", "/data"}};
    world->start(home);
    ASSERT_TRUE(lasts(20s));
  }
  EXPECT_TRUE(settles(2, 10s));
}

TEST_F(KeepsData, TheIndexThatRanLastReturnsAfterScalingToZero) {
  form(spec_for(Driver::Process, Data::HostVolumes, true));
  release("good");
  ASSERT_TRUE(settles(2));
  std::vector<NodeName> survivors;
  for (const std::uint32_t count : {1U, 0U, 1U}) {
    write(ScaleWorkload{"app", count});
    ASSERT_TRUE(settles(count));
    for (const Placement* one : placements_of(state(), "app")) survivors.push_back(one->node);
  }
  EXPECT_EQ(survivors.front(), survivors.back());
}

TEST_F(KeepsData, AReleaseWaitsForARebootingNodeButNotForACordonedOne) {
  form(spec_for(Driver::Process, Data::HostVolumes, true));
  world->exits_after = nullptr;
  write(MaintainNode{homes.at(1), Maintenance::Cordoned});
  world->leave(homes.at(0));
  ASSERT_TRUE(lasts(20s));
  const InstanceId survivor = placements_of(state(), "app").at(0)->instance;
  release("good");
  ASSERT_TRUE(lasts(1min));
  EXPECT_TRUE(state().placements.contains(survivor));
  world->start(homes.at(0));
  EXPECT_TRUE(settles(2));
  EXPECT_EQ(record().revision, 2U);
}

TEST_F(KeepsData, TheAlertSaysThatAFailedNodeHasTheData) {
  form(spec_for(Driver::Process, Data::HostVolumes, true));
  world->power_off(homes.at(0));
  ASSERT_TRUE(lasts(30s));
  EXPECT_EQ(placements_of(state(), "app").size(), 2U);
  EXPECT_TRUE(std::ranges::any_of(state().alerts, [](const auto& one) {
    return text_in(one.second.annotations, "description").ends_with("starts them without it: app");
  }));
}

TEST_F(KeepsData, SharedStorageLetsTheNewInstanceStartFirst) {
  WorkloadSpec shared = spec_for(Driver::Process, Data::HostVolumes, false);
  shared.data = DataKind::Shared;
  form(shared);
  release("good");
  const auto serving = [&] {
    return std::ranges::count_if(placements_of(state(), "app"),
                                 [](const Placement* one) { return failover::is_ready(*one); });
  };
  EXPECT_TRUE(run_until([&] { return serving() < 2 || !record().roll.open(); }, 2min));
  EXPECT_EQ(serving(), 2);
}

TEST_F(KeepsData, AGroupReleaseThatCrashesAfterEachPromotionIsRolledBack) {
  for (const bool uses_spare_nodes : {false, true}) {
    WorkloadSpec group = spec_for(Driver::Process, Data::Group, false);
    group.replicas = 2;
    group.group->standbys = 1;
    group.group->demote = {"down"};
    group.update.emplace();
    if (uses_spare_nodes) group.data = DataKind::Shared;
    form(group);
    world->exits_after = nullptr;
    const InstanceId first_new = state().next_instance;
    release("good");
    const auto crash_promoted = [&] {
      for (const NodeName& node : world->names()) {
        for (const auto all = world->processes_on(node); const auto& [pid, one] : all) {
          if (one.instance >= first_new && one.promoted && world->now() >= one.hook_ran + 3s)
            world->kill_process(node, pid);
        }
      }
      return !record().roll.open() || record().roll.rollback_to != 0;
    };
    ASSERT_TRUE(run_until(crash_promoted, 5min));
    EXPECT_EQ(record().roll.rollback_to, 1U);
    EXPECT_TRUE(settles(2));
  }
}

}  // namespace
}  // namespace muster::sim
