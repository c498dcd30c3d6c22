#include "agent/consul/routes.h"

#include <algorithm>

#include "agent/consul/reads.h"
#include "agent/consul/state_read.h"
#include "api/changes.h"
#include "base/problem.h"
#include "base/quantity.h"

namespace muster::agent {

const ConsulRoute* find_consul_route(std::string_view method, std::string_view path) {
  for (const auto table : {consul_kv_routes(), consul_catalog_routes()}) {
    for (const ConsulRoute& route : table) {
      const bool fits =
          route.path.ends_with('/') ? path.starts_with(route.path) : path == route.path;
      if (fits && route.method == method) return &route;
    }
  }
  return nullptr;
}

Result<Query> parse_consul_query(std::string_view raw) {
  std::string text;
  for (const char c : raw) text += c == '+' ? std::string_view("%20") : std::string_view(&c, 1);
  return Query::parse(text);
}

std::optional<ApiResponse> refuse_unsupported(const Query& query, const View& view) {
  if (const std::string dc = query.text("dc"); !dc.empty() && dc != view.cluster)
    return consul_refusal(500, "No path to datacenter: this one is " + view.cluster);
  for (const char* scope : {"ns", "partition"}) {
    if (const std::string value = query.text(scope); !value.empty() && value != "default")
      return consul_unsupported("namespaces and partitions");
  }
  if (!query.text("peer").empty()) return consul_unsupported("cluster peering");
  for (const std::string& filter : query.all("filter")) {
    if (!filter.empty())
      return consul_unsupported("filter: select with tag, passing and node-meta, or in the client");
  }
  return std::nullopt;
}

Result<Duration> consul_wait(const Query& query) {
  const std::string text = query.text("wait");
  if (text.empty()) return kWaitUsual;
  Result<Duration> wait = parse_go_duration(text);
  if (!wait) wait = parse_duration(text);  // this parser also accepts days
  if (!wait) return fail(Code::InvalidArgument, "wait: " + wait.error().text);
  return *wait <= Duration{0} ? kWaitUsual : std::min(*wait, kWaitMax);
}

ApiResponse consul_unsupported(std::string_view what) {
  return consul_refusal(501, "muster's Consul API does not support " + std::string(what));
}

ApiResponse consul_error(const Error& error) {
  if (error.code == Code::InvalidArgument) return consul_refusal(400, error.text);
  if (error.code == Code::PermissionDenied)
    return consul_refusal(403, "Permission denied: " + error.text);
  // Clients match on this text.
  if (error.code == Code::Unavailable)
    return consul_refusal(500, "No cluster leader: " + error.text);
  return consul_refusal(500, error.text);
}

ApiResponse consul_error(const ApiResponse& refusal) {
  return consul_error(Error{code_of_status(refusal.status), problem_says(refusal.body, "detail")});
}

}  // namespace muster::agent
