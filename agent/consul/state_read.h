// Reads of the replicated state through the Consul API: consistency modes and blocking queries.
//
// Pure. Every read is linearizable, except that a master answers `stale` from its own state. The
// response comes from a route of muster's own API, so that any agent can forward the read to the
// coordinator.
#pragma once

#include <string>
#include <string_view>

#include "agent/consul/routes.h"
#include "api/changes.h"

namespace muster::agent {

struct ConsulStateRead {
  std::string path;              // of a route in api/consul_views.h
  std::string query;             // percent-encoded
  Blocking watched;              // Keys or Sessions; index and wait are not set
  bool empty_is_absent = false;  // respond with 404 instead of an empty list
};
// Responds to the call. Blocks for a change first if the query has an index.
void answer_from_state(const ConsulCallPtr& call, ConsulStateRead read);

// Parses a Go duration: 1h30m, 0.25s, 100us, 0. Fails with InvalidArgument, also above 100 years.
[[nodiscard]] Result<Duration> parse_go_duration(std::string_view text);

}  // namespace muster::agent
