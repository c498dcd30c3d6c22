// Keeps the versions of config sets and secrets, and updates the workloads that use them.
//
// Core; internal to failover/state.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "failover/state/applying.h"

namespace muster::failover {

// Fails with Exhausted if there is no room for another version.
[[nodiscard]] Status check_config_room(const ClusterState& state, std::uint64_t more_bytes,
                                       bool exceeds_count_limit);
// Erases the file contents that only this version uses.
void release_contents(ClusterState& state, const SetVersion& version);

// Returns the versions of a set or a secret that are in use, each with one of its users.
[[nodiscard]] std::map<std::uint64_t, std::string> versions_in_use(const ClusterState& state,
                                                                   const std::string& name,
                                                                   bool secret);

// Erases the oldest of `versions` beyond kVersionsKept, except those in `used`.
template <class Version, class Dropped>
void prune_versions(std::vector<Version>& versions,
                    const std::map<std::uint64_t, std::string>& used, const Dropped& dropped) {
  if (versions.size() <= kVersionsKept) return;
  const std::uint64_t oldest = versions[versions.size() - kVersionsKept].version;
  std::erase_if(versions, [&](const Version& one) {
    const bool is_dropped = one.version < oldest && !used.contains(one.version);
    if (is_dropped) dropped(one);
    return is_dropped;
  });
}

// Gives every workload the newest versions of these sets or secrets, in one revision. Returns the
// text to append to the response.
std::string repin(Applying& applying, const std::vector<std::string>& changed, bool secret);

// Adds one event for all instances of a workload that report the same thing at once, because there
// may be thousands. Call it before the statuses are stored.
void add_file_events(Applying& applying, const std::vector<InstanceStatus>& statuses);

}  // namespace muster::failover
