#include "failover/state/workload_conflicts.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/model/floating_ip.h"
#include "failover/state/interim_versions.h"
#include "failover/state/workload_index.h"

namespace muster::failover {
namespace {

// Detects a cycle in `after`. Returns a workload that `spec` waits for, directly or indirectly, and
// that waits for `spec`. Empty if there is none.
std::string workload_in_cycle(const ClusterState& state, const WorkloadSpec& spec) {
  std::set<std::string> seen(spec.after.begin(), spec.after.end());
  for (std::vector<std::string> open = spec.after; !open.empty();) {
    const auto found = state.workloads.find(open.back());
    open.pop_back();
    if (found == state.workloads.end()) continue;
    for (const std::string& next : found->second.spec.after) {
      if (next == spec.name) return found->first;
      if (seen.insert(next).second) open.push_back(next);
    }
  }
  return {};
}

std::string port_text(std::uint16_t port) { return port == 0 ? "auto" : std::to_string(port); }

// A workload that leaves a key at its default accepts the value of the others.
template <class T>
bool differ(const T& one, const T& other) {
  return one != T{} && other != T{} && one != other;
}

// Returns the setting of `other` that prevents the two from sharing a service. Empty if they can
// share it.
std::string disagreement(const WorkloadSpec& spec, const WorkloadSpec& other) {
  if (service_port(spec) != service_port(other)) return "port " + port_text(service_port(other));
  const ServiceSpec own = spec.service.value_or(ServiceSpec{});
  const ServiceSpec its = other.service.value_or(ServiceSpec{});
  if (differ(own.port, its.port)) return "service.port " + port_text(its.port);
  if (differ(own.balance, its.balance)) return "balance " + std::string(to_text(its.balance));
  if (differ(own.listen, its.listen)) return "service.listen " + port_text(its.listen);
  if (differ(own.tls, its.tls)) return "another service.tls";
  if (differ(further_service_ports(spec), further_service_ports(other))) return "other named ports";
  if (!spec.named_ports.empty() && !other.named_ports.empty() &&
      spec.named_ports.front().name != other.named_ports.front().name)
    return "the main port " + other.named_ports.front().name;
  return "";
}

// Each workload must repeat all options of a route. Otherwise `allow` would disappear when the
// workload that has it is stopped.
const HttpRoute* route_that_differs(const WorkloadSpec& spec, const WorkloadSpec& other) {
  if (!spec.service || !other.service) return nullptr;
  std::map<std::string, const RouteOptions*> options;
  for (const HttpRoute& route : other.service->routes)
    options.emplace(route.canonical(), &route.options);
  for (const HttpRoute& route : spec.service->routes) {
    const auto same = options.find(route.canonical());
    if (same != options.end() && *same->second != route.options) return &route;
  }
  return nullptr;
}

Status check_order_and_addresses(const ClusterState& state, const WorkloadSpec& spec) {
  if (const std::string other = workload_in_cycle(state, spec); !other.empty()) {
    return fail(Code::Conflict, "after: " + other + " starts after " + spec.name +
                                    ", so neither could ever start: nothing was changed");
  }
  for (const IpAddress& ip : floating_ips(spec)) {
    const auto taken_by = [&](const std::string& owner) {
      return fail(Code::Conflict, "floatingAddress: " + ip.text() + " is the address of " + owner);
    };
    for (const std::string& name : workloads_with_same_claims(state, spec)) {
      if (!floating_ips(state.workloads.at(name).spec).contains(ip)) continue;
      return taken_by("workload " + name + ": stop that one, or take another");
    }
    for (const auto& [name, node] : state.nodes) {
      if (parse_ip(node.info.rpc.host) != ip) continue;
      return taken_by("node " + name + ": take one that no machine has");
    }
  }
  return {};
}

Status check_shared_service(const ClusterState& state, const WorkloadSpec& spec,
                            std::uint32_t version) {
  const std::string service(service_of(spec));
  if (service.empty() || !interim::checks_services(version)) return {};
  for (const std::string& name : workloads_with_same_claims(state, spec)) {
    const WorkloadSpec& other = state.workloads.at(name).spec;
    if (service_of(other) == service) {
      if (const HttpRoute* route = route_that_differs(spec, other)) {
        return fail(Code::Conflict, "service.routes: " + route->text() +
                                        " has other settings in workload " + name +
                                        ": write the same, or remove the route there first");
      }
      const std::string has = disagreement(spec, other);
      if (has.empty()) continue;
      std::string text = "service " + service;
      text.append(" has ").append(has).append(" by workload ").append(name);
      return fail(Code::Conflict, text + ": write the same, or another service.name");
    }
    if (!spec.service || !other.service) continue;
    if (spec.service->listen != 0 && spec.service->listen == other.service->listen) {
      return fail(Code::Conflict, "service.listen: port " + port_text(spec.service->listen) +
                                      " leads to service " + std::string(service_of(other)) +
                                      ", by workload " + name + ": choose another");
    }
    // An older master treats two spellings of a path as two routes.
    const auto key = [&](const HttpRoute& route) {
      return version >= kRelease0_10 ? route.canonical() : route.text();
    };
    std::set<std::string> its;
    for (const HttpRoute& route : other.service->routes) its.insert(key(route));
    const auto& own = spec.service->routes;
    const auto taken =
        std::ranges::find_if(own, [&](const HttpRoute& one) { return its.contains(key(one)); });
    if (taken == own.end()) continue;
    return fail(Code::Conflict, "service.routes: " + taken->text() + " leads to service " +
                                    std::string(service_of(other)) + ", by workload " + name +
                                    ": take it away there first");
  }
  return {};
}

}  // namespace

Status check_workload_conflicts(const ClusterState& state, const WorkloadSpec& spec,
                                std::uint32_t version) {
  if (Status ok = check_order_and_addresses(state, spec); !ok) return ok;
  return check_shared_service(state, spec, version);
}

}  // namespace muster::failover
