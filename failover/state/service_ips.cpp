#include "failover/state/service_ips.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "failover/state/workload_index.h"

namespace muster::failover {
namespace {

// Returns the address that a workload other than `except` holds for the service, or 0 if none does.
std::uint32_t ip_held_for(const ClusterState& state, std::string_view service,
                          std::string_view except = {}) {
  for (const std::string& name : workloads_of_service(state, service)) {
    const std::uint32_t number = state.workloads.at(name).address_number;
    if (number != 0 && name != except) return number;
  }
  return 0;
}

// Returns the lowest address that is neither held nor reserved for a service.
std::uint32_t lowest_unknown_ip(const ClusterState& state) {
  std::vector<bool> known(state.workloads.size() + state.freed_service_ips.size() + 2);
  const auto mark = [&](std::uint32_t number) {
    if (number < known.size()) known[number] = true;
  };
  for (const auto& [name, record] : state.workloads) mark(record.address_number);
  for (const auto& [service, freed] : state.freed_service_ips) mark(freed.number);
  return static_cast<std::uint32_t>(std::find(known.begin() + 1, known.end(), false) -
                                    known.begin());
}

// Each node has its own services.range, and an address must exist in all of them.
std::uint32_t ips_in_range(const ClusterState& state) {
  std::uint32_t fewest = std::numeric_limits<std::uint32_t>::max();
  for (const auto& [name, node] : state.nodes) {
    if (node.info.service_ips != 0 && node.state != NodeState::Left)
      fewest = std::min(fewest, node.info.service_ips);
  }
  return fewest;
}

// Computes ClusterState::highest_service_ip, which earlier versions did not record.
void count_highest_ip(ClusterState& state) {
  if (state.highest_service_ip != 0) return;
  for (const auto& [name, record] : std::as_const(state).workloads)
    state.highest_service_ip = std::max(state.highest_service_ip, record.address_number);
}

// Returns 0 if none of the freed addresses is within the range.
std::uint32_t take_oldest_freed_ip(ClusterState& state, std::uint32_t in_range) {
  const std::pair<const std::string, FreedServiceIp>* oldest = nullptr;
  for (const auto& entry : std::as_const(state).freed_service_ips) {
    if (entry.second.number > in_range) continue;
    if (oldest == nullptr || entry.second.index < oldest->second.index) oldest = &entry;
  }
  if (oldest == nullptr) return 0;
  const auto [service, freed] = *oldest;
  state.freed_service_ips.erase(service);
  return freed.number;
}

std::uint32_t allocate_ip(ClusterState& state, const std::string& service) {
  const std::uint32_t in_range = ips_in_range(state);
  const auto& freed = std::as_const(state).freed_service_ips;
  if (const auto own = freed.find(service); own != freed.end()) {
    const std::uint32_t number = own->second.number;
    state.freed_service_ips.erase(service);
    if (number <= in_range) return number;
  }
  count_highest_ip(state);
  if (state.highest_service_ip < in_range && freed.size() < kFreedServiceIpsMax)
    return ++state.highest_service_ip;
  // An unrecorded address below the highest one was freed by an earlier version, so it has been
  // free for longer than every recorded address.
  const std::uint32_t unknown = lowest_unknown_ip(state);
  if (unknown <= std::min(state.highest_service_ip, in_range)) return unknown;
  if (const std::uint32_t oldest = take_oldest_freed_ip(state, in_range)) return oldest;
  // The range is full. Agents report that it is too small for this service.
  state.highest_service_ip = std::max(state.highest_service_ip, unknown);
  return unknown;
}

// Gives a freed address to the service that has waited longest because the range was full.
bool pass_to_waiting_service(ClusterState& state, std::uint32_t number) {
  const std::uint32_t in_range = ips_in_range(state);
  if (state.highest_service_ip <= in_range || number > in_range) return false;
  const WorkloadRecord* first = nullptr;
  for (const auto& [name, record] : std::as_const(state).workloads) {
    if (record.address_number <= in_range) continue;
    if (first == nullptr || record.address_number < first->address_number) first = &record;
  }
  if (first == nullptr) return false;
  for (const std::string& name : workloads_of_service(state, service_of(first->spec))) {
    WorkloadRecord& record = state.workloads[name];
    if (record.address_number != 0) record.address_number = number;
  }
  return true;
}

}  // namespace

void release_service_ip(ClusterState& state, const WorkloadRecord& record) {
  if (state.version < kRelease0_10 || record.address_number == 0) return;
  const std::string service(service_of(record.spec));
  if (service.empty() || ip_held_for(state, service, record.spec.name) != 0) return;
  count_highest_ip(state);
  const std::uint32_t number = record.address_number;
  if (!pass_to_waiting_service(state, number))
    state.freed_service_ips.put(service, {number, state.index});
}

void assign_service_ip(ClusterState& state, WorkloadRecord& record, const WorkloadSpec& next) {
  const std::string service(service_of(next));
  const bool wants = next.service && next.service->address;
  std::uint32_t number = wants ? ip_held_for(state, service) : 0;
  if (number != record.address_number) {
    // Released first, because the range may have no other address.
    release_service_ip(state, record);
    number = wants ? ip_held_for(state, service) : 0;
  }
  if (wants && number == 0)
    number = state.version < kRelease0_10 ? lowest_unknown_ip(state) : allocate_ip(state, service);
  record.address_number = number;
}

}  // namespace muster::failover
