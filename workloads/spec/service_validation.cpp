#include "workloads/spec/service_validation.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/hosts.h"
#include "base/ip_address.h"
#include "base/quantity.h"
#include "workloads/spec/failover_validation.h"
#include "workloads/spec/registration_rules.h"
#include "workloads/spec/route_validation.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kPortNameBytesMax = 15;  // RFC 6335
constexpr Duration kServiceTimeMax = std::chrono::hours(1);

std::string item_path(const char* key, std::size_t at) {
  return key + ("[" + std::to_string(at) + "]");
}

// Rejects texts such as 10.0.0 and 10.0.0.256, which are mistyped addresses.
bool is_dns_name(const std::string& host) {
  constexpr std::size_t kLabelMax = 63;
  std::size_t label = 0;
  for (std::size_t dot = 0; dot != host.npos; label = dot == host.npos ? label : dot + 1) {
    dot = host.find('.', label);
    if (dot == label || std::min(dot, host.size()) - label > kLabelMax) return false;
  }
  return valid_host(host) && !is_ipv6(host) &&
         host.find_first_not_of("0123456789", label) != host.npos;
}

void check_external(const WorkloadSpec& spec, std::vector<Problem>& out) {
  if (spec.external.size() > kExternalMax) {
    return out.push_back({"external", "more than " + std::to_string(kExternalMax)});
  }
  for (std::size_t i = 0; i < spec.external.size(); ++i) {
    const Address& one = spec.external[i];
    const auto add = [&](const std::string& what) {
      out.push_back({item_path("external", i), in_quotes(one.text()) + " " + what});
    };
    const auto earlier = spec.external.begin() + static_cast<std::ptrdiff_t>(i);
    const auto ip = parse_ip(one.host);
    const bool needs_address =
        spec.service &&
        (spec.service->address || !spec.service->routes.empty() || spec.service->listen != 0);
    if ((!ip && !is_dns_name(one.host)) || is_wildcard_host(one.host) || one.port == 0) {
      add("is not a host name or numeric address with a port, such as 10.0.0.50:5432");
    } else if (!ip && needs_address) {
      add("is a host name, and a service IP or a route needs a numeric address");
    } else if (ip && !ip->six &&
               ip->bytes[0] >= 224) {  // RFC 5771; IPv6 multicast is refused during parsing
      add("is a multicast or reserved address: write that of one machine");
    } else if (std::find(spec.external.begin(), earlier, one) != earlier) {
      add("is there twice");
    } else if (!spec.auto_port && one.port != service_port(spec)) {
      add("has another port than " + std::to_string(service_port(spec)) +
          ": a service has one, unless port is auto");
    }
  }
  if (runs_nothing(spec) && (spec.replicas != 0 || spec.on_every_node)) {
    out.push_back({spec.on_every_node ? "on" : "replicas", "has no meaning without a command"});
  }
}

void check_service(const WorkloadSpec& spec, const ServiceSpec& service,
                   std::vector<Problem>& out) {
  const auto add = [&](const char* path, std::string what) {
    out.push_back({path, std::move(what)});
  };
  if (service_of(spec).empty()) add("service", "needs port, a number or auto, or external");
  if (!service.name.empty() && !valid_name(service.name)) {
    add("service.name", in_quotes(service.name) + " is not a name");
  } else if (service_of(spec).find("..") != std::string::npos) {
    add("service.name", in_quotes(service_of(spec)) + " has two dots in a row, as no name in DNS");
  }
  if (service.weight < 1 || service.weight > kWeightMax) {
    add("service.weight",
        std::to_string(service.weight) + " is not between 1 and " + std::to_string(kWeightMax));
  }
  if (service.port != 0 && !service.address) {
    add("service.port", "is that of the service IP: write address: auto, or remove it");
  }
  if (service.address && service.balance == Balance::LeastConnections && service.routes.empty() &&
      service.listen == 0) {
    add("service.balance",
        "least-connections is for the HTTP load balancer: a service IP cannot count them");
  }
  for (const auto& [path, time] : {std::pair{"service.slowStart", service.slow_start},
                                   std::pair{"service.drain", service.drain}}) {
    if (time < Duration{0} || time > kServiceTimeMax)
      add(path, duration_text(time) + " is not between 0s and 1h");
  }
}

void check_routes(const WorkloadSpec& spec, const ServiceSpec& service, std::vector<Problem>& out) {
  if (service.routes.size() > kHttpRoutesMax)
    return out.push_back({"service.routes", "more than " + std::to_string(kHttpRoutesMax)});
  std::map<std::string, const HttpRoute*> seen;
  for (std::size_t i = 0; i < service.routes.size(); ++i) {
    const HttpRoute& route = service.routes[i];
    const std::string path = item_path("service.routes", i);
    for (Problem& one : route_problems(route))
      out.push_back({path + one.path, std::move(one.what)});
    const std::string& port = route.options.port;
    if (valid_name(port) && find_port(spec.named_ports, port) == nullptr)
      out.push_back({path + ".port", "the workload has no port named " + port});
    if (seen.emplace(route.canonical(), &route).first->second->options != route.options)
      out.push_back({path, "an earlier route has the same host and path, and other settings"});
  }
  for (Problem& one : service.tls ? tls_problems(*service.tls) : std::vector<Problem>())
    out.push_back({"service.tls" + one.path, std::move(one.what)});
  if (!service.routes.empty()) return;
  if (service.tls) out.push_back({"service.tls", "is for the HTTP load balancer: write routes"});
  if (service.sticky != Sticky::None)
    out.push_back({"service.sticky", "is for the HTTP load balancer: write routes"});
}

void check_named_ports(const WorkloadSpec& spec, std::vector<Problem>& out) {
  const NamedPorts& ports = spec.named_ports;
  if (ports.empty()) return;
  if (ports.size() > kNamedPortsMax)
    return out.push_back({"port", "more than " + std::to_string(kNamedPortsMax)});
  if (ports.front().port != spec.port || (spec.port == 0) != spec.auto_port)
    out.push_back({"port", "the first named port must be the main port"});
  if (!spec.external.empty()) out.push_back({"external", "cannot be combined with named ports"});
  std::set<std::string> names;
  std::set<std::uint16_t> numbers;
  for (const auto& [name, port] : ports) {
    const auto add = [&, path = "port." + name](std::string what) {
      out.push_back({path, std::move(what)});
    };
    if (!valid_name(name) || name.size() > kPortNameBytesMax || name.find('.') != name.npos ||
        name == "tcp" || name == "udp") {
      add(in_quotes(name) +
          " is not a port's name: write 1 to 15 of a-z, 0-9 and -, but not tcp or udp");
    } else if (!names.insert(name).second) {
      add("is there twice");
    } else if (port != 0 && !numbers.insert(port).second) {
      add("port " + std::to_string(port) + " is there twice");
    } else if (port == 0 && spec.driver == kNoDriver) {
      add("auto needs a program that muster runs, and this workload is only probed");
    }
  }
}

void check_service_ports(const WorkloadSpec& spec, const ServiceSpec& service,
                         std::vector<Problem>& out) {
  if (service.listen >= kAutoPortFirst && service.listen <= kAutoPortLast)
    out.push_back({"service.listen", "ports 20000 to 31999 are reserved for `port: auto`"});
  if (!service.address) {
    if (!service.ports.empty())
      out.push_back(
          {"service.ports", "are those of the service IP: write address: auto, or remove them"});
    return;
  }
  for (const auto& [name, port] : service.ports) {
    const NamedPort* own = find_port(spec.named_ports, name);
    if (own == nullptr || port == 0) {
      out.push_back({"service.ports." + name, "the workload has no port named " + in_quotes(name)});
    } else if (own == spec.named_ports.data()) {
      out.push_back({"service.ports." + name, "is the main port: write service.port"});
    }
  }
  std::set<std::uint16_t> taken{service.port != 0 ? service.port
                                : spec.port != 0  ? spec.port
                                                  : kDefaultServicePort};
  for (const auto& [name, port] : further_service_ports(spec)) {
    if (port == 0) {
      std::string text = "port " + name + " is auto, and needs a number at the service IP: ";
      out.push_back(
          {"service.ports", text.append("write ports: {").append(name).append(": NUMBER}")});
    } else if (!taken.insert(port).second) {
      out.push_back(
          {"service.ports", "the service IP would have port " + std::to_string(port) + " twice"});
    }
  }
}

}  // namespace

bool runs_nothing(const WorkloadSpec& spec) {
  return !spec.external.empty() && !has_instances(spec);
}

std::vector<Problem> service_problems(const WorkloadSpec& spec) {
  std::vector<Problem> out;
  if (spec.service) {
    check_service(spec, *spec.service, out);
    check_routes(spec, *spec.service, out);
    check_service_ports(spec, *spec.service, out);
    for (Problem& problem : tag_problems("service.tags", spec.service->tags))
      out.push_back(std::move(problem));
  }
  check_named_ports(spec, out);
  check_external(spec, out);
  if (spec.auto_port && (spec.port != 0 || !spec.ports.empty())) {
    out.push_back({"port", "auto contradicts ports, which name those of the node: remove one"});
  }
  if (spec.service && service_of(spec) == kRouterService) {
    out.push_back({"service.name", "muster-router is the name of the load balancers' exporters"});
  }
  check_names("uses", spec.uses, out);
  return out;
}

}  // namespace muster::workloads
