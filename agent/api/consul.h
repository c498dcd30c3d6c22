// What would Consul answer about these services?
//
// Pure: the part of its HTTP API that Prometheus' consul_sd and consul-template read. The cluster
// is the datacenter; an endpoint has its workload as its one tag, and one check.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/api/query.h"
#include "agent/api/response.h"
#include "agent/api/view.h"
#include "base/error.h"
#include "base/time.h"

namespace muster::agent {

struct ConsulRead {
  enum class Of { Self, Leader, Datacenters, Services, Catalog, Health };
  Of of = Of::Self;
  std::string service{};  // of Catalog and Health
  Query query{};
  std::uint64_t index = 0;  // that the client has; 0: it does not wait
  Duration wait{};
};
// `target`: path and query as they came. NotFound or InvalidArgument.
[[nodiscard]] Result<ConsulRead> parse_consul_read(std::string_view target);

// Nothing has changed for it since its index.
[[nodiscard]] bool must_wait(const ConsulRead& read, const View& view);
[[nodiscard]] ApiResponse consul_answer(const ConsulRead& read, const View& view);
[[nodiscard]] ApiResponse consul_refusal(int status, std::string_view why);

}  // namespace muster::agent
