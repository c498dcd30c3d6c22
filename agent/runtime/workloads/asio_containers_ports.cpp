// The part of AsioContainers that keeps the published ports of running containers reachable.
#include <algorithm>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/asio_containers.h"
#include "base/hosts.h"
#include "base/outages.h"
#include "workloads/process/posix_proc.h"
#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

constexpr Duration kReconnectIntervalMin = std::chrono::seconds(8);  // covers two inspections

}  // namespace

void AsioContainers::report_remark(Entry& entry, const std::string& remark) {
  const workloads::Process process = entry.process;
  if (!entry.ended && std::exchange(entry.remark, remark) != remark)
    happened_(ProcessChanged{entry.id, process.pid, process.start_time, Progress::Up, 0, remark});
}

void AsioContainers::inspect_network() {
  const auto uses = [](const auto& one) { return !one.second.spec.uses.empty(); };
  if (!entries_.empty()) network_.keep_serving_names(std::ranges::any_of(entries_, uses));
  std::map<InstanceId, Address> ports;
  for (const auto& [id, entry] : entries_) {
    if (!entry.started || entry.ended) continue;
    // On the node's network there are no rules to lose, and the listening socket is the program's.
    if (workloads::in_our_network_namespace(entry.process.pid)) continue;
    for (const workloads::PublishedPort& port : workloads::published_ports(entry.spec)) {
      const Address at{workloads::served_at(entry.spec, port.node, address_), port.node};
      if (!port.udp && !is_ipv6(at.host)) ports.emplace(id, at);
    }
  }
  network_.inspect(
      ports, control_now(), [this, ports](const AsioContainerNetwork::Findings& found) {
        if (std::exchange(forwarding_, found.forwarding) != found.forwarding)
          happened_(ComponentChanged{"podman", found.forwarding});
        for (const auto& [id, address] : ports) {
          const auto entry = entries_.find(id);
          if (entry == entries_.end() || !entry->second.started || entry->second.ended) continue;
          if (found.unreachable.contains(id)) repair(entry->second);
          report_remark(entry->second, is_loopback(address.host) ? "" : found.forwarding);
        }
      });
}

// Recreates the firewall rules. If that does not help, stops the container: a new one may work, and
// the instance is not ready in the meantime.
void AsioContainers::repair(Entry& entry) {
  const auto end = [this](Entry& current) {
    current.kill_reason = "its published ports could not be reached after a change of the firewall";
    signal({current.id, current.process.pid, 0, Signal::Terminate, {}});
    later(current, stop_grace_of(current.spec), &AsioContainers::kill_now);
  };
  if (entry.is_reconnecting) return;
  if (control_now() < entry.reconnected_at + kReconnectIntervalMin) return end(entry);
  entry.is_reconnecting = true;
  const Subject about{entry.spec.name, entry.id};
  say(Level::Warning,
      instance_label(about) + ": the firewall rules of its ports are gone, and are made again",
      about);
  network_.reconnect(entry.container, if_current(entry, [end](Entry& current, const Status& done) {
                       current.is_reconnecting = false;
                       current.reconnected_at = control_now();
                       if (!done) end(current);
                     }));
}

}  // namespace muster::agent
