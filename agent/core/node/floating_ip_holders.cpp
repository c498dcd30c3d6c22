#include "agent/core/node/floating_ip_holders.h"

#include <optional>

#include "base/model/floating_ip.h"

namespace muster::agent {

void FloatingIpHolders::on_holders(const rpc::AddressHolders& holders) {
  if (holders_.size() > kPlacementRecordsMax) holders_.clear();
  for (const rpc::AddressHolder& holder : holders.items) {
    const std::optional<IpAddress> ip = parse_ip(holder.ip);
    if (!ip) continue;
    const NodeName before = std::exchange(holders_[*ip], holder.node);
    if (before != holder.node && (holder.has_moved || !before.empty()))
      effects_.push(EndConnections{*ip, holder.held_for});
  }
}

void FloatingIpHolders::on_own_status(const WorkloadSpec& spec, const InstanceStatus& status) {
  if (spec.without_quorum != WithoutQuorum::Takeover) return;
  for (const IpAddress& ip : floating_ips(spec)) {
    if (status.took_over) on_holders({{{ip.text(), self_, Duration{0}, true}}});
    const bool has_lost_it = !status.took_over && status.standing == Standing::Standby;
    if (has_lost_it && holders_[ip] == self_) holders_.erase(ip);
  }
}

}  // namespace muster::agent
