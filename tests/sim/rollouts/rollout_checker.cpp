#include "rollout_checker.h"

#include <algorithm>

#include "base/quantity.h"
#include "failover/placement.h"
#include "failover/placement/instances.h"
#include "failover/state/revisions.h"

namespace muster::sim {
namespace {

using namespace std::chrono_literals;

constexpr Duration kClocksReadWithin = 6s;

std::uint32_t surge_of(const WorkloadSpec& spec) {
  return spec.on_every_node ? 0 : spec.update->max_surge.rounded_up(spec.replicas);
}

std::string of_wanted(std::size_t count, std::size_t wanted, const WorkloadRecord& record,
                      const ClusterState& state) {
  const WorkloadSpec& spec = record.spec;
  std::string text = std::to_string(count) + " of " + std::to_string(wanted) + " at revision " +
                     std::to_string(record.revision) + " (" + spec.command.front() +
                     (spec.on_every_node ? ", on every node" : "") +
                     (spec.port != 0 ? ", with a port" : "") + ", surge " +
                     std::to_string(surge_of(spec)) + ", unavailable " +
                     to_text(spec.update->max_unavailable.value_or(Portion{})) + ")";
  text += "\n  the stable revision is " + std::to_string(record.roll.stable);
  for (const auto& [id, placement] : state.placements) {
    text += "\n  " + failover::instance_status_text(placement) + ", of revision " +
            std::to_string(placement.revision);
  }
  for (const EventRecord& event : state.events) {
    if (event.sequence + 30 >= state.next_event)
      text += "\n  " + std::to_string(event.at.time_since_epoch().count() % 1'000'000) + " " +
              event.text();
  }
  return text;
}

}  // namespace

void RolloutChecker::clocks_set(const NodeName& wrong) {
  wrong_clock_ = wrong;
  clocks_set_at_ = world_.now();
}

void RolloutChecker::loses_power(const NodeName& node) {
  for (const auto& [pid, process] : world_.processes_on(node)) unproven_.insert(process.instance);
}

void RolloutChecker::observe(const ClusterState& state, const NodeName& coordinator) {
  if (state.index < index_) return;  // a deposed coordinator that does not know it yet
  index_ = state.index;
  if (const auto web = state.workloads.find("web"); web != state.workloads.end()) {
    if (std::exchange(revision_, web->second.revision) != web->second.revision)
      first_of_revision_ = next_instance_;
    check_healthy(state, web->second);
    check_placed(state, web->second);
    check_end(state, web->second);
  }
  if (state.jobs.contains("job")) check_runs(state, coordinator);
}

// True if the instance is older than the current rollback, which adopted it instead of replacing
// it. The ID is compared too, because times are meaningless after the clocks were set back.
bool RolloutChecker::is_adopted(const WorkloadRecord& record, const Placement& placement) const {
  return record.roll.rollback_to != 0 && placement.revision == record.revision &&
         (placement.placed_at <= record.applied_at || placement.instance < first_of_revision_);
}

const Process* RolloutChecker::process_of(const Placement& placement) const {
  for (const auto& [pid, process] : world_.processes_on(placement.node)) {
    if (process.instance == placement.instance) return &process;
  }
  return nullptr;
}

bool RolloutChecker::is_healthy(const WorkloadRecord& record, const Placement& placement) const {
  if (placement.status.phase != Phase::Ready || placement.lost || placement.wanted == Wanted::Stop)
    return false;
  const bool fresh = placement.revision == record.revision && !is_adopted(record, placement);
  const bool half_done = placement.revision != record.revision &&
                         placement.revision > record.roll.stable && record.roll.stable != 0;
  if (half_done && placement.rollout_health != RolloutHealth::Healthy) return false;
  if (!fresh || healthy_.contains(placement.instance)) return true;
  const Process* process = process_of(placement);
  // The masters may not know yet that the process was killed.
  return process == nullptr ||
         world_.now() - process->started >= record.spec.update->min_ready - 50ms;
}

// Checks that enough instances stay healthy, but only when the coordinator itself stops one.
void RolloutChecker::check_healthy(const ClusterState& state, const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  std::set<InstanceId> healthy;
  std::size_t killed = 0;
  for (auto event = state.events.rbegin();
       event != state.events.rend() && event->sequence >= next_event_; ++event) {
    const bool with_its_node = event->reason().ends_with("its node is back and does not run it");
    if (event->kind != "instance-backoff" && event->kind != "instance-starting" && !with_its_node)
      continue;
    const bool was_healthy =
        healthy_.erase(std::stoull(event->subject.substr(event->subject.find('/') + 1))) != 0;
    killed += was_healthy || (with_its_node && spec.on_every_node);
  }
  next_event_ = state.next_event;
  std::size_t broken_before = 0;
  std::set<InstanceId> unproven;
  for (const auto& [id, placement] : state.placements) {
    if (placement.workload != spec.name) continue;
    if (is_healthy(record, placement)) healthy.insert(id);
    if (placement.rollout_health != RolloutHealth::None) ever_healthy_.insert(id);
    if (placement.revision == record.revision && record.roll.open() &&
        placement.rollout_health != RolloutHealth::Healthy)
      unproven.insert(id);
    if (process_of(placement) == nullptr) unproven.insert(id);
    const bool adopted = is_adopted(record, placement);
    const bool ends =
        placement.wanted == Wanted::Stop && !placement.lost && !(adopted && !healthy_.contains(id));
    if (healthy.contains(id) || ends) continue;
    killed += healthy_.contains(id);
    broken_before += !healthy_.contains(id) &&
                     (placement.revision != record.revision || adopted || placement.lost ||
                      !world_.alive(placement.node) || placement.node == record.roll.refused_on);
  }
  const auto ended = std::count_if(healthy_.begin(), healthy_.end(), [&](InstanceId id) {
    if (unproven_.contains(id)) return false;  // not counted as healthy, or already dead
    return !state.placements.contains(id) || state.placements.at(id).wanted == Wanted::Stop;
  });
  const std::size_t wanted = failover::wanted_copies(state, record);
  std::size_t spared = std::max(spec.update->max_unavailable.value_or(Portion{}).value,
                                surge_of(spec) == 0 ? 1U : 0U);
  // A node that also refuses the stable revision counts as broken, even while it has no instance.
  const std::optional<Revision> stable = failover::stable_of(state, record);
  if (stable && stable->spec.command.front().starts_with("refused on"))
    broken_before = std::max<std::size_t>(broken_before, 1);
  // If the old instance must stop first, a node that is down or broken does not block the other
  // nodes.
  if (spec.port != 0 || spec.on_every_node) spared += broken_before + (spec.on_every_node ? 0 : 1);
  if (ended != 0 && record.roll.open() && healthy.size() + killed + spared < wanted)
    report_violation("enough instances are healthy",
                     of_wanted(healthy.size(), wanted, record, state));
  healthy_ = std::move(healthy);
  unproven_ = std::move(unproven);
}

// Checks the limits only when the coordinator places an instance, because a returning node may
// bring more instances.
void RolloutChecker::check_placed(const ClusterState& state, const WorkloadRecord& record) {
  const InstanceId first = std::exchange(next_instance_, state.next_instance);
  const std::string& behaviour = record.spec.command.front();
  std::size_t all = 0;
  std::size_t bad = 0;
  bool placed = false;
  bool placed_bad = false;
  for (const auto& [id, placement] : state.placements) {
    if (placement.workload != record.spec.name || placement.lost) continue;
    // A second instance stands in for an instance that is not ready, and only one of the two stays.
    const auto replaced = state.placements.find(placement.replaces);
    const bool ends_beside_it = placement.wanted == Wanted::Stop &&
                                replaced != state.placements.end() && !replaced->second.lost &&
                                replaced->second.revision == placement.revision;
    if (placement.is_second || ends_beside_it) continue;
    const bool is_bad =
        placement.revision == record.revision && (behaviour == "crashes" || behaviour == "refused");
    // A stopping instance only finishes its requests, and a long one must not hold up a rollback.
    all += placement.wanted == Wanted::Run;
    bad += is_bad;
    placed = placed || id >= first;
    placed_bad = placed_bad || (is_bad && id >= first);
  }
  const std::size_t wanted = failover::wanted_copies(state, record);
  const std::uint32_t canaries = record.spec.update->canary;
  if (state.next_instance > first + 50 && first != 0)
    report_violation("instances are not placed in a loop", of_wanted(all, wanted, record, state));
  if (placed && record.roll.open() && all > wanted + surge_of(record.spec))
    report_violation("the surge is kept", of_wanted(all, wanted, record, state));
  if (placed_bad && canaries != 0 && record.roll.stable != 0 && bad > canaries)
    report_violation("a bad revision has no more instances than canaries",
                     of_wanted(bad, wanted, record, state));
}

void RolloutChecker::check_end(const ClusterState& state, const WorkloadRecord& record) {
  const WorkloadRollout& roll = record.roll;
  const std::tuple progress(state.term, record.revision, roll.stage, roll.pause,
                            ever_healthy_.size() + (roll.refused_on.empty() ? 0 : 1));
  if (std::exchange(progress_, progress) != progress) progress_at_ = world_.now();
  // The deadline restarts when the coordinator's time is corrected, which needs two masters.
  const auto is_down = [&](const auto& master) { return !world_.alive(master.first); };
  if (state.coordinator == wrong_clock_ && std::ranges::any_of(state.masters, is_down))
    progress_at_ = world_.now();
  // A node failure says nothing about the revision, so the next instance gets a whole deadline.
  const auto has_died = [&](const Placement* one) {
    return one->revision == record.revision && !one->lost && !world_.alive(one->node) &&
           one->rollout_health == RolloutHealth::None;
  };
  if (std::ranges::any_of(placements_of(state, record.spec.name), has_died))
    progress_at_ = world_.now();
  const Duration still = world_.now() - std::max(progress_at_, clocks_set_at_ + kClocksReadWithin);
  const std::string which = "revision " + std::to_string(record.revision);
  if (roll.open() && roll.pause == Pause::No && still > record.spec.update->deadline + 2s)
    report_violation("each rollout finishes",
                     which + " stands still with " +
                         of_wanted(placements_of(state, record.spec.name).size(),
                                   failover::wanted_copies(state, record), record, state));
  const bool fires = std::any_of(state.alerts.begin(), state.alerts.end(), [](const auto& one) {
    return !one.second.over && text_in(one.second.labels, "alertname") == "RolloutFailed";
  });
  if (roll.pause == Pause::Failed && still > 2s && !fires)
    report_violation("a rollout that has failed has an alert", which);
  if (!state.revisions.contains("web")) return;
  const Revision last = state.revisions.at("web").past.back();
  if (last.outcome == RevisionOutcome::Reverted && last.comment.starts_with("as revision"))
    report_violation("a rollback is never rolled back", which);
}

void RolloutChecker::check_runs(const ClusterState& state, const NodeName& coordinator) {
  const JobRecord& job = state.jobs.at("job");
  if (accounted_ == WallTime{})
    accounted_ = std::chrono::floor<std::chrono::minutes>(state.workloads.at("job").applied_at);
  for (const JobRun& run : job.runs) {
    if (run.number <= runs_) continue;
    runs_ = run.number;
    accounted_ += std::chrono::minutes(run.state == RunState::Missed ? run.missed : 1);
    if (accounted_ != run.scheduled) {
      report_violation("every scheduled time begins one run or is missed",
                       "run " + std::to_string(run.number) + " is for " + utc_text(run.scheduled) +
                           ", not " + utc_text(accounted_));
    }
    const NodeName& other = world_.names().back();  // a worker, which has the majority's clock
    if (coordinator == wrong_clock_ && world_.now() - clocks_set_at_ > kClocksReadWithin &&
        std::chrono::abs(run.began - world_.wall_of(other)) > 2s)
      report_violation("a coordinator whose clock is off goes by that of the others", coordinator);
  }
  if (job.running() > 1) report_violation("runs do not overlap", "two are running");
}

}  // namespace muster::sim
