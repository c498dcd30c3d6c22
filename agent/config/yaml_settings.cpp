#include "agent/config/yaml_settings.h"

#include <cstddef>
#include <limits>

#include "agent/config/re2_filters.h"
#include "base/hosts.h"
#include "base/ip_address.h"
#include "base/problem.h"
#include "health/membership/swim_profile.h"
#include "workloads/spec/workload_check.h"

namespace muster::agent::setting_table {
namespace {

constexpr std::size_t kSeedsReadMax = 64;
constexpr std::size_t kNetworksReadMax = 256;
constexpr std::size_t kCollectorsReadMax = 128;
constexpr std::size_t kRecordsReadMax = 64;  // masters and receivers; problems() has lower limits

YamlNode node_at_path(YamlNode node, std::string_view path) {
  for (std::size_t dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.')) {
    node = node.key(path.substr(0, dot));
    path.remove_prefix(dot + 1);
  }
  return node.key(path);
}

void read_text_map(const YamlNode& from, std::size_t max, std::map<std::string, std::string>& out) {
  for (const auto& [name, value] : from.entries(max)) value.read(out[name]);
}

// An address without a prefix length is a network of one address.
std::optional<IpPrefix> read_network(const YamlNode& from) {
  std::string text;
  if (!from.read(text)) return std::nullopt;
  if (const auto ip = parse_ip(text))
    return IpPrefix{*ip, static_cast<std::uint8_t>(8 * ip->size())};
  const auto network = parse_prefix(text);
  if (!network) from.wrong(in_quotes(text) + " is not a network, such as 10.96.0.0/16");
  return network;
}

void read_as(const YamlNode& from, Text to) { from.read(*to.member); }
void read_as(const YamlNode& from, Flag to) { from.read(*to.member); }
void read_as(const YamlNode& from, Time to) { from.read_duration(*to.member); }
void read_as(const YamlNode& from, Size to) { from.read_size(*to.member); }
void read_as(const YamlNode& from, Cpu to) { from.read_cpu(*to.member); }
void read_as(const YamlNode& from, Count to) { from.read_number(*to.member, to.min, to.max); }
void read_as(const YamlNode& from, HostPort to) { from.read_address(*to.member, to.default_port); }
void read_as(const YamlNode& from, Network to) { *to.member = read_network(from); }

void read_as(const YamlNode& from, Name to) {
  if (from.read(*to.member)) *to.member = lower_case(*to.member);
}

void read_as(const YamlNode& from, Domain to) {
  read_as(from, Name{to.member});
  if (to.member->ends_with('.')) to.member->pop_back();
}

void read_as(const YamlNode& from, Host to) {
  if (from.read(*to.member)) *to.member = normalized_host(*to.member);
}

void read_as(const YamlNode& from, Pattern to) {
  std::string written;
  if (!from.read(written)) return;
  const Status valid = check_pattern(written);
  if (!valid) return from.wrong(valid.error().text);
  *to.member = written;
}

void read_as(const YamlNode& from, Port to) {
  from.read_number<std::uint16_t>(*to.member, 1, std::numeric_limits<std::uint16_t>::max());
}

void read_as(const YamlNode& from, Networks to) {
  for (const YamlNode& item : from.items(kNetworksReadMax, "a list of networks")) {
    if (const auto network = read_network(item)) to.member->push_back(*network);
  }
}

void read_as(const YamlNode& from, TextMap to) {
  read_text_map(from, workloads::kLabelsMax, *to.member);
}

void read_as(const YamlNode& from, CollectorNames to) {
  if (from.present()) to.member->clear();
  for (const YamlNode& item : from.items(kCollectorsReadMax, "a list of names of collectors")) {
    item.read(to.member->emplace_back());
  }
}

void read_as(const YamlNode& from, FloatingIp to) {
  from.key("ip").read(to.member->ip);
  from.key("interface").read(to.member->interface);
}

void read_as(const YamlNode& from, Receivers to) {
  for (const YamlNode& item : from.items(kRecordsReadMax, "a list of {name, url}")) {
    AlertReceiver& receiver = to.member->emplace_back();
    const YamlNode name = item.key("name");
    const YamlNode url = item.key("url");
    name.require("a receiver is called by it");
    url.require("write http://... or https://...");
    name.read(receiver.name);
    url.read(receiver.url);
    read_text_map(item.key("headers"), workloads::kHeadersMax, receiver.headers);
  }
}

void read_as(const YamlNode& from, Seeds to) {
  for (const YamlNode& item : from.items(kSeedsReadMax, "a list of host:port")) {
    item.read_address(to.member->emplace_back(), to.listen->gossip_port);
  }
}

void read_as(const YamlNode& from, Masters to) {
  for (const YamlNode& item : from.items(kRecordsReadMax, "a list of {name, rpc, gossip}")) {
    MasterConfig& master = to.member->emplace_back();
    const YamlNode name = item.key("name");
    const YamlNode rpc = item.key("rpc");
    name.require("write the master's node name");
    rpc.require("write host:port");
    read_as(name, Name{&master.name});
    rpc.read_address(master.rpc, to.listen->rpc_port);
    item.key("gossip").read_address(master.gossip, to.listen->gossip_port);
  }
}

void read_as(const YamlNode& from, Profile to) {
  from.read(*to.member);
  // problems() rejects an unknown profile.
  *to.swim = health::swim_profile(*to.member).value_or(health::SwimOptions{});
}

void read_as(const YamlNode& from, ProfileOverride<Duration> to) { from.read_duration(*to.member); }

void read_as(const YamlNode& from, ProfileOverride<int> to) {
  from.read_number(*to.member, to.min, to.max);
}

}  // namespace

bool read_setting(const YamlNode& document, const Row& row) {
  const YamlNode from = node_at_path(document, row.key);
  std::visit([&](const auto& format) { read_as(from, format); }, row.format);
  return from.present();
}

}  // namespace muster::agent::setting_table
