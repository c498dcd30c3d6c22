// Writes and deletes keys, for muster's own commands and for those of the Consul API.
//
// Core; internal to failover/state.
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::failover {

[[nodiscard]] Status check_key_and_value(const std::string& key, const Blob& value);

// Stores the record, with the indexes and the version of this write. Fails before any change.
Result<std::string> write_key(ClusterState& state, std::uint64_t index, const std::string& key,
                              KeyRecord record);

// The caller must also call note_key_change(). Pre: the key exists.
void drop_key(ClusterState& state, const std::string& key);
// Records for watchers that the key, or all keys with this prefix, changed at this log index.
void note_key_change(ClusterState& state, std::uint64_t index, std::string key, bool prefix);

}  // namespace muster::failover
