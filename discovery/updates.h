// Computes and applies the updates that turn one list of services into another.
//
// Pure functions. Except for digest_of(), their cost is proportional to the difference.
#pragma once

#include <cstdint>
#include <vector>

#include "base/model/service.h"

namespace muster::discovery {

[[nodiscard]] ServiceUpdate update_between(const Services& before, const Services& now);
[[nodiscard]] inline bool is_empty_update(const ServiceUpdate& update) {
  return update == ServiceUpdate{};
}
// Unchanged entries still share their memory with earlier versions of `services`.
void apply_update(Services& services, const ServiceUpdate& update);

// Equal lists have the same digest, in every version of muster that has the same fields. Never 0.
[[nodiscard]] std::uint64_t digest_of(const Services& services);
[[nodiscard]] std::uint64_t digest_of(const ListedNodes& nodes);

// Returns the differences, split into frames, or no frame if the lists are equal. `restart` sets
// NodeUpdate::restart, so there is then at least one frame.
[[nodiscard]] std::vector<NodeUpdate> node_updates(const ListedNodes& before,
                                                   const ListedNodes& now, bool restart = false);

}  // namespace muster::discovery
