// Which address floats with a workload?
#pragma once

#include <optional>

#include "base/ip_address.h"
#include "base/model/workload.h"

namespace muster {

// Without the length of its prefix; nothing: none does.
[[nodiscard]] inline std::optional<IpAddress> floating_ip(const WorkloadSpec& spec) {
  const auto prefix =
      spec.floating_address ? parse_prefix(spec.floating_address->ip) : std::nullopt;
  return prefix ? std::optional(prefix->ip) : std::nullopt;
}

}  // namespace muster
