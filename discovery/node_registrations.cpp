#include "discovery/node_registrations.h"

#include <algorithm>
#include <utility>

#include "base/problem.h"
#include "base/text_list.h"

namespace muster::discovery {

ChecksByOwner listed_checks(const ClusterState& state, const NodeName& node) {
  ChecksByOwner all;
  each_registered_check(state.checks, node, [&](const CheckRecord& record) {
    const CheckRegistration& own = *record.spec.registered;
    ListedCheck check{own.id, own.name, own.notes, record.spec.probe.kind, own.initial};
    if (record.has_result() && !own.is_maintenance()) {
      check.health = health_of(record.state);
      check.output = record.votes.empty() ? record.reason : record.votes.front().message;
    }
    all[own.service_id].push_back(std::move(check));
  });
  return all;
}

Health worst_of(const std::vector<ListedCheck>& checks) {
  Health worst = Health::Passing;
  for (const ListedCheck& check : checks) worst = std::max(worst, check.health);
  return worst;
}

Endpoint registered_endpoint(const Registration& service, std::vector<ListedCheck> checks,
                             const NodeRecord& node, Health node_health) {
  const Health health = std::max(worst_of(checks), node_health);
  const std::uint32_t weight =
      health == Health::Warning ? service.warning_weight : service.passing_weight;
  return {.workload = listed_name(service.name),
          .node = service.node,
          .address = {service.host.empty() ? node.info.rpc.host : service.host, service.port},
          .weight = std::clamp<std::uint32_t>(weight, 1, kWeightMax),
          .state = node.state == NodeState::Left               ? EndpointState::Stopping
                   : node.state == NodeState::Failed           ? EndpointState::NodeFailed
                   : health == Health::Critical || weight == 0 ? EndpointState::NotReady
                                                               : EndpointState::Ready,
          .return_within_ms = node.shutdown_notice ? node.shutdown_notice->return_within_ms : 0,
          .registered = ListedRegistration{service, std::move(checks)}};
}

ListedNode listed_node(const NodeRecord& node, std::vector<ListedCheck> checks) {
  std::map<std::string, std::string> meta = node.info.labels;
  if (!node.info.zone.empty()) meta["zone"] = node.info.zone;
  std::erase_if(meta, [](const auto& one) { return !one_line_text(one.first + one.second); });
  return {node.info.rpc.host, pack_pairs(meta), node.state == NodeState::Alive, std::move(checks)};
}

}  // namespace muster::discovery
