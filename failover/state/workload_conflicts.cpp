// Validates that workloads which share a service agree on its settings, and that different services
// share no route or listening port.
#include <algorithm>
#include <utility>
#include <vector>

#include "failover/state/applying.h"
#include "failover/state/workload_index.h"

namespace muster::failover {
namespace {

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

}  // namespace

Status Applying::check_service(const WorkloadSpec& spec) const {
  const std::string service(service_of(spec));
  if (service.empty() || !interim::checks_services(version_)) return {};
  for (const std::string& name : workloads_with_same_claims(state_, spec)) {
    const WorkloadSpec& other = std::as_const(state_).workloads.at(name).spec;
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
      return version_ >= kRelease0_10 ? route.canonical() : route.text();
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

}  // namespace muster::failover
