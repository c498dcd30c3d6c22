#include "discovery/names/zone.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "base/problem.h"
#include "base/text.h"

namespace muster::discovery {
namespace {

constexpr std::uint32_t kNodeTtl = 5;
// For records that do not change when instances move. Also the SOA's MINIMUM.
constexpr std::uint32_t kStableTtl = 60;

// Adds the parent names of `name`. They must exist, because a resolver that asks label by label
// (RFC 9156) stops at a name that does not.
void add_above(std::set<std::string, std::less<>>& above, std::string_view name) {
  for (std::size_t at = name.find('.'); at != std::string_view::npos; at = name.find('.', at + 1)) {
    above.emplace(name.substr(at + 1));
  }
}

// Removes `labels` from the end of `name`. Returns false if `name` does not end with them.
bool take_last(std::string_view& name, std::string_view labels) {
  if (!name.ends_with(labels)) return false;
  const std::size_t rest = name.size() - labels.size();
  if (rest != 0 && name[rest - 1] != '.') return false;
  name = name.substr(0, rest == 0 ? 0 : rest - 1);
  return true;
}

std::uint16_t type_of(const IpAddress& ip) { return ip.six ? record::kAaaa : record::kA; }

std::string data_of(const IpAddress& ip) {
  return {reinterpret_cast<const char*>(ip.bytes.data()), ip.size()};
}

// An address without a node gets its own name, as in Consul: 0a000032.addr.muster.
std::string hex_of(const IpAddress& ip) { return to_hex({ip.bytes.data(), ip.size()}); }

std::optional<IpAddress> address_in(std::string_view hex) {
  IpAddress ip{hex.size() == 32, {}};
  if (hex.size() != 2 * ip.size()) return std::nullopt;
  for (std::size_t i = 0; i < ip.size(); ++i) {
    const char* const end = hex.data() + 2 * i + 2;
    if (std::from_chars(end - 2, end, ip.bytes[i], 16).ptr != end) return std::nullopt;
  }
  return ip;
}

bool has_tagged(const Service& service, std::string_view tag) {
  return std::any_of(service.endpoints.begin(), service.endpoints.end(),
                     [&](const auto& one) { return has_tag(service.terms, one.second, tag); });
}

// A name has at most one CNAME, and no other record beside it (RFC 1034, section 3.6.2). The
// client's resolver follows the CNAME.
void add_named_endpoints(const std::vector<const Endpoint*>& endpoints, std::uint16_t type,
                         std::uint32_t ttl, DnsReply& reply) {
  for (const Endpoint* one : endpoints) {
    const std::optional<std::string> target = labels_of(one->address.host);
    if (!target) continue;
    reply.authority.clear();
    if (type != record::kSrv) return reply.answers.push_back({"", record::kCname, ttl, *target});
    DnsRecord& srv = reply.answers.emplace_back(DnsRecord{"", type, ttl, ""});
    for (const std::uint32_t number : {1U, one->weight, std::uint32_t{one->address.port}})
      append_number(srv.data, number, 2);
    srv.data += *target;
  }
}

}  // namespace

void Hosts::add(const NodeName& node, const IpAddress& ip) {
  nodes.emplace(node, ip);
  addresses.insert(ip);
  add_above(above, node);
}

Zone::Zone(Options options, ServiceList list, std::shared_ptr<const Hosts> hosts)
    : options_(std::move(options)), list_(std::move(list)), hosts_(std::move(hosts)) {
  for (const auto& [name, service] : list_.services) add_above(above_, name);
  const std::string& domain = options_.naming.domain;
  soa_ = {labels_of(domain).value(), record::kSoa, 0,
          labels_of("masters." + domain).value() + labels_of("nobody.invalid").value()};
  // Serial, refresh, retry and expire matter only to secondary servers, and there are none.
  for (const std::uint32_t number : {1U, 3600U, 600U, 86400U, kStableTtl}) {
    append_number(soa_.data, number, 4);
  }
}

DnsReply Zone::answer(const DnsQuestion& question, Rng& rng) const {
  if (question.fault != Rcode::NoError) return {question.fault};
  const std::string whole = question.name();
  std::string_view name = whole;
  const std::uint16_t type = question.type;
  const bool served = type != record::kPtr && type != record::kAxfr && type != record::kIxfr;
  if (!served || question.klass != kInternet || !take_last(name, options_.naming.domain)) {
    return {Rcode::Refused};
  }
  if (!list_.known()) return {Rcode::ServFail};
  if (name.empty() && type == record::kSoa) {
    return {Rcode::NoError, true, {{"", record::kSoa, kStableTtl, soa_.data}}};
  }
  DnsReply reply = below_domain(name, type, rng);
  const bool datacenter = reply.rcode == Rcode::NxDomain && options_.naming.domain == "consul" &&
                          take_last(name, options_.cluster);
  return datacenter ? below_domain(name, type, rng) : reply;
}

DnsReply Zone::below_domain(std::string_view name, std::uint16_t type, Rng& rng) const {
  for (const std::string_view stable_name : {"", "service", "node", "addr"}) {
    if (name == stable_name) return empty_reply(Rcode::NoError, kStableTtl);
  }
  if (name == "masters") return of_masters(type, rng);
  // In Consul's domain, _web._tcp needs no .service suffix.
  const bool brief =
      options_.naming.domain == "consul" && name.substr(name.rfind('.') + 1).starts_with('_');
  if (brief || take_last(name, "service")) return of_service(name, type, rng);
  if (take_last(name, "node")) {
    const auto node = hosts_->nodes.find(name);
    if (node != hosts_->nodes.end()) return of_address(node->second, type, kNodeTtl);
    if (hosts_->above.contains(name)) return empty_reply(Rcode::NoError, options_.ttl);
  } else if (take_last(name, "addr")) {
    if (const auto ip = address_in(name)) return of_address(*ip, type, kStableTtl);
  }
  return empty_reply(Rcode::NxDomain, options_.ttl);
}

std::optional<Zone::Part> Zone::part_of(std::string_view name) const {
  if (list_.find(name) != nullptr) return std::nullopt;
  const auto take_first = [&] {
    const std::string_view label = name.substr(0, name.find('.'));
    name.remove_prefix(std::min(name.size(), label.size() + 1));
    return label;
  };
  const auto is_protocol = [](std::string_view label) {
    return label == "_tcp" || label == "_udp";
  };
  Part part;
  const std::string_view first = take_first();
  std::uint32_t index = 0;
  const auto number = std::from_chars(first.data(), first.data() + first.size(), index);
  if (number.ec == std::errc{} && number.ptr == first.data() + first.size()) {
    part.index = index;
  } else if (!is_protocol(first)) {
    if (first.size() < 2 || !first.starts_with('_') || !is_protocol(take_first()))
      return std::nullopt;
    part.port = first.substr(1);
  }
  part.service = list_.find(name);
  if (part.service == nullptr) return std::nullopt;
  // A tag may look like an index. In Consul's names, the tag wins; elsewhere the index does.
  const auto& endpoints = part.service->endpoints;
  const auto has_index = [&](const auto& one) { return one.second.index == part.index; };
  const bool is_tag = part.index && has_tagged(*part.service, first) &&
                      (options_.naming.domain == "consul" ||
                       std::none_of(endpoints.begin(), endpoints.end(), has_index));
  return is_tag ? std::nullopt : std::optional(part);
}

// A registered service may have underscores in its name.
const Service* Zone::service_named(std::string_view name) const {
  const Service* service = list_.find(name);
  if (service != nullptr || name.find('_') == name.npos) return service;
  service = list_.find(listed_name(name));
  const auto has_name = [&](const auto& one) {
    return one.second.registered && lower_case(one.second.registered->service.name) == name;
  };
  return service != nullptr &&
                 std::any_of(service->endpoints.begin(), service->endpoints.end(), has_name)
             ? service
             : nullptr;
}

DnsReply Zone::of_service(std::string_view name, std::uint16_t type, Rng& rng) const {
  const bool consul = options_.naming.domain == "consul";
  std::string_view tag;
  const std::string_view last = name.substr(name.rfind('.') + 1);
  const std::optional<Part> part = part_of(name);
  const bool rfc2782 = !part && last.starts_with('_');
  if (rfc2782) {
    if (last != "_tcp" && last != "_udp") tag = last.substr(1);
    take_last(name, last);
    if (name.empty()) return empty_reply(Rcode::NoError, kStableTtl);
    if (!name.starts_with('_')) {
      return empty_reply(above_.contains(name) ? Rcode::NoError : Rcode::NxDomain, options_.ttl);
    }
    name.remove_prefix(1);
  }
  const Service* service = part ? part->service : service_named(name);
  if (service == nullptr && above_.contains(name)) return empty_reply(Rcode::NoError, options_.ttl);
  for (std::size_t dot = !rfc2782 ? name.find('.') : std::string_view::npos;
       service == nullptr && dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
    tag = name.substr(0, dot);
    service = service_named(name.substr(dot + 1));
  }
  if (service == nullptr || (!consul && !tag.empty() && !has_tagged(*service, tag)))
    return empty_reply(Rcode::NxDomain, options_.ttl);
  const std::string_view port = part ? part->port : "";
  if (part && !part->index && port.empty()) return empty_reply(Rcode::NoError, kStableTtl);
  if ((rfc2782 || !port.empty()) && type != record::kSrv)
    return empty_reply(Rcode::NoError, kStableTtl);
  const auto address = service_ip(service->terms, options_.naming);
  if (address && !part && tag.empty() && type != record::kSrv)
    return of_address(*address, type, options_.ttl);
  std::vector<Destination> destinations;
  std::vector<const Endpoint*> named;  // external endpoints with a host name
  bool has_matching_endpoint =
      false;  // an endpoint for this record type exists, and may be ready soon
  for (const auto& [id, one] : service->endpoints) {
    const auto ip = parse_ip(one.address.host);
    const bool has_own_host =
        one.node.empty() || (one.registered && !one.registered->service.host.empty());
    if ((!tag.empty() && !has_tag(service->terms, one, tag)) || (!ip && !has_own_host)) continue;
    has_matching_endpoint = has_matching_endpoint || !ip || type == type_of(*ip);
    if (!list_.is_published(service->terms, one) || (!port.empty() && one.port_named(port) == 0) ||
        (part && part->index && part->index != one.index))
      continue;
    ip ? destinations.push_back({one.node, *ip, one.port_named(port), one.weight})
       : named.push_back(&one);
  }
  const bool has_address = !destinations.empty();
  DnsReply reply = of_destinations(std::move(destinations), type, rng);
  if (!named.empty() && (type == record::kSrv || !has_address)) {
    rng.shuffle(named);
    add_named_endpoints(named, type, options_.ttl, reply);
  }
  return reply.answers.empty() && has_matching_endpoint ? empty_reply(Rcode::NoError, options_.ttl)
                                                        : reply;
}

DnsReply Zone::of_masters(std::uint16_t type, Rng& rng) const {
  std::vector<Destination> destinations;
  for (const auto& [node, port] : hosts_->masters) {
    destinations.push_back({node, hosts_->nodes.at(node), port, 1});
  }
  return of_destinations(std::move(destinations), type, rng);
}

DnsReply Zone::of_address(const IpAddress& ip, std::uint16_t type, std::uint32_t ttl) const {
  if (type != type_of(ip)) return empty_reply(Rcode::NoError, kStableTtl);
  return {Rcode::NoError, true, {{"", type, ttl, data_of(ip)}}};
}

DnsReply Zone::of_destinations(std::vector<Destination> destinations, std::uint16_t type,
                               Rng& rng) const {
  const bool served = type == record::kA || type == record::kAaaa || type == record::kSrv;
  if (!served || destinations.empty())
    return empty_reply(Rcode::NoError, served ? options_.ttl : kStableTtl);
  rng.shuffle(destinations);
  DnsReply reply{Rcode::NoError, true};
  std::set<std::pair<std::string_view, IpAddress>> named;
  // two workloads may list the same endpoint
  std::set<std::pair<IpAddress, std::uint16_t>> served_at;
  const std::string& domain = options_.naming.domain;
  for (const Destination& destination : destinations) {
    if (type != record::kSrv) {
      if (type != type_of(destination.ip) || !named.emplace("", destination.ip).second) continue;
      reply.answers.push_back({"", type, options_.ttl, data_of(destination.ip)});
      continue;
    }
    if (!served_at.emplace(destination.ip, destination.port).second) continue;
    // A load balancer's metrics exporter may listen on a different address than its node.
    const auto node = hosts_->nodes.find(destination.node);
    const bool own = !destination.node.empty() &&
                     (node == hosts_->nodes.end() || node->second == destination.ip);
    auto target = own ? labels_of(std::string(destination.node) + ".node." + domain) : std::nullopt;
    if (!target) target = labels_of(hex_of(destination.ip) + ".addr." + domain);
    DnsRecord& one = reply.answers.emplace_back(DnsRecord{"", type, options_.ttl, ""});
    for (const std::uint32_t number : {1U, destination.weight, std::uint32_t{destination.port}}) {
      append_number(one.data, number, 2);
    }
    one.data += *target;
    if (!named.emplace(own ? destination.node : "", destination.ip).second) continue;
    reply.additional.push_back(
        {std::move(*target), type_of(destination.ip), kNodeTtl, data_of(destination.ip)});
  }
  return reply.answers.empty() ? empty_reply(Rcode::NoError, kStableTtl) : reply;
}

// Resolvers cache a negative answer for the lesser of the SOA's TTL and its MINIMUM (RFC 2308,
// section 5).
DnsReply Zone::empty_reply(Rcode rcode, std::uint32_t ttl) const {
  DnsReply reply{rcode, true, {}, {soa_}};
  reply.authority.front().ttl = ttl;
  return reply;
}

}  // namespace muster::discovery
