#include "agent/core/coordinator/client_observations.h"

#include <algorithm>
#include <utility>

#include "base/model/instance_index.h"
#include "base/serving/serving.h"

namespace muster::agent {
namespace {

constexpr Duration kStepEvery = std::chrono::milliseconds(250);  // minimum interval
constexpr Duration kTrafficInterval = std::chrono::seconds(1);
constexpr Duration kInformedAfter = std::chrono::seconds(10);

bool awaits_second(const ClusterState& state, const Placement& instance) {
  return std::ranges::any_of(placements_of(state, instance.workload), [&](const Placement* other) {
    return other->is_second && other->replaces == instance.instance &&
           other->wanted == Wanted::Run && other->status.phase != Phase::Ready && !other->was_ready;
  });
}

bool has_serving_sibling(const ClusterState& state, const WorkloadSpec& spec,
                         const Placement& instance) {
  return std::ranges::any_of(placements_of(state, instance.workload), [&](const Placement* other) {
    return other->instance != instance.instance && other->wanted == Wanted::Run &&
           can_serve(serving_of(state, spec, *other));
  });
}

}  // namespace

bool ClientObservations::is_informed(Instant now) const { return now >= began_ + kInformedAfter; }

void ClientObservations::on_registered(const NodeName& node, const rpc::Register& registration) {
  targets_.on_registered(node);
  balancers_.erase(node);
  if (registration.info.has_router) balancers_.insert(node);
  sent_.erase(node);
  for (const InstanceStatus& status : registration.instances) {
    if (status.excluded != Excluded::No)
      sent_[node].items.push_back({status.instance, status.excluded, shortened(status.probe)});
  }
  is_due_ = true;
}

void ClientObservations::on_state(const ClusterState& state) {
  is_due_ = is_due_ || state.index != index_;
}

void ClientObservations::on_traffic(const ClusterState& state, StreamId stream,
                                    const TrafficReport& report, Instant now) {
  const NodeName node = sessions_.registered_on(stream);
  if (!node.empty()) traffic_.on_report(state, node, report, now);
}

void ClientObservations::on_reach(const ClusterState& state, StreamId stream,
                                  const ReachResults& results, Instant now) {
  const NodeName node = sessions_.registered_on(stream);
  for (const ReachResult& result : results.items) judge_.on_result(state, node, result, now);
}

bool ClientObservations::has_balancer() const {
  return std::ranges::any_of(
      balancers_, [&](const NodeName& node) { return sessions_.of_node(node) != nullptr; });
}

bool ClientObservations::serves_clients(const WorkloadSpec& spec, Instant now) const {
  const bool is_routed =
      spec.service && (!spec.service->routes.empty() || spec.service->listen != 0);
  return traffic_.is_served(spec.name, now)
      .value_or(is_routed && !spec.floating_address && has_balancer());
}

Result<double> ClientObservations::measure(const std::string& workload, InstanceId instance,
                                           const Measure& measure, Instant now) const {
  if (!is_informed(now)) return fail(Code::Unavailable, "the load balancers have not reported yet");
  if (!has_balancer()) return fail(Code::NotFound, "no load balancer counts requests");
  return traffic_.measure(workload, instance, measure.query);
}

void ClientObservations::send(const NodeName& node, rpc::Frame frame) {
  if (const StreamId stream = sessions_.stream_of(node))
    effects_.emplace_back(SendFrame{stream, std::move(frame)});
}

void ClientObservations::follow_reach(const ClusterState& state, Instant now) {
  failover::ReachTargets::Changes update = targets_.follow(state);
  for (auto& [observer, orders] : update.orders) send(observer, std::move(orders));
  for (const std::string& workload : update.workloads) judge_.follow_workload(state, workload, now);
  const auto is_answering = [&](const Placement& instance) {
    return traffic_.is_answering(instance, now);
  };
  for (auto& [observer, series] : judge_.step(state, is_answering, now))
    send(observer, std::move(series));
}

std::map<InstanceId, Exclusion> ClientObservations::wanted_exclusions(const ClusterState& state,
                                                                      Instant now) const {
  std::map<InstanceId, Exclusion> wanted;
  for (const auto& [id, why] : traffic_.lasting_outliers())
    wanted[id] = {id, Excluded::Outlier, why};
  for (const auto& [id, verdict] : judge_.unreachable()) {
    if (verdict.is_excluded) wanted[id] = {id, Excluded::Unreachable, shortened(verdict.why)};
  }
  for (const auto& [node, sent] : sent_) {
    for (const Exclusion& one : sent.items) {
      const auto instance = state.placements.find(one.instance);
      if (instance == state.placements.end() || instance->second.node != node) continue;
      const auto again = wanted.find(one.instance);
      // An exclusion keeps its text, because a new text would be a replicated write. An outlier
      // stays excluded while its second instance starts: a probation would cancel a slow start.
      const bool stays = again != wanted.end()
                             ? again->second.kind == one.kind
                             : !is_informed(now) || (one.kind == Excluded::Outlier &&
                                                     awaits_second(state, instance->second));
      if (stays) wanted[one.instance] = one;
    }
  }
  return wanted;
}

void ClientObservations::send_exclusions(const ClusterState& state, Instant now) {
  std::map<NodeName, Exclusions> by_node;
  for (const auto& [node, sent] : sent_) by_node[node];
  for (auto& [id, exclusion] : wanted_exclusions(state, now)) {
    const auto instance = state.placements.find(id);
    if (instance == state.placements.end()) continue;
    const auto record = state.workloads.find(instance->second.workload);
    if (record != state.workloads.end() && !record->second.unmanaged &&
        has_serving_sibling(state, record->second.spec, instance->second))
      by_node[instance->second.node].items.push_back(std::move(exclusion));
  }
  for (auto& [node, exclusions] : by_node) {
    if (exclusions != sent_[node]) send(node, exclusions);
    if (exclusions.items.empty()) {
      sent_.erase(node);
    } else {
      sent_[node] = std::move(exclusions);
    }
  }
}

bool ClientObservations::step(const ClusterState& state, WallTime wall, Instant now) {
  if (now < deadline()) return false;
  stepped_at_ = now;
  index_ = state.index;
  is_due_ = false;
  bool has_failed_canary = false;
  if (now >= traffic_due_) {
    traffic_due_ = now + kTrafficInterval;
    traffic_.refresh(state, now);
    has_failed_canary = !traffic_.failed_canaries().empty();
  }
  follow_reach(state, now);
  send_exclusions(state, now);
  outages_.follow(state, {{now, wall},
                          began_,
                          traffic_.summaries(),
                          has_balancer(),
                          judge_,
                          [&](const WorkloadSpec& spec) { return serves_clients(spec, now); }});
  is_due_ = targets_.has_more();
  return has_failed_canary || outages_.has_changed();
}

Instant ClientObservations::deadline() const {
  const Instant soon = stepped_at_ + kStepEvery;
  if (is_due_ || !judge_.is_idle()) return std::max(soon, began_);
  const bool is_idle = traffic_.is_empty() && sent_.empty() && outages_.all().empty();
  return is_idle ? kNever : std::max(soon, traffic_due_);
}

}  // namespace muster::agent
