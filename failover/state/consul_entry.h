// Writes a key as an entry of Consul's API.
//
// Pure. The answers of transactions are remembered in the state, so this text must never change.
#pragma once

#include <string>

#include "base/model/key_value.h"

namespace muster::failover {

// One JSON object. An empty value is null.
void append_consul_entry(std::string& out, const std::string& key, const KeyRecord& record);

}  // namespace muster::failover
