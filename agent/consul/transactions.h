// The Consul API's /v1/txn, for operations on keys.
//
// Pure. Every transaction goes through the replicated log, even a read-only transaction.
#pragma once

#include <cstddef>

#include "agent/consul/routes.h"

namespace muster::agent {

inline constexpr std::size_t kTransactionBytesMax = std::size_t{1} << 20;  // of the body

void consul_transaction(const ConsulCallPtr& call);

}  // namespace muster::agent
