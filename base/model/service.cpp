#include "base/model/service.h"

#include <algorithm>
#include <array>

#include "base/percent.h"
#include "base/problem.h"
#include "base/text_list.h"

namespace muster {
namespace {

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

std::string with_dashes(std::string_view text, std::string_view kept) {
  std::string plain(text);
  for (char& c : plain) {
    if (!is_letter_or_digit(c) && kept.find(c) == kept.npos) c = '-';
  }
  return plain;
}

const WorkloadTags& workload_tags(const ServiceSettings& terms, const std::string& workload) {
  static const WorkloadTags none;
  const auto found = std::ranges::lower_bound(terms.tagged, workload, {}, &WorkloadTags::workload);
  return found != terms.tagged.end() && found->workload == workload ? *found : none;
}

}  // namespace

std::vector<std::string_view> tags_of(const ServiceSettings& terms, const Endpoint& endpoint) {
  if (endpoint.registered) return unpack_texts(endpoint.registered->service.tags);
  std::vector<std::string_view> tags = unpack_texts(workload_tags(terms, endpoint.workload).tags);
  std::erase(tags, endpoint.workload);
  tags.insert(tags.begin(), endpoint.workload);
  return tags;
}

bool has_tag(const ServiceSettings& terms, const Endpoint& endpoint, std::string_view tag) {
  const std::string wanted = lower_case(std::string(tag));
  return std::ranges::any_of(tags_of(terms, endpoint), [&](std::string_view one) {
    return one.size() == wanted.size() && lower_case(std::string(one)) == wanted;
  });
}

std::string_view meta_of(const ServiceSettings& terms, const Endpoint& endpoint) {
  if (endpoint.registered) return endpoint.registered->service.meta;
  return workload_tags(terms, endpoint.workload).meta;
}

std::string_view to_text(RouteProtocol protocol) {
  switch (protocol) {
    case RouteProtocol::OfService: return "default";
    case RouteProtocol::Http1: return "http1";
    case RouteProtocol::Http2: return "http2";
  }
  return "";
}

std::string_view to_text(Balance balance) {
  switch (balance) {
    case Balance::RoundRobin: return "round-robin";
    case Balance::LeastConnections: return "least-connections";
    case Balance::IpHash: return "ip-hash";
  }
  return "";
}

std::string_view to_text(HttpVersion version) {
  return version == HttpVersion::Http1 ? "http1" : "http2";
}

std::string_view to_text(Sticky sticky) { return sticky == Sticky::None ? "none" : "cookie"; }

const NamedPort* find_port(const NamedPorts& ports, std::string_view name) {
  const auto found = std::ranges::find(ports, name, &NamedPort::name);
  return found == ports.end() ? nullptr : &*found;
}

std::uint16_t Endpoint::port_named(std::string_view name) const {
  if (name.empty()) return address.port;
  const NamedPort* found = find_port(ports, name);
  return found != nullptr ? found->port : 0;
}

// discovery/traffic/haproxy_config.cpp normalizes the path of a request in the same way.
std::string HttpRoute::canonical() const {
  std::string escaped = path;
  for (std::size_t at = escaped.find('%'); at != escaped.npos; at = escaped.find('%', at + 1)) {
    // This % does not start a valid escape.
    if (!percent_decoded(escaped.substr(at, 3))) escaped[at] = '!';
  }
  std::string plain;
  bool in_parameters = false;
  for (const char c : percent_decoded(escaped).value_or(escaped)) {
    const bool separates = c == '/' || c == '\\';
    in_parameters = c == ';' || (in_parameters && !separates);
    if (in_parameters || (separates && plain.ends_with('/'))) continue;
    plain += separates ? '/' : c;
  }
  if (plain.size() > 1 && plain.ends_with('/')) plain.pop_back();
  return (host.empty() ? "*" : host) + percent_encoded(plain);
}

std::string_view to_text(EndpointState state) {
  switch (state) {
    case EndpointState::Ready: return "ready";
    case EndpointState::Starting: return "starting";
    case EndpointState::NotReady: return "not-ready";
    case EndpointState::Backoff: return "backoff";
    case EndpointState::Stopping: return "stopping";
    case EndpointState::Standby: return "standby";
    case EndpointState::NodeFailed: return "node-failed";
  }
  return "";
}

std::string listed_name(std::string_view name) { return lower_case(with_dashes(name, ".")); }

std::string_view to_text(Health health) {
  constexpr std::array<std::string_view, 3> kNames{"passing", "warning", "critical"};
  return kNames.at(static_cast<std::size_t>(health));
}

std::string registered_check_name(const NodeName& node, std::string_view id) {
  const std::string plain = with_dashes(id, "-_.:");
  return node + ":" + plain + (plain == id ? "" : "~" + std::to_string(fnv1a64(id)));
}

std::string maintenance_check_id(std::string_view service_id) {
  return service_id.empty() ? std::string(kNodeMaintenanceCheck)
                            : std::string(kServiceMaintenanceCheck).append(service_id);
}

}  // namespace muster
