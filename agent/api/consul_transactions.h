// Consul's /v1/txn, for operations on keys.
//
// Pure. Every transaction goes through the log, also one that only reads.
#pragma once

#include <cstddef>

#include "agent/api/consul_routes.h"

namespace muster::agent {

inline constexpr std::size_t kTransactionBytesMax = std::size_t{1} << 20;  // of the body

void consul_transaction(const ConsulCallPtr& call);

}  // namespace muster::agent
