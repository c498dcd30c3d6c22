#include "alerting/notables.h"

#include <algorithm>

#include "base/model/legacy_texts.h"

namespace muster::alerting {
namespace {

bool is_notable(const Placement& copy) {
  const InstanceStatus& status = copy.status;
  if (status.phase == Phase::Done || status.standing == Standing::Active) return true;
  if (copy.lost || copy.wanted != Wanted::Run) return false;
  return status.phase != Phase::Ready || status.restarts != 0 || !copy.given_up_on.empty();
}

}  // namespace

void Notables::follow_copies(const ClusterState& state) {
  state.placements.changes_since(placements_, [&](const auto* was, const auto* is) {
    if (was != nullptr) copies_.erase(was->first);
    if (is == nullptr) return;
    if (is_notable(is->second)) copies_[is->first] = &is->second;
  });
  placements_ = state.placements;
}

void Notables::follow_workloads(const ClusterState& state) {
  state.workloads.changes_since(workloads_, [&](const auto* was, const auto* is) {
    if (was != nullptr) {
      notable_.erase(was->first);
      failovers_.erase(was->first);
    }
    if (is == nullptr) return;
    const WorkloadRecord& record = is->second;
    if (!record.setbacks.empty() || has_active(record.spec) || record.roll.pause != Pause::No)
      notable_[is->first] = &record;
    for (const Setback& one : record.setbacks) {
      if (one.failover || is_legacy_failover(one.what)) failovers_[is->first].push_back(one);
    }
  });
  workloads_ = state.workloads;
}

void Notables::follow(const ClusterState& state) {
  follow_copies(state);
  follow_workloads(state);
  state.jobs.changes_since(jobs_, [&](const auto* was, const auto* is) {
    if (was != nullptr) {
      troubled_.erase(was->first);
      due_.erase({was->second.next, was->first});
    }
    if (is == nullptr) return;
    const JobRecord& job = is->second;
    const JobRun* last = job.last_ended();
    const bool missed = !job.runs.empty() && job.runs.back().state == RunState::Missed;
    if (missed || (last != nullptr && last->state == RunState::Failed)) troubled_.insert(is->first);
    if (!job.suspended && job.next != WallTime{}) due_.emplace(job.next, is->first);
  });
  jobs_ = state.jobs;
}

std::set<std::string> Notables::jobs(WallTime due_by) const {
  std::set<std::string> names = troubled_;
  for (auto one = due_.begin(); one != due_.end() && one->first <= due_by; ++one)
    names.insert(one->second);
  return names;
}

}  // namespace muster::alerting
