// Tests whether TCP connections can be established.
//
// A driver (Asio, with its own event loop). Blocks. Any thread.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster::agent {

// Connects to all addresses in parallel from the local address `from` (empty for any), sends
// nothing, and closes. Returns one result per address. The errors are Timeout, NotFound for a
// refused connection, and otherwise Unavailable.
[[nodiscard]] std::vector<Status> try_connecting(const std::vector<Address>& addresses,
                                                 const std::string& from, Duration timeout);

}  // namespace muster::agent
