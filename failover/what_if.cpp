#include "failover/what_if.h"

#include <algorithm>
#include <utility>

#include "base/model/instance_index.h"
#include "base/model/legacy_texts.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "failover/leases/lease.h"
#include "failover/leases/promisers.h"
#include "failover/reconcile.h"
#include "failover/state/commands.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

using std::chrono::milliseconds;

// Agents answer only at multiples of this tick, so ten thousand starts take a few rounds and not
// one each.
constexpr Duration kForecastTick = milliseconds(100);
// A longer time from placement to ready is not counted as a start time: something else delayed the
// instance.
constexpr Duration kLongestStart = std::chrono::minutes(10);
// The forecast waits at most this long for timed changes, in addition to a drain's deadline.
constexpr Duration kForecastHorizon = std::chrono::hours(1);

// A call of plan() cannot be aborted, and its duration grows with the instances to place.
constexpr std::size_t kForecastInstancesMax = 10'000;

// Estimates the start time from the probes, assuming that the first probe comes too early.
Duration start_by_probes(const WorkloadSpec& spec) {
  Duration time{0};
  for (const auto* probe : {&spec.startup, &spec.readiness}) {
    if (*probe) time += (*probe)->initial_delay + (*probe)->period * (*probe)->success_threshold;
  }
  return time;
}

// Returns, by workload, the median time that its instances took from placement to ready.
std::map<std::string, Duration> measured_starts(const ClusterState& state) {
  // By event subject. An instance's status has only the last time that it became ready.
  std::map<std::string, WallTime> first_ready;
  for (const EventRecord& event : state.events) {
    if (event.kind == "instance-ready") first_ready.emplace(event.subject, event.at);
  }
  std::map<std::string, std::vector<Duration>> times;
  for (const auto& [id, placement] : state.placements) {
    const InstanceStatus& status = placement.status;
    // The instance waited for the lease of its predecessor.
    const bool waited = placement.exclusive && placement.replaces != 0;
    if (status.phase != Phase::Ready || status.restarts != 0 || waited) continue;
    const auto first = first_ready.find("instance/" + std::to_string(id));
    if (first == first_ready.end() && status.why == kAdopted)
      continue;  // `status.at` is the start of the agent, not of the instance
    const Duration took =
        (first == first_ready.end() ? status.at : first->second) - placement.placed_at;
    if (took >= Duration{0} && took <= kLongestStart) times[placement.workload].push_back(took);
  }
  std::map<std::string, Duration> medians;
  for (auto& [workload, all] : times) {
    std::ranges::sort(all);
    medians[workload] = all[all.size() / 2];
  }
  return medians;
}

class ForecastSimulation {
 public:
  ForecastSimulation(ClusterState state, WallTime now, const ForecastOptions& options)
      : options_(options), began_(now), starts_(measured_starts(state)) {
    out_.state = std::move(state);
  }

  Status suppose(const WhatIfScenario& scenario) {
    if (Status known = choose_failed(scenario); !known) return known;
    std::size_t instance_count = 0;
    ApplyManifest manifest{.prune = scenario.prune};
    for (const WorkloadSpec& spec : scenario.apply) {
      instance_count += wanted_copies(state(), spec);
      if (instance_count > kForecastInstancesMax) {
        return fail(Code::InvalidArgument, "a plan takes workloads of " +
                                               std::to_string(kForecastInstancesMax) +
                                               " instances at most: ask for a part of them");
      }
      const auto before = state().workloads.find(spec.name);
      const bool same_start = before != state().workloads.end() &&
                              start_by_probes(before->second.spec) == start_by_probes(spec);
      if (!same_start) starts_.erase(spec.name);
      manifest.workloads.push_back({spec});
    }
    if (manifest.size() != 0) {
      if (const auto done = carry_out(std::move(manifest)); !done)
        return tl::unexpected(done.error());
    }
    if (scenario.order) {
      if (const auto done = carry_out(*scenario.order); !done) return tl::unexpected(done.error());
    }
    if (!scenario.drain.empty()) {
      const auto done =
          carry_out(MaintainNode{scenario.drain, Maintenance::Draining, scenario.deadline});
      if (!done) return tl::unexpected(done.error());
      horizon_ += scenario.deadline;
    }
    count_votes(scenario.drain);
    fail_nodes();
    return {};
  }

  Forecast run() {
    if (out_.quorum_lost) {
      end_leases();
    } else {
      expect_those_under_way();
      run_rounds();
      out_.unplaceable = {state().unplaceable.begin(), state().unplaceable.end()};
    }
    out_.brake = state().brake.has_value();
    return std::move(out_);
  }

 private:
  enum class Answer { Ready, Active, Standby, Ended };  // an agent's report about one instance

  [[nodiscard]] const ClusterState& state() const { return out_.state; }
  [[nodiscard]] WallTime wall() const { return began_ + std::chrono::ceil<milliseconds>(clock_); }

  [[nodiscard]] bool should_abort() const {
    return options_.should_abort && options_.should_abort();
  }

  Result<Outcome> carry_out(CommandBody body) {
    Command command{std::move(body), wall(), {}};
    command.version = options_.context.version;
    return apply(out_.state, out_.state.index, command);
  }

  ForecastStep& note(ForecastAction action, const Placement& placement, std::string reason) {
    return out_.steps.emplace_back(ForecastStep{action, placement.workload, placement.instance,
                                                placement.node, std::move(reason), clock_});
  }

  Duration expect(Answer answer, InstanceId instance, Duration at) {
    const Duration due =
        (std::max(at, clock_) + kForecastTick - Duration{1}) / kForecastTick * kForecastTick;
    answers_.emplace(due, std::pair(instance, answer));
    return due;
  }

  Status choose_failed(const WhatIfScenario& scenario) {
    for (const NodeName& name : scenario.fail) {
      if (state().nodes.contains(name)) continue;
      return fail(Code::NotFound,
                  "no node is named " + in_quotes(name) + ": `muster nodes` lists those there are");
    }
    bool zone_known = scenario.zone.empty();
    for (const auto& [name, node] : state().nodes) {
      const bool in_zone = !scenario.zone.empty() && node.info.zone == scenario.zone;
      zone_known = zone_known || in_zone;
      if (node.state != NodeState::Alive) continue;
      if (in_zone || scenario.fail.contains(name)) out_.failed.insert(name);
    }
    if (zone_known) return {};
    return fail(Code::NotFound, "no node is in zone " + in_quotes(scenario.zone) +
                                    ": `muster nodes` lists their zones");
  }

  void count_votes(const NodeName& drained) {
    std::size_t voters = options_.voters.size();
    std::size_t left = 0;
    bool successor = false;
    for (const auto& [name, node] : state().nodes) {
      const bool votes =
          options_.voters.empty() ? node.info.master : options_.voters.contains(name);
      if (!votes) continue;
      if (options_.voters.empty()) ++voters;
      if (node.state != NodeState::Alive || out_.failed.contains(name)) continue;
      ++left;
      successor = successor || !node.vacates();
    }
    out_.quorum_lost = !out_.failed.empty() && voters > 0 && 2 * left <= voters;
    const bool hands_over = !drained.empty() && drained == state().coordinator && successor;
    out_.new_coordinator =
        !out_.quorum_lost && (hands_over || out_.failed.contains(state().coordinator));
  }

  void fail_nodes() {
    if (out_.failed.empty()) return;
    // A new coordinator treats every lease as just granted.
    const Duration elected =
        out_.failed.contains(state().coordinator) ? options_.election : Duration{0};
    for (const auto& [id, placement] : state().placements) {
      if (!out_.failed.contains(placement.node) || placement.lost) continue;
      if (placement.leased())
        lease_free_[placement.workload] = elected + LeaseTimes{placement.lease}.wait();
      if (placement.status.phase != Phase::Done)
        note(ForecastAction::Lose, placement, "its node fails");
    }
    if (out_.quorum_lost) return;
    clock_ = std::max(options_.detection, elected);
    for (const NodeName& name : out_.failed) {
      const auto done = carry_out(NodeFailed{name, "supposed"});
      CHECK(done.has_value());
    }
  }

  [[nodiscard]] bool stays_in_failsafe(const Placement& placement) const {
    const Placements all = placements_of(state(), placement.workload);
    return may_stay_active(placement) &&
           std::ranges::all_of(promisers_of(state(), placement, all), [&](const Promiser& one) {
             const auto peer = std::ranges::find(all, one.instance, &Placement::instance);
             return peer != all.end() && !(*peer)->lost && !out_.failed.contains(one.node);
           });
  }

  void end_leases() {
    for (const auto& [id, placement] : state().placements) {
      if (!placement.leased() || placement.lost || out_.failed.contains(placement.node)) continue;
      if (placement.status.phase == Phase::Done || !state().workloads.contains(placement.workload))
        continue;
      const WorkloadSpec& spec =
          spec_of(state().workloads.at(placement.workload), placement.revision);
      if (spec.without_quorum == WithoutQuorum::Takeover || placement.fencing.is_off() ||
          stays_in_failsafe(placement))
        continue;
      std::string why = "its lease is not renewed";
      if (max_pause_of(spec) != Duration{0})
        why += ": it is paused for " + duration_text(max_pause_of(spec)) + " first";
      note(placement.exclusive ? ForecastAction::Stop : ForecastAction::Demote, placement,
           std::move(why))
          .at = LeaseTimes{placement.lease}.terminate();
    }
    std::ranges::stable_sort(out_.steps, {}, &ForecastStep::at);
  }

  [[nodiscard]] Duration start_of(const std::string& workload) const {
    if (const auto found = starts_.find(workload); found != starts_.end()) return found->second;
    const auto record = state().workloads.find(workload);
    return record == state().workloads.end() ? Duration{0} : start_by_probes(record->second.spec);
  }

  [[nodiscard]] Duration lease_free(const std::string& workload) const {
    const auto found = lease_free_.find(workload);
    return found == lease_free_.end() ? clock_ : std::max(clock_, found->second);
  }

  // Starts and stops that began before the event complete too, except starts that are more than a
  // minute overdue.
  void expect_those_under_way() {
    for (const auto& [id, placement] : state().placements) {
      const InstanceStatus& status = placement.status;
      if (placement.lost) continue;
      if (placement.wanted == Wanted::Stop) {
        expect(Answer::Ended, id, clock_);
        continue;
      }
      const Duration due = placement.placed_at - began_ + start_of(placement.workload);
      const bool starts = status.phase == Phase::Pending || status.phase == Phase::Starting ||
                          status.phase == Phase::Running;
      if (starts && status.restarts == 0 && due > -std::chrono::minutes(1)) {
        expect(Answer::Ready, id, due);
      }
      if (placement.active && status.phase == Phase::Ready && status.standing != Standing::Unfit) {
        expect(Answer::Active, id, clock_);
      }
    }
  }

  void run_rounds() {
    Planner planner;
    PlanContext context = options_.context;
    context.heals = false;
    context.lease_ends = [this](const Placement& placement) {
      return began_ + std::chrono::ceil<milliseconds>(lease_free(placement.workload));
    };
    for (std::size_t round = 0; round < options_.rounds_max; ++round) {
      Plan next = planner.plan(state(), wall(), context);
      out_.waits = std::move(next.waits);
      bool decided = false;
      for (const CommandBody& command : next.commands) {
        if (should_abort()) break;
        decided = decide(command) || decided;
      }
      if (should_abort()) break;
      if (decided) continue;
      Duration then = Duration::max();
      if (next.again > wall() && next.again - began_ <= horizon_) then = next.again - began_;
      if (!answers_.empty()) then = std::min(then, answers_.begin()->first);
      if (then == Duration::max()) return;
      clock_ = std::max(clock_, then);
      apply_agent_reports();
    }
    out_.complete = false;
  }

  // Returns the workload's leased instances, which a command about its lease also affects.
  [[nodiscard]] std::vector<Placement> holders(const std::string& workload) const {
    std::vector<Placement> found;
    for (const Placement* one : placements_of(state(), workload)) {
      if (one->leased() && !one->lost && one->wanted == Wanted::Run) found.push_back(*one);
    }
    return found;
  }

  bool decide(const CommandBody& command) {
    if (const auto* place = get_if<PlaceInstance>(&command)) return decide(*place);
    if (const auto* activate = get_if<Activate>(&command)) return decide(*activate);
    // A rollout never fails in a forecast, because the rollback would hide what does not fit.
    const auto* step = get_if<StepRollout>(&command);
    if (step != nullptr && (step->step == RolloutStep::Fail || step->step == RolloutStep::Halt))
      return false;
    if (!carry_out(command)) return false;
    if (const auto* stop = get_if<StopInstance>(&command)) {
      stopped(state().placements.at(stop->instance), stop->reason);
    }
    if (const auto* run = get_if<AdvanceRun>(&command)) {
      for (const TaskResult& one : run->results) {
        if (state().placements.contains(one.instance))
          stopped(state().placements.at(one.instance), one.why);
      }
    }
    if (const auto* turn = get_if<GrantTurn>(&command))
      expect(Answer::Ready, turn->instance, clock_);
    return true;
  }

  bool decide(const PlaceInstance& place) {
    const auto record = state().workloads.find(place.workload);
    const bool exclusive = record != state().workloads.end() && record->second.spec.exclusive;
    const std::vector<Placement> before =
        exclusive ? holders(place.workload) : std::vector<Placement>();
    const InstanceId id = state().next_instance;
    if (!carry_out(place)) return false;
    for (const Placement& placement : before)
      stopped(placement, "it is exclusive, and another follows it");
    ForecastStep& step = note(ForecastAction::Place, state().placements.at(id), place.reason);
    const Duration from = exclusive ? lease_free(place.workload) : clock_;
    step.ready = expect(Answer::Ready, id, from + start_of(place.workload));
    step.measured = starts_.contains(place.workload);
    return true;
  }

  bool decide(const Activate& activate) {
    const auto chosen = state().placements.find(activate.instance);
    if (chosen == state().placements.end()) return false;
    const Placement placement = chosen->second;
    const std::vector<Placement> before = holders(placement.workload);
    if (!carry_out(activate)) return false;
    for (const Placement& one : before) expect(Answer::Standby, one.instance, clock_);
    const Duration active =
        expect(Answer::Active, placement.instance, lease_free(placement.workload));
    note(ForecastAction::Activate, placement, activate.reason).ready = active;
    return true;
  }

  void stopped(const Placement& placement, const std::string& reason) {
    if (placement.lost) return;  // its agent cannot be reached
    note(ForecastAction::Stop, placement, reason);
    expect(Answer::Ended, placement.instance, clock_);
  }

  void apply_agent_reports() {
    std::map<InstanceId, InstanceStatus> statuses;
    for (; !answers_.empty() && answers_.begin()->first <= clock_;
         answers_.erase(answers_.begin())) {
      const auto [id, answer] = answers_.begin()->second;
      const auto found = state().placements.find(id);
      if (found == state().placements.end()) continue;
      const Placement& placement = found->second;
      if (placement.wanted == Wanted::Stop && answer != Answer::Ended) continue;
      const auto node = state().nodes.find(placement.node);
      // The agent cannot be reached.
      if (node == state().nodes.end() || node->second.cut_off) continue;
      InstanceStatus& status = statuses.try_emplace(id, placement.status).first->second;
      if (answer == Answer::Ready || answer == Answer::Ended) {
        status.phase = answer == Answer::Ready ? Phase::Ready : Phase::Stopped;
        status.at = wall();
        status.why.clear();
        status.probe.clear();
        status.files.turn = placement.turn;
        status.files.stale = false;
      }
      const bool active = answer == Answer::Active && placement.active;
      status.standing = active ? Standing::Active : Standing::Standby;
      status.owes_release = status.owes_release && active;  // hooks are expected to succeed
    }
    ReportInstances report;
    for (auto& [id, status] : statuses) report.statuses.push_back(std::move(status));
    const auto done = carry_out(std::move(report));
    CHECK(done.has_value());
  }

  const ForecastOptions& options_;
  WallTime began_;
  std::map<std::string, Duration> starts_;  // the measured start time of each workload
  // When each lease that a failed node holds becomes free, by workload.
  std::map<std::string, Duration> lease_free_;
  Duration clock_{0};  // counted from the event, like all times here
  Duration horizon_ = kForecastHorizon;
  std::multimap<Duration, std::pair<InstanceId, Answer>> answers_;  // still to come
  Forecast out_;
};

}  // namespace

std::string_view to_text(ForecastAction action) {
  switch (action) {
    case ForecastAction::Lose: return "lose";
    case ForecastAction::Place: return "place";
    case ForecastAction::Activate: return "activate";
    case ForecastAction::Demote: return "demote";
    case ForecastAction::Stop: break;
  }
  return "stop";
}

Result<Forecast> what_if(ClusterState state, WallTime now, const WhatIfScenario& scenario,
                         const ForecastOptions& options) {
  ForecastSimulation simulation(std::move(state), now, options);
  if (Status ok = simulation.suppose(scenario); !ok) return tl::unexpected(ok.error());
  return simulation.run();
}

}  // namespace muster::failover
