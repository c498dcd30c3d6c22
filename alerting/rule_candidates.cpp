#include "alerting/rule_candidates.h"

#include <algorithm>

#include "base/model/legacy_texts.h"

namespace muster::alerting {
namespace {

bool is_candidate(const Placement& placement) {
  const InstanceStatus& status = placement.status;
  if (status.phase == Phase::Done || status.standing == Standing::Active) return true;
  if (placement.lost || placement.wanted != Wanted::Run) return false;
  return !status.address_conflict.empty() || status.phase != Phase::Ready || status.restarts != 0 ||
         !placement.given_up_on.empty() || status.why == kKeepsExiting;
}

bool is_firing_for_workload(const AlertRecord& record) {
  const bool built_in =
      record.source == AlertSource::Cluster || record.source == AlertSource::Unspecified;
  return built_in && !record.over && !text_in(record.labels, "workload").empty();
}

}  // namespace

void RuleCandidates::follow_alerts(const ClusterState& state) {
  const auto key_of = [](const AlertRecord& record) {
    return std::pair<std::string, std::string>(text_in(record.labels, "alertname"),
                                               text_in(record.labels, "workload"));
  };
  state.alerts.changes_since(alerts_, [&](const auto* was, const auto* is) {
    if (was != nullptr && is_firing_for_workload(was->second))
      firing_.erase(firing_.find(key_of(was->second)));
    if (is != nullptr && is_firing_for_workload(is->second)) firing_.insert(key_of(is->second));
  });
  alerts_ = state.alerts;
}

void RuleCandidates::follow_instances(const ClusterState& state) {
  state.placements.changes_since(placements_, [&](const auto* was, const auto* is) {
    if (was != nullptr) instances_.erase(was->first);
    if (is == nullptr) return;
    if (is_candidate(is->second)) instances_[is->first] = &is->second;
  });
  placements_ = state.placements;
}

void RuleCandidates::follow_workloads(const ClusterState& state) {
  state.workloads.changes_since(workloads_, [&](const auto* was, const auto* is) {
    if (was != nullptr) {
      candidate_workloads_.erase(was->first);
      failovers_.erase(was->first);
    }
    if (is == nullptr) return;
    const WorkloadRecord& record = is->second;
    if (!record.setbacks.empty() || has_active(record.spec) || record.roll.pause != Pause::No ||
        record.failed_release)
      candidate_workloads_[is->first] = &record;
    for (const Setback& one : record.setbacks) {
      if (one.failover || is_legacy_failover(one.what)) failovers_[is->first].push_back(one);
    }
  });
  workloads_ = state.workloads;
}

void RuleCandidates::follow(const ClusterState& state) {
  follow_alerts(state);
  follow_instances(state);
  follow_workloads(state);
  state.jobs.changes_since(jobs_, [&](const auto* was, const auto* is) {
    if (was != nullptr) {
      troubled_.erase(was->first);
      due_.erase({was->second.next, was->first});
    }
    if (is == nullptr) return;
    const JobRecord& job = is->second;
    const bool missed = !job.runs.empty() && job.runs.back().state == RunState::Missed;
    if (missed || job.failing_run() != nullptr) troubled_.insert(is->first);
    if (!job.suspended && job.next != WallTime{}) due_.emplace(job.next, is->first);
  });
  jobs_ = state.jobs;
}

std::set<std::string> RuleCandidates::firing(const std::string& alert) const {
  std::set<std::string> workloads;
  for (auto one = firing_.lower_bound({alert, ""}); one != firing_.end() && one->first == alert;
       ++one)
    workloads.insert(one->second);
  return workloads;
}

std::set<std::string> RuleCandidates::jobs(WallTime due_by) const {
  std::set<std::string> names = troubled_;
  for (auto one = due_.begin(); one != due_.end() && one->first <= due_by; ++one)
    names.insert(one->second);
  return names;
}

}  // namespace muster::alerting
