#include "discovery/traffic/nat_rules.h"

#include <algorithm>
#include <numeric>
#include <set>

namespace muster::discovery {
namespace {

constexpr std::uint64_t kTurnsMax = 1024;

std::string family_of(bool six) { return six ? "ip6" : "ip"; }
std::string table_of(bool six) { return family_of(six) + " " + kNatTable; }

}  // namespace

std::vector<std::size_t> turns_of(std::vector<std::uint32_t> weights) {
  std::uint32_t common = 0;
  for (const std::uint32_t weight : weights) common = std::gcd(common, weight);
  std::uint64_t sum = 0;
  for (std::uint32_t& weight : weights) sum += weight /= common;
  std::vector<std::pair<double, std::size_t>> turns;  // position in the round, and index
  for (std::size_t i = 0; i < weights.size(); ++i) {
    const std::uint64_t share =
        sum <= kTurnsMax ? weights[i] : std::max<std::uint64_t>(1, weights[i] * kTurnsMax / sum);
    for (std::uint64_t turn = 0; turn < share; ++turn) {
      turns.emplace_back((static_cast<double>(turn) + 0.5) / static_cast<double>(share), i);
    }
  }
  std::sort(turns.begin(), turns.end());
  std::vector<std::size_t> indices(turns.size());
  std::transform(turns.begin(), turns.end(), indices.begin(),
                 [](const auto& one) { return one.second; });
  return indices;
}

// Returns a Chain with an empty key if the port needs no chain.
NatRules::Chain NatRules::chain_of(const ServiceList& list, const Containers& containers,
                                   const std::string& name, const std::string& port_name) const {
  const Service* service = list.find(name);
  const auto address = service != nullptr ? service_ip(service->terms, naming_) : std::nullopt;
  if (!address) return {};
  const NamedPorts own_ports = address_ports(service->terms);
  const NamedPort* own = find_port(own_ports, port_name);
  if (own == nullptr) return {};
  std::vector<Backend> backends = backends_of(list, *service, port_name);
  std::erase_if(backends, [&](const Backend& one) { return one.ip.six != address->six; });
  if (backends.empty()) return {};
  for (Backend& one : backends) {
    const auto inner = containers.find({one.ip, one.port});
    if (inner != containers.end()) one = {inner->second.ip, inner->second.port, one.weight};
  }
  const std::uint16_t port = own->port;
  const bool ports = std::any_of(backends.begin(), backends.end(),
                                 [&](const Backend& one) { return one.port != port; });
  std::vector<std::uint32_t> weights;
  weights.reserve(backends.size());
  for (const Backend& one : backends) weights.push_back(one.weight);
  const std::vector<std::size_t> turns = turns_of(std::move(weights));
  const std::string family = family_of(address->six);
  const std::string modulo = " mod " + std::to_string(turns.size());
  // The rule changes the port only if necessary, because nft requires a set of protocols for a port
  // change, and each set makes all later updates slower.
  std::string rule = ports ? "meta l4proto { tcp, udp } dnat " + family + " to " : "dnat to ";
  rule += service->terms.balance == Balance::IpHash
              ? "jhash " + family + " saddr" + modulo + " seed 0x1"
              : "numgen inc" + modulo;
  for (std::size_t turn = 0; turn < turns.size(); ++turn) {
    const Backend& one = backends[turns[turn]];
    rule.append(turn == 0 ? " map { " : ", ").append(std::to_string(turn)).append(" : ");
    rule += one.ip.text() + (ports ? " . " + std::to_string(one.port) : "");
  }
  return {address->text() + " . " + std::to_string(port), rule + " }"};
}

std::string NatRules::removal(bool six) {
  return "add table " + table_of(six) + "\ndelete table " + table_of(six) + "\n";
}

std::string NatRules::whole(const ServiceList& list, const Containers& containers) {
  const bool six = naming_.range->ip.six;
  const std::string bound = family_of(six) + " daddr " + naming_.range->text();
  std::string script = removal(six) + "table " + table_of(six) + " {\n  map services { type " +
                       (six ? "ipv6_addr" : "ipv4_addr") + " . inet_service : verdict; }\n";
  const auto add = [&](const char* kind, const char* hook, const char* priority,
                       const std::string& rules) {
    script.append("  chain ").append(kind).append("_").append(hook).append(" { type ").append(kind);
    script.append(" hook ").append(hook).append(" priority ").append(priority).append("; ");
    script.append(rules).append("; }\n");
  };
  const std::string choose =
      bound + " meta l4proto { tcp, udp } " + family_of(six) + " daddr . th dport vmap @services";
  const std::string refuse = bound + " meta l4proto tcp ct state new reject with tcp reset; " +
                             bound + " ct state new reject";
  add("nat", "output", "-100", choose);
  add("nat", "prerouting", "-100", choose);  // traffic from containers
  // Masquerade, or a container's reply would go directly to its neighbour on the bridge.
  add("nat", "postrouting", "100", "ct original " + bound + " fib saddr type != local masquerade");
  add("filter", "output", "0", refuse);
  add("filter", "forward", "0", refuse);
  applied_ = {};
  return script + "}\n" + changes(list, containers);
}

// Removals come first, because another service may take over the address in the same script.
std::string NatRules::changes(const ServiceList& list, const Containers& containers) {
  const std::string table = table_of(naming_.range->ip.six);
  std::string removals;
  std::string additions;
  const auto follow = [&](const std::string& service, const std::string& port) {
    const Chain now = chain_of(list, containers, service, port);
    const Chain before = chain_of(applied_, containers_, service, port);
    if (now == before) return;
    const std::string name = port.empty() ? service : service + "_" + port;
    const std::string chain = table + " service_" + name;
    const std::string element = " element " + table + " services { ";
    if (!before.key.empty()) removals += "flush chain " + chain + "\n";
    if (!before.key.empty() && before.key != now.key)
      removals += "delete" + element + before.key + " }\n";
    if (now.key.empty()) removals += "delete chain " + chain + "\n";
    if (now.key.empty()) return;
    if (before.key.empty()) additions += "add chain " + chain + "\n";
    additions += "add rule " + chain + " " + now.rule + "\n";
    if (before.key != now.key)
      additions += "add" + element + now.key + " : goto service_" + name + " }\n";
  };
  std::set<std::string> names;
  const auto note = [&](const std::string& name) { names.insert(name); };
  list.changes_since(applied_, note);
  if (containers != containers_) list.changes_since({}, note);
  for (const std::string& name : names) {
    std::set<std::string> ports{""};
    for (const Service* service : {applied_.find(name), list.find(name)}) {
      if (service == nullptr) continue;
      for (const NamedPort& one : service->terms.ports) ports.insert(one.name);
    }
    for (const std::string& port : ports) follow(name, port);
  }
  applied_ = list;
  containers_ = containers;
  return removals + additions;
}

}  // namespace muster::discovery
