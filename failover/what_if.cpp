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

// Agents answer on such a grid: ten thousand starts are then a few rounds and not one each.
constexpr Duration kForecastTick = milliseconds(100);
// What is ready later than this after it was placed has been something else in between.
constexpr Duration kLongestStart = std::chrono::minutes(10);
// What time alone brings about is waited for so long, beyond a drain's deadline.
constexpr Duration kForecastHorizon = std::chrono::hours(1);

// Nothing ends a call of plan(), which takes as long as it has copies to place.
constexpr std::size_t kSupposedCopiesMax = 10'000;

// The first check finds nobody there yet.
Duration start_by_probes(const WorkloadSpec& spec) {
  Duration time{0};
  for (const auto* probe : {&spec.startup, &spec.readiness}) {
    if (*probe) time += (*probe)->initial_delay + (*probe)->period * (*probe)->success_threshold;
  }
  return time;
}

// By workload: the median of how long its copies took from being placed to being ready.
std::map<std::string, Duration> measured_starts(const ClusterState& state) {
  std::map<std::string, WallTime> first_ready;  // by subject; the status has the last time only
  for (const EventRecord& event : state.events) {
    if (event.kind == "instance-ready") first_ready.emplace(event.subject, event.at);
  }
  std::map<std::string, std::vector<Duration>> times;
  for (const auto& [id, copy] : state.placements) {
    const InstanceStatus& status = copy.status;
    const bool waited = copy.exclusive && copy.replaces != 0;  // for the lease of the one before
    if (status.phase != Phase::Ready || status.restarts != 0 || waited) continue;
    const auto first = first_ready.find("instance/" + std::to_string(id));
    if (first == first_ready.end() && status.why == kAdopted)
      continue;  // `at` is its agent's start
    const Duration took = (first == first_ready.end() ? status.at : first->second) - copy.placed_at;
    if (took >= Duration{0} && took <= kLongestStart) times[copy.workload].push_back(took);
  }
  std::map<std::string, Duration> medians;
  for (auto& [workload, all] : times) {
    std::sort(all.begin(), all.end());
    medians[workload] = all[all.size() / 2];
  }
  return medians;
}

class Rehearsal {
 public:
  Rehearsal(ClusterState state, WallTime now, const Premises& premises)
      : premises_(premises), began_(now), starts_(measured_starts(state)) {
    out_.state = std::move(state);
  }

  Status suppose(const Supposition& supposed) {
    if (Status known = choose_failed(supposed); !known) return known;
    std::size_t copies = 0;
    ApplyManifest manifest{.prune = supposed.prune};
    for (const WorkloadSpec& spec : supposed.apply) {
      copies += wanted_copies(state(), spec);
      if (copies > kSupposedCopiesMax) {
        return fail(Code::InvalidArgument, "a plan takes workloads of " +
                                               std::to_string(kSupposedCopiesMax) +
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
    if (supposed.order) {
      if (const auto done = carry_out(*supposed.order); !done) return tl::unexpected(done.error());
    }
    if (!supposed.drain.empty()) {
      const auto done =
          carry_out(MaintainNode{supposed.drain, Maintenance::Draining, supposed.deadline});
      if (!done) return tl::unexpected(done.error());
      horizon_ += supposed.deadline;
    }
    count_votes(supposed.drain);
    fail_nodes();
    return {};
  }

  Forecast run() {
    if (out_.quorum_lost) {
      end_leases();
    } else {
      expect_those_under_way();
      take_turns();
      out_.unplaceable = {state().unplaceable.begin(), state().unplaceable.end()};
    }
    out_.brake = state().brake.has_value();
    return std::move(out_);
  }

 private:
  enum class Answer { Ready, Active, Standby, Ended };  // of an agent, about one copy

  [[nodiscard]] const ClusterState& state() const { return out_.state; }
  [[nodiscard]] WallTime wall() const { return began_ + std::chrono::ceil<milliseconds>(clock_); }

  [[nodiscard]] bool enough() const { return premises_.enough && premises_.enough(); }

  Result<Outcome> carry_out(CommandBody body) {
    Command command{std::move(body), wall(), {}};
    command.version = premises_.beside.version;
    return apply(out_.state, out_.state.index, command);
  }

  ForeseenStep& note(Action action, const Placement& copy, std::string reason) {
    return out_.steps.emplace_back(
        ForeseenStep{action, copy.workload, copy.instance, copy.node, std::move(reason), clock_});
  }

  Duration expect(Answer answer, InstanceId instance, Duration at) {
    const Duration due =
        (std::max(at, clock_) + kForecastTick - Duration{1}) / kForecastTick * kForecastTick;
    answers_.emplace(due, std::pair(instance, answer));
    return due;
  }

  Status choose_failed(const Supposition& supposed) {
    for (const NodeName& name : supposed.fail) {
      if (state().nodes.contains(name)) continue;
      return fail(Code::NotFound,
                  "no node is named " + in_quotes(name) + ": `muster nodes` lists those there are");
    }
    bool zone_known = supposed.zone.empty();
    for (const auto& [name, node] : state().nodes) {
      const bool in_zone = !supposed.zone.empty() && node.info.zone == supposed.zone;
      zone_known = zone_known || in_zone;
      if (node.state != NodeState::Alive) continue;
      if (in_zone || supposed.fail.contains(name)) out_.failed.insert(name);
    }
    if (zone_known) return {};
    return fail(Code::NotFound, "no node is in zone " + in_quotes(supposed.zone) +
                                    ": `muster nodes` lists their zones");
  }

  void count_votes(const NodeName& drained) {
    std::size_t voters = premises_.voters.size();
    std::size_t left = 0;
    bool successor = false;
    for (const auto& [name, node] : state().nodes) {
      const bool votes =
          premises_.voters.empty() ? node.info.master : premises_.voters.contains(name);
      if (!votes) continue;
      if (premises_.voters.empty()) ++voters;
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
    // A new coordinator takes every lease for just granted.
    const Duration elected =
        out_.failed.contains(state().coordinator) ? premises_.election : Duration{0};
    for (const auto& [id, copy] : state().placements) {
      if (!out_.failed.contains(copy.node) || copy.lost) continue;
      if (copy.leased()) lease_free_[copy.workload] = elected + LeaseTimes{copy.lease}.wait();
      if (copy.status.phase != Phase::Done) note(Action::Lose, copy, "its node fails");
    }
    if (out_.quorum_lost) return;
    clock_ = std::max(premises_.detection, elected);
    for (const NodeName& name : out_.failed) {
      const auto done = carry_out(NodeFailed{name, "supposed"});
      CHECK(done.has_value());
    }
  }

  [[nodiscard]] bool stays_in_failsafe(const Placement& copy) const {
    const Placements all = placements_of(state(), copy.workload);
    return may_stay_active(state(), copy) &&
           std::ranges::all_of(promisers_of(state(), copy, all), [&](const Promiser& one) {
             const auto peer = std::ranges::find(all, one.instance, &Placement::instance);
             return peer != all.end() && !(*peer)->lost && !out_.failed.contains(one.node);
           });
  }

  void end_leases() {
    for (const auto& [id, copy] : state().placements) {
      if (!copy.leased() || copy.lost || out_.failed.contains(copy.node)) continue;
      if (copy.status.phase == Phase::Done || !state().workloads.contains(copy.workload)) continue;
      const WorkloadSpec& spec = spec_of(state().workloads.at(copy.workload), copy.revision);
      if (spec.without_quorum == WithoutQuorum::Takeover || stays_in_failsafe(copy)) continue;
      std::string why = "its lease is not renewed";
      if (max_pause_of(spec) != Duration{0})
        why += ": it is paused for " + duration_text(max_pause_of(spec)) + " first";
      note(copy.exclusive ? Action::Stop : Action::Demote, copy, std::move(why)).at =
          LeaseTimes{copy.lease}.terminate();
    }
    std::stable_sort(out_.steps.begin(), out_.steps.end(),
                     [](const auto& a, const auto& b) { return a.at < b.at; });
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

  // What has begun before the event ends as well. What is overdue stays as it is.
  void expect_those_under_way() {
    for (const auto& [id, copy] : state().placements) {
      const InstanceStatus& status = copy.status;
      if (copy.lost) continue;
      if (copy.wanted == Wanted::Stop) {
        expect(Answer::Ended, id, clock_);
        continue;
      }
      const Duration due = copy.placed_at - began_ + start_of(copy.workload);
      const bool starts = status.phase == Phase::Pending || status.phase == Phase::Starting ||
                          status.phase == Phase::Running;
      if (starts && status.restarts == 0 && due > -std::chrono::minutes(1)) {
        expect(Answer::Ready, id, due);
      }
      if (copy.active && status.phase == Phase::Ready && status.standing != Standing::Unfit) {
        expect(Answer::Active, id, clock_);
      }
    }
  }

  void take_turns() {
    Planner planner;
    Circumstances beside = premises_.beside;
    beside.heals = false;
    beside.lease_ends = [this](const Placement& copy) {
      return began_ + std::chrono::ceil<milliseconds>(lease_free(copy.workload));
    };
    for (std::size_t round = 0; round < premises_.rounds_max; ++round) {
      Plan next = planner.plan(state(), wall(), beside);
      out_.waits = std::move(next.waits);
      bool decided = false;
      for (const CommandBody& command : next.commands) {
        if (enough()) break;
        decided = decide(command) || decided;
      }
      if (enough()) break;
      if (decided) continue;
      Duration then = Duration::max();
      if (next.again > wall() && next.again - began_ <= horizon_) then = next.again - began_;
      if (!answers_.empty()) then = std::min(then, answers_.begin()->first);
      if (then == Duration::max()) return;
      clock_ = std::max(clock_, then);
      hear_agents();
    }
    out_.complete = false;
  }

  // Those copies of its workload that a command about a lease concerns as well.
  [[nodiscard]] std::vector<Placement> holders(const std::string& workload) const {
    std::vector<Placement> found;
    for (const auto& [id, copy] : state().placements) {
      if (copy.workload != workload || copy.lost || copy.wanted == Wanted::Stop) continue;
      if (copy.leased()) found.push_back(copy);
    }
    return found;
  }

  bool decide(const CommandBody& command) {
    if (const auto* place = get_if<PlaceInstance>(&command)) return decide(*place);
    if (const auto* activate = get_if<Activate>(&command)) return decide(*activate);
    // Its revert would hide what does not fit.
    const auto* step = get_if<StepRollout>(&command);
    if (step != nullptr && step->step == RollStep::Fail) return false;
    if (!carry_out(command)) return false;
    if (const auto* stop = get_if<StopInstance>(&command)) {
      stopped(state().placements.at(stop->instance), stop->reason);
    }
    if (const auto* run = get_if<AdvanceRun>(&command)) {
      for (const TaskNews& one : run->news) {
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
    for (const Placement& copy : before) stopped(copy, "it is exclusive, and another follows it");
    ForeseenStep& step = note(Action::Place, state().placements.at(id), place.reason);
    const Duration from = exclusive ? lease_free(place.workload) : clock_;
    step.ready = expect(Answer::Ready, id, from + start_of(place.workload));
    step.measured = starts_.contains(place.workload);
    return true;
  }

  bool decide(const Activate& activate) {
    const auto chosen = state().placements.find(activate.instance);
    if (chosen == state().placements.end()) return false;
    const Placement copy = chosen->second;
    const std::vector<Placement> before = holders(copy.workload);
    if (!carry_out(activate)) return false;
    for (const Placement& one : before) expect(Answer::Standby, one.instance, clock_);
    const Duration active = expect(Answer::Active, copy.instance, lease_free(copy.workload));
    note(Action::Activate, copy, activate.reason).ready = active;
    return true;
  }

  void stopped(const Placement& copy, const std::string& reason) {
    if (copy.lost) return;  // nobody hears it
    note(Action::Stop, copy, reason);
    expect(Answer::Ended, copy.instance, clock_);
  }

  void hear_agents() {
    std::map<InstanceId, InstanceStatus> said;
    for (; !answers_.empty() && answers_.begin()->first <= clock_;
         answers_.erase(answers_.begin())) {
      const auto [id, answer] = answers_.begin()->second;
      const auto found = state().placements.find(id);
      if (found == state().placements.end()) continue;
      const Placement& copy = found->second;
      if (copy.wanted == Wanted::Stop && answer != Answer::Ended) continue;
      const auto node = state().nodes.find(copy.node);
      if (node == state().nodes.end() || node->second.cut_off) continue;  // nobody hears it
      InstanceStatus& status = said.try_emplace(id, copy.status).first->second;
      if (answer == Answer::Ready || answer == Answer::Ended) {
        status.phase = answer == Answer::Ready ? Phase::Ready : Phase::Stopped;
        status.at = wall();
        status.why.clear();
        status.probe.clear();
        status.files.turn = copy.turn;
        status.files.stale = false;
      }
      const bool active = answer == Answer::Active && copy.active;
      status.standing = active ? Standing::Active : Standing::Standby;
    }
    ReportInstances report;
    for (auto& [id, status] : said) report.statuses.push_back(std::move(status));
    const auto done = carry_out(std::move(report));
    CHECK(done.has_value());
  }

  const Premises& premises_;
  WallTime began_;
  std::map<std::string, Duration> starts_;      // by workload, as measured
  std::map<std::string, Duration> lease_free_;  // by workload whose lease a failed node has
  Duration clock_{0};                           // since the event, as all moments here
  Duration horizon_ = kForecastHorizon;
  std::multimap<Duration, std::pair<InstanceId, Answer>> answers_;  // that are still to come
  Forecast out_;
};

}  // namespace

std::string_view to_text(Action action) {
  switch (action) {
    case Action::Lose: return "lose";
    case Action::Place: return "place";
    case Action::Activate: return "activate";
    case Action::Demote: return "demote";
    case Action::Stop: break;
  }
  return "stop";
}

Result<Forecast> what_if(ClusterState state, WallTime now, const Supposition& supposed,
                         const Premises& premises) {
  Rehearsal rehearsal(std::move(state), now, premises);
  if (Status ok = rehearsal.suppose(supposed); !ok) return tl::unexpected(ok.error());
  return rehearsal.run();
}

}  // namespace muster::failover
