// Parses the floating IPs of a workload.
#pragma once

#include <set>

#include "base/ip_address.h"
#include "base/model/workload.h"

namespace muster {

// Returns the addresses without their prefix lengths.
[[nodiscard]] inline std::set<IpAddress> floating_ips(const WorkloadSpec& spec) {
  std::set<IpAddress> ips;
  for (const FloatingAddress& address : floating_addresses(spec)) {
    if (const auto prefix = parse_prefix(address.ip)) ips.insert(prefix->ip);
  }
  return ips;
}

}  // namespace muster
