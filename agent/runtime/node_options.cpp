#include "agent/runtime/node_options.h"

#include <vector>

#include "base/hosts.h"
#include "base/version.h"
#include "health/membership/gossip_frame.h"
#include "health/membership/seal_format.h"
#include "health/membership/swim_profile.h"

namespace muster::agent {
namespace {

Duration history_keep(const Config& config) {
  return config.history.interval > Duration{0} ? config.history.keep : Duration{0};
}

NodeInfo node_info(const Config& config, const Circumstances& here) {
  NodeInfo info;
  info.name = config.node.name;
  info.zone = config.node.zone;
  info.labels = config.node.labels;
  info.capacity = config.resources;
  if (info.capacity.cpu_millis == 0) info.capacity.cpu_millis = here.machine.cpu_millis;
  if (info.capacity.memory_bytes == 0) info.capacity.memory_bytes = here.machine.memory_bytes;
  info.gossip = config.advertised_gossip();
  info.rpc = config.advertised_rpc();
  info.http = config.advertised_http();
  info.version = MUSTER_VERSION;
  info.master = config.is_master();
  info.takes_workloads = config.allow_workloads;
  info.takes_root_workloads = config.allow_root_workloads;
  info.state_version = kStateVersion;
  info.boot = here.boot;
  info.drivers = here.drivers;
  info.volumes = config.node.volumes;
  info.history_keep = history_keep(config);
  if (config.services.range) info.service_ips = discovery::usable_addresses(*config.services.range);
  info.router_metrics = config.services.router.metrics;
  info.has_router = config.services.router.on();
  if (is_wildcard_host(info.router_metrics.host))
    info.router_metrics.host = config.advertised_host();
  return info;
}

alerting::DeliveryOptions pipeline(const Config& config) {
  const auto alerts = std::make_shared<alerting::AlertingConfig>();
  for (const AlertReceiver& receiver : config.alerts.receivers) {
    alerts->route.receivers.push_back(alerts->receivers.size());
    const alerting::Integration webhook{
        .receiver = receiver.name,
        .name = receiver.name + "/webhook[0]",
        .url = {receiver.url},
        .headers = {receiver.headers.begin(), receiver.headers.end()}};
    alerts->receivers.push_back({receiver.name, {webhook}});
  }
  alerts->route.group_wait = config.alerts.group_wait;
  alerts->route.hurries_checks = config.alerts.group_interval == alerts->route.group_interval;
  alerts->route.group_interval = config.alerts.group_interval;
  alerts->route.repeat_interval = config.alerts.repeat_interval;
  alerts->nodes.builtin = config.alerts.builtin_rules;
  if (!config.alerts.builtin_rules) alerts->for_nodes = R"({"builtin_rules": false})";
  alerting::DeliveryOptions options{alerts};
  options.external_url = config.page.url.substr(0, config.page.url.find_last_not_of('/') + 1);
  if (options.external_url.empty()) {
    options.external_url =
        (config.secured() ? "https://" : "http://") + config.advertised_http().text();
  }
  return options;
}

std::uint32_t decision_log_size(const Config& config) {  // it was validated
  return static_cast<std::uint32_t>(config.failover.decision_log_size);
}

}  // namespace

NodeOptions node_options(const Config& config, const Circumstances& here) {
  NodeOptions options;
  options.cluster = config.cluster;
  options.info = node_info(config, here);
  options.insecure = config.insecure;
  for (const MasterConfig& master : config.masters) options.masters[master.name] = master.rpc;
  options.masters_digest = config.masters_digest();
  options.secured = config.secured();
  options.master.secured = config.secured();
  options.master.gather = true;
  options.master.coordinator.sends_secrets = config.secured() || is_loopback(config.listen.address);
  options.join = config.seeds();
  options.swim = config.membership.swim;
  // Routers do not cut up what is too long for IPv6: 1,280 bytes pass everywhere, with its head and
  // that of UDP.
  if (is_ipv6(config.listen.address)) {
    options.swim.datagram_bytes_max = 1280 - 40 - 8 - health::kGossipHeadBytes;
  }
  // What the core fills is what leaves: the seal comes on top of it.
  if (!config.gossip.keyring.empty()) {
    options.swim.datagram_bytes_max -= health::kSealOverheadBytes;
  }
  options.master.raft.election_timeout = config.consensus.election_timeout;
  options.master.raft.heartbeat_interval = config.consensus.heartbeat_interval;
  options.return_within = config.node.return_within;
  options.busy_percent = config.node.busy_percent;
  options.master.coordinator.forget_after = config.membership.forget_after;
  options.master.coordinator.brakes = config.failover.brakes;
  options.master.coordinator.decision_log_size = decision_log_size(config);
  if (!config.failover.coordinator_address.ip.empty()) {
    options.coordinator_address = config.failover.coordinator_address;
  }
  options.master.alerts = pipeline(config);
  options.master.rules.cluster = config.cluster;
  // A lost quorum is told after the time in which an undisturbed election always succeeds.
  options.master.quorum_patience = 5 * config.consensus.election_timeout;
  options.log_dir = config.data_dir + "/logs";
  options.seed = here.seed;
  options.naming = naming_of(config);
  options.wants_nodes = config.services.consul.port != 0;
  options.serves_https = config.services.router.https.port != 0;
  return options;
}

discovery::Naming naming_of(const Config& config) {
  return {config.services.dns.domain, config.services.range, config.services.dns.listen};
}

SettingsChanged settings_of(const Config& config) {
  return {config.node.return_within,      config.node.busy_percent,  config.allow_workloads,
          config.membership.forget_after, pipeline(config),          config.failover.brakes,
          history_keep(config),           decision_log_size(config), config.allow_root_workloads};
}

std::string membership_text(const MembershipConfig& membership) {
  const health::SwimOptions& set = membership.swim;
  const auto usual = health::swim_profile(membership.profile).value_or(health::SwimOptions{});
  std::vector<std::string> names;
  const auto compare = [&](const char* name, auto value, auto profiles) {
    if (value != profiles) names.emplace_back(name);
  };
  compare("probe_interval", set.probe_interval, usual.probe_interval);
  compare("probe_timeout", set.probe_timeout, usual.probe_timeout);
  compare("indirect_checks", set.indirect_checks, usual.indirect_checks);
  compare("suspicion_mult", set.suspicion_mult, usual.suspicion_mult);
  compare("suspicion_max_mult", set.suspicion_max_mult, usual.suspicion_max_mult);
  compare("gossip_interval", set.gossip_interval, usual.gossip_interval);
  compare("gossip_fanout", set.gossip_fanout, usual.gossip_fanout);
  compare("retransmit_mult", set.retransmit_mult, usual.retransmit_mult);
  compare("push_pull_interval", set.push_pull_interval, usual.push_pull_interval);
  compare("reconnect_interval", set.reconnect_interval, usual.reconnect_interval);
  compare("join_retry", set.join_retry, usual.join_retry);
  compare("join_retry_max", set.join_retry_max, usual.join_retry_max);
  compare("tombstone", set.tombstone, usual.tombstone);
  std::string text = membership.profile;
  for (std::size_t i = 0; i < names.size(); ++i) {
    text += i == 0 ? ", other than it in " : i + 1 == names.size() ? " and " : ", ";
    text += names[i];
  }
  return text;
}

}  // namespace muster::agent
