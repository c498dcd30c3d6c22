// Formats a key as an entry of Consul's API.
//
// Pure. The state stores the responses to transactions, so this format must never change.
#pragma once

#include <string>

#include "base/model/key_value.h"

namespace muster::failover {

// Appends one JSON object. An empty value is written as null.
void append_consul_entry(std::string& out, const std::string& key, const KeyRecord& record);

}  // namespace muster::failover
