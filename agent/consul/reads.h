// The Consul API's reads of the catalog, of health and of the cluster status.
//
// Pure. Responses come from this agent's own lists (agent/consul/catalog.h). Equal requests get
// equal responses, so the server builds one response for all waiting clients.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/query.h"
#include "api/response.h"
#include "api/view.h"
#include "base/error.h"
#include "base/time.h"

namespace muster::agent {

struct ConsulRead {
  enum class Of {
    Self,
    Members,
    Leader,
    Peers,
    Datacenters,
    // These can block until something changes:
    Services,
    Nodes,
    Node,
    NodeServices,
    NodeHealth,
    State,
    // These can block until their service changes:
    Catalog,
    Health,
    Checks
  };
  Of of = Of::Self;
  std::string name{};  // of the service, node or state; in lower case
  Query query{};
  std::uint64_t index = 0;  // the client's last index; 0 if the read does not block
  Duration wait{};
};
// `target` is the raw path and query. Fails with NotFound or InvalidArgument.
[[nodiscard]] Result<ConsulRead> parse_consul_read(std::string_view target);

// True if the result has not changed since the read's index. Pre, also for consul_answer():
// refuse_unsupported() has accepted the read.
[[nodiscard]] bool must_wait(const ConsulRead& read, const View& view);
[[nodiscard]] ApiResponse consul_answer(const ConsulRead& read, const View& view);
[[nodiscard]] ApiResponse consul_refusal(int status, std::string_view why);

// Parses a boolean as Go does. Returns nullopt for any other text.
[[nodiscard]] std::optional<bool> parse_consul_bool(std::string_view text);

}  // namespace muster::agent
