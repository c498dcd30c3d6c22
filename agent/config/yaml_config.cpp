#include "agent/config/yaml_config.h"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <limits>

#include "agent/config/membership_settings.h"
#include "agent/config/yaml_layers.h"
#include "base/hosts.h"
#include "base/io/yaml_reader.h"
#include "health/membership/swim_profile.h"
#include "workloads/spec/workload_check.h"

namespace muster::agent {
namespace {

constexpr std::uint16_t kPortMax = std::numeric_limits<std::uint16_t>::max();
constexpr std::size_t kJoinMax = 64;
constexpr std::size_t kTrustedMax = 256;
constexpr std::size_t kListMax = 64;  // masters, receivers: config.cpp says how many make sense

void read_name(const YamlNode& from, NodeName& out) {
  if (from.read(out)) out = lower_case(out);
}

void read_host(const YamlNode& from, std::string& out) {
  if (from.read(out)) out = normalized_host(out);
}

void read_texts(const YamlNode& from, std::size_t max, std::map<std::string, std::string>& out) {
  for (const auto& [name, value] : from.entries(max)) value.read(out[name]);
}

void read_node(const YamlNode& from, NodeConfig& out) {
  read_name(from.key("name"), out.name);
  from.key("zone").read(out.zone);
  read_texts(from.key("labels"), workloads::kLabelsMax, out.labels);
  read_host(from.key("address"), out.address);
  from.key("return_within").read_duration(out.return_within);
  from.key("busy_percent").read_number<std::uint32_t>(out.busy_percent, 0, 100);
  read_texts(from.key("volumes"), workloads::kLabelsMax, out.volumes);
}

void read_listen(const YamlNode& from, ListenConfig& out) {
  constexpr std::uint16_t kPortMin = 1;
  read_host(from.key("address"), out.address);
  from.key("gossip_port").read_number(out.gossip_port, kPortMin, kPortMax);
  from.key("rpc_port").read_number(out.rpc_port, kPortMin, kPortMax);
  from.key("http_port").read_number(out.http_port, kPortMin, kPortMax);
}

void read_masters(const YamlNode& from, const ListenConfig& listen,
                  std::vector<MasterConfig>& out) {
  for (const YamlNode& item : from.items(kListMax, "a list of {name, rpc, gossip}")) {
    MasterConfig& master = out.emplace_back();
    const YamlNode name = item.key("name");
    const YamlNode rpc = item.key("rpc");
    name.require("write the master's node name");
    rpc.require("write host:port");
    read_name(name, master.name);
    rpc.read_address(master.rpc, listen.rpc_port);
    item.key("gossip").read_address(master.gossip, listen.gossip_port);
  }
}

void read_membership(const YamlNode& from, MembershipConfig& out) {
  from.key("profile").read(out.profile);
  // One that is not known is refused by the check of the values.
  out.swim = health::swim_profile(out.profile).value_or(health::SwimOptions{});
  for (const auto& [key, value] : membership_settings::kAll) {
    const YamlNode at = from.key(key);
    if (const auto* time = std::get_if<SwimSetting<Duration>>(&value)) {
      at.read_duration(out.swim.*time->member);
    } else {
      const auto& number = std::get<SwimSetting<int>>(value);
      at.read_number(out.swim.*number.member, number.min, number.max);
    }
  }
  from.key("forget_after").read_duration(out.forget_after);
}

void read_consensus(const YamlNode& from, ConsensusConfig& out) {
  from.key("election_timeout").read_duration(out.election_timeout);
  from.key("heartbeat_interval").read_duration(out.heartbeat_interval);
}

void read_failover(const YamlNode& from, FailoverConfig& out) {
  constexpr std::uint32_t kMany = 1'000'000;
  Brakes& brakes = out.brakes;
  from.key("brake_percent").read_number<std::uint32_t>(brakes.percent, 1, 100);
  from.key("brake_nodes").read_number<std::uint32_t>(brakes.nodes, 1, kMany);
  from.key("brake_within").read_duration(brakes.within);
  from.key("moves_per_minute").read_number<std::uint32_t>(brakes.moves_per_minute, 0, kMany);
  from.key("flaps").read_number<std::uint32_t>(brakes.flaps, 0, kSetbacksMax);
  from.key("flaps_within").read_duration(brakes.flaps_within);
  from.key("decision_log_size").read_size(out.decision_log_size);
  const YamlNode address = from.key("coordinator_address");
  address.key("ip").read(out.coordinator_address.ip);
  address.key("interface").read(out.coordinator_address.interface);
  from.key("watchdog").read(out.watchdog);
}

void read_alerts(const YamlNode& from, AlertsConfig& out) {
  for (const YamlNode& item : from.key("receivers").items(kListMax, "a list of {name, url}")) {
    AlertReceiver& receiver = out.receivers.emplace_back();
    const YamlNode name = item.key("name");
    const YamlNode url = item.key("url");
    name.require("a receiver is called by it");
    url.require("write http://... or https://...");
    name.read(receiver.name);
    url.read(receiver.url);
    read_texts(item.key("headers"), workloads::kHeadersMax, receiver.headers);
  }
  from.key("group_wait").read_duration(out.group_wait);
  from.key("group_interval").read_duration(out.group_interval);
  from.key("repeat_interval").read_duration(out.repeat_interval);
  from.key("builtin_rules").read(out.builtin_rules);
}

// An address alone is a network of one.
std::optional<IpPrefix> read_network(const YamlNode& from) {
  std::string text;
  if (!from.read(text)) return std::nullopt;
  if (const auto ip = parse_ip(text))
    return IpPrefix{*ip, static_cast<std::uint8_t>(8 * ip->size())};
  const auto network = parse_prefix(text);
  if (!network) from.wrong(in_quotes(text) + " is not a network, such as 10.96.0.0/16");
  return network;
}

void read_services(const YamlNode& root, ServicesConfig& out) {
  const YamlNode dns = root.key("dns");
  dns.key("listen").read_address(out.dns.listen, 8600);
  read_name(dns.key("domain"), out.dns.domain);
  if (out.dns.domain.ends_with('.')) out.dns.domain.pop_back();
  dns.key("ttl").read_duration(out.dns.ttl);
  dns.key("resolved").read(out.dns.resolved);
  for (const YamlNode& item : dns.key("allow").items(kTrustedMax, "a list of networks")) {
    if (const auto network = read_network(item)) out.dns.allow.push_back(*network);
  }
  root.key("discovery").key("mdns").read(out.mdns);
  out.range = read_network(root.key("services").key("range"));
  const YamlNode router = root.key("router");
  router.key("http").read_address(out.router.http, 80);
  router.key("https").read_address(out.router.https, 443);
  router.key("metrics").read_address(out.router.metrics, 8405);
  router.key("certificates").read(out.router.certificates);
  for (const YamlNode& item : router.key("trusted").items(kTrustedMax, "a list of networks")) {
    if (const auto network = read_network(item)) out.router.trusted.push_back(*network);
  }
  router.key("connect_timeout").read_duration(out.router.connect_timeout);
  router.key("linger").read_duration(out.router.linger);
  router.key("default_certificate").read(out.router.default_certificate);
  router.key("max_header_size").read_size(out.router.max_header_size);
  router.key("access_log").read(out.router.access_log);
  router.key("resend").read(out.router.resend);
  const YamlNode consul = root.key("consul");
  consul.key("listen").read_address(out.consul, 8500);
  consul.key("write").read(out.consul_write);
  const YamlNode page = root.key("status_page");
  page.key("listen").read_address(out.status_page, 7949);
  page.key("title").read(out.status_title);
}

void read_metrics(const YamlNode& from, MetricsConfig& out) {
  from.key("listen").read_address(out.listen, 9100);
  from.key("web_config").read(out.web_config);
  from.key("procfs").read(out.procfs);
  from.key("sysfs").read(out.sysfs);
  from.key("rootfs").read(out.rootfs);
  from.key("textfile").key("directory").read(out.textfile_directory);
}

Config read_config(const YamlNode& root, const ConfigContext& context) {
  Config config;
  root.key("cluster").read(config.cluster);
  config.node.name = lower_case(context.hostname.empty() ? own_hostname() : context.hostname);
  read_node(root.key("node"), config.node);
  root.key("data_dir").read(config.data_dir);
  root.key("run_dir").read(config.run_dir);
  read_listen(root.key("listen"), config.listen);
  for (const YamlNode& item : root.key("join").items(kJoinMax, "a list of host:port")) {
    item.read_address(config.join.emplace_back(), config.listen.gossip_port);
  }
  root.key("role").read(config.role);
  read_masters(root.key("masters"), config.listen, config.masters);
  const YamlNode identity = root.key("identity");
  identity.key("dir").read(config.identity.dir);
  identity.key("certificate_life").read_duration(config.identity.certificate_life);
  root.key("insecure").read(config.insecure);
  config.insecure = config.insecure || context.insecure || (context.offline && !config.secured());
  const YamlNode resources = root.key("resources");
  resources.key("cpu").read_cpu(config.resources.cpu_millis);
  resources.key("memory").read_size(config.resources.memory_bytes);
  root.key("gossip").key("keyring").read(config.gossip.keyring);
  root.key("secrets").key("keyring").read(config.secrets.keyring);
  read_membership(root.key("membership"), config.membership);
  read_consensus(root.key("consensus"), config.consensus);
  read_failover(root.key("failover"), config.failover);
  read_alerts(root.key("alerts"), config.alerts);
  read_services(root, config.services);
  const YamlNode snapshots = root.key("snapshots");
  snapshots.key("dir").read(config.snapshots.dir);
  snapshots.key("passphrase_file").read(config.snapshots.passphrase_file);
  read_metrics(root.key("metrics"), config.metrics);
  root.key("podman").key("socket").read(config.podman.socket);
  root.key("artifacts").key("max_bytes").read_size(config.artifacts.max_bytes);
  auto page = root.key("page");
  page.key("mode").read(config.page.mode);
  page.key("url").read(config.page.url);
  read_shared(root, config);
  root.key("leave_on_terminate").read(config.leave_on_terminate);
  root.key("allow_workloads").read(config.allow_workloads);
  root.key("allow_root_workloads").read(config.allow_root_workloads);
  return config;
}

}  // namespace

std::string own_hostname() {
  std::ifstream in("/proc/sys/kernel/hostname");
  std::string name;
  std::getline(in, name);
  return name;
}

Result<Config> parse_config(std::string_view text, const std::string& file,
                            const ConfigContext& context) {
  auto yaml = YamlFile::parse(text, file);
  if (!yaml) return tl::unexpected<Error>(yaml.error());
  const YamlNode root = yaml->document();
  Config config = read_config(root, context);
  // What could not be read has its default, about which the operator said nothing wrong.
  if (yaml->problem_count() == 0) yaml->add(root, problems(config));
  const std::vector<Error> errors = yaml->finish();
  if (!errors.empty()) return tl::unexpected<Error>(joined(errors));
  return config;
}

Result<Config> load_config(const std::string& path, const ConfigContext& context) {
  const auto text = read_yaml_text(path);
  if (!text) return tl::unexpected<Error>(text.error());
  return parse_config(*text, path, context);
}

Result<std::vector<std::string>> unset_keys(std::string_view text) {
  const auto yaml = YamlFile::parse(text, "example");
  if (!yaml) return tl::unexpected<Error>(yaml.error());
  (void)read_config(yaml->document(), {});
  return yaml->unset();
}

}  // namespace muster::agent
