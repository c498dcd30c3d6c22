#include "agent/runtime/posix_traffic.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <sys/stat.h>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_address.h"
#include "agent/runtime/host/sd_notify.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/node_options.h"
#include "base/hosts.h"
#include "base/io/posix_file.h"
#include "discovery/traffic/drains.h"
#include "discovery/traffic/posix_flows.h"
#include "discovery/traffic/posix_link.h"
#include "discovery/traffic/posix_router_stop.h"
#include "discovery/traffic/posix_sockets.h"

namespace muster::agent {
namespace {

constexpr auto kNatSyncInterval = std::chrono::seconds(1);
constexpr const char* kEndingFlows = "ending connections to service IPs";

// Each directory exists for as long as the load balancer or the link may exist. The link is
// muster's network interface (discovery/traffic/posix_link.h).
std::string router_directory(const Config& config) { return config.data_dir + "/router"; }
std::string link_directory(const Config& config) { return config.data_dir + "/link"; }

// Describes the settings that the link is created for. Empty if no link is needed.
std::string link_purpose(const Config& config) {
  const ServicesConfig& services = config.services;
  const std::string range =
      services.range ? services.range->text() + " from " + config.advertised_host() + "\n" : "";
  return range + (services.dns.resolved ? "resolved\n" : "");
}

bool is_there(const std::string& path) {
  std::error_code missing;
  return std::filesystem::exists(path, missing);
}

Status remove_directory(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return fail(Code::Internal, "cannot remove " + path + ": " + error.message());
  return {};
}

Status remove_router(const Config& config, const TrafficHost& host) {
  const std::string directory = router_directory(config);
  if (!is_there(directory)) return {};
  discovery::PosixHaproxy(directory, host.agent_id, host.launcher).stop();
  return remove_directory(directory);
}

Status remove_addresses(const Config& config) {
  const std::string directory = link_directory(config);
  if (!is_there(directory)) return {};
  Status done = discovery::remove_link();
  if (done) done = discovery::remove_nat(directory);
  return done ? remove_directory(directory) : done;
}

// The address at which other nodes reach this node, if it is a local address.
Result<IpAddress> source_for(const Config& config) {
  for (const std::string& host : {config.advertised_host(), config.listen.address}) {
    const auto ip = parse_ip(host);
    if (ip && ip->six == config.services.range->ip.six && !is_wildcard_host(host) &&
        has_address(host))
      return *ip;
  }
  return fail(
      Code::InvalidArgument,
      "neither node.address nor listen.address is an address of this node of the range's kind");
}

discovery::Containers containers_of(const View& view, bool six) {
  discovery::Containers containers;
  const auto is_container = [](const auto& one) { return !one.second.container_ports.empty(); };
  if (std::none_of(view.instances.begin(), view.instances.end(), is_container)) return containers;
  for (const auto& [name, service] : view.services.services) {
    if (service.terms.address_number == 0) continue;
    for (const auto& [id, endpoint] : service.endpoints) {
      const auto own =
          endpoint.node == view.self.name ? view.instances.find(id) : view.instances.end();
      if (own == view.instances.end() || !is_container(*own)) continue;
      const auto outer = parse_ip(endpoint.address.host);
      const auto inner = discovery::address_of_container(own->second.status.pid, six);
      // the container uses the host's network
      if (!outer || !inner || has_address(inner->text())) continue;
      for (const auto& [published, port] : own->second.container_ports)
        containers[{*outer, published}] = {*inner, port};
    }
  }
  return containers;
}

Status end_counted(const std::set<discovery::Peer>& peers, const std::set<discovery::Flow>& flows,
                   collector::Instruments& instruments) {
  return discovery::end_connections(peers, flows).map([&](std::size_t ended) {
    instruments.count("muster_connections_ended_total", {}, static_cast<double>(ended));
  });
}

}  // namespace

Status prepare_traffic(const Config& config, const TrafficHost& host) {
  const ServicesConfig& services = config.services;
  if (services.range) {
    if (Status free = discovery::check_range_is_free(*services.range); !free) return free;
  }
  const std::string purpose = link_purpose(config);
  const std::string purpose_file = link_directory(config) + "/purpose";
  std::string before;
  const bool same = read_file(purpose_file, purpose.size() + 1, before) && before == purpose;
  for (const Status& gone : {same ? Status() : remove_addresses(config),
                             services.router.on() ? Status() : remove_router(config, host)}) {
    if (!gone)
      say(Level::Warning, "cannot clean up after an earlier configuration: " + gone.error().text);
  }
  // A failure here is reported later, by the component that needs the directory.
  if (services.router.on()) ::mkdir(router_directory(config).c_str(), 0700);
  if (purpose.empty() || same) return {};
  ::mkdir(link_directory(config).c_str(), 0700);
  if (!replace_file(purpose_file, purpose)) say(Level::Warning, "cannot write " + purpose_file);
  return {};
}

Status remove_traffic(const Config& config, const TrafficHost& host,
                      const discovery::ServiceList& list) {
  constexpr Duration kRestOfStop = std::chrono::seconds(30);
  if (config.services.router.on()) {
    notify_systemd(extend_timeout_line(discovery::longest_stop_grace(list) + kRestOfStop));
    discovery::PosixHaproxy haproxy(router_directory(config), host.agent_id, host.launcher);
    discovery::stop_after_requests(haproxy, config.services.router, list);
  }
  const Status router = remove_router(config, host);
  const Status addresses = remove_addresses(config);
  return router ? addresses : router;
}

PosixDirectTraffic::PosixDirectTraffic(const Config& config, const TrafficHost& host,
                                       collector::Instruments& instruments, ReportPart report,
                                       ReportTraffic report_traffic, DrainWatch drains,
                                       const Published<RouteCertificates>& certificates)
    : config_(config),
      instruments_(instruments),
      report_(std::move(report)),
      report_traffic_(std::move(report_traffic)),
      drains_(std::move(drains)),
      certificates_(certificates),
      endings_(config.node.name, naming_of(config)) {
  if (config.services.router.on()) {
    router_.emplace(config.services.router, router_directory(config), host.agent_id, host.launcher);
  }
}

void PosixDirectTraffic::follow(const View& view) {
  const discovery::ServiceList& list = view.services;
  const discovery::StalePeers ending = endings_.follow(list);
  if (list.known() && router_) follow_routes(list);
  drains_.poll([&](const std::vector<Drain>& drains) {
    return router_ ? router_->open_drains(drains, list) : std::set<std::uint64_t>();
  });
  if (router_) instruments_.set("muster_router_up", {}, router_->up() ? 1 : 0);
  if (!ending.dead.empty())
    report_("ending connections", end_counted(ending.dead, {}, instruments_));
}

void PosixDirectTraffic::count_requests(const discovery::ServiceList& list) {
  std::optional<TrafficReport> report = router_->count_requests(list, control_now());
  if (!report) return;
  metrics_.add(*report);
  const bool had_outliers = std::exchange(had_outliers_, !report->outliers.empty());
  for (auto& rows = report->counts; rows.size() > kTrafficRowsMax;
       rows.resize(rows.size() - kTrafficRowsMax))
    report_traffic_({{rows.end() - kTrafficRowsMax, rows.end()}, report->outliers});
  if (had_outliers || *report != TrafficReport{}) report_traffic_(std::move(*report));
}

void PosixDirectTraffic::follow_routes(const discovery::ServiceList& list) {
  router_->set_certificates(certificates_.read());
  report_("router", router_->follow(list));
  count_requests(list);  // last, so that it does not delay a change of the list
  const std::uint64_t reloads = router_->take_reloads();
  if (reloads != 0)
    instruments_.count("muster_router_reloads_total", {}, static_cast<double>(reloads));
  if (config_.services.router.https.port == 0) return;
  const auto report = [this](const char* part, const std::string& trouble) {
    report_(part, trouble.empty() ? Status() : fail(Code::InvalidArgument, trouble));
  };
  report("router.certificates", router_->certificate_trouble());
  report("router.expiry", router_->expiring_certificates());
}

PosixServiceIpTraffic::PosixServiceIpTraffic(const Config& config,
                                             collector::Instruments& instruments, ReportPart report,
                                             DrainWatch drains)
    : config_(config),
      instruments_(instruments),
      report_(std::move(report)),
      drains_(std::move(drains)),
      range_(config.services.range.value()),
      nat_(naming_of(config), link_directory(config)),
      endings_(config.node.name, naming_of(config)) {}

void PosixServiceIpTraffic::follow(const View& view) {
  discovery::StalePeers ending = endings_.follow(view.services);
  if (view.services.known()) follow_addresses(view, ending);
  follow_suspects(view);
  drains_.poll(
      [&](const std::vector<Drain>& drains) { return open_drains(drains, view.services); });
  if (ending.empty()) return;
  const Status ended = discovery::forget_flows(range_, ending).and_then([&](const auto& flows) {
    return flows.empty() ? Status() : end_counted({}, flows, instruments_);
  });
  if (!ended || !ending.dead.empty()) report_(kEndingFlows, ended);
}

void PosixServiceIpTraffic::follow_addresses(const View& view, discovery::StalePeers& ending) {
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(nat_index_, view.services.index) == view.services.index && now < next_nat_sync_)
    return;
  next_nat_sync_ = now + kNatSyncInterval;
  const discovery::Containers before =
      std::exchange(containers_, containers_of(view, range_.ip.six));
  for (const auto& [published, inner] : before) {
    if (ending.unlisted.contains(published)) ending.unlisted.insert(inner);
    if (ending.dead.contains(published)) ending.dead.insert(inner);
  }
  const Result<bool> rebuilt = nat_.follow(view.services, containers_);
  ending.rules_were_missing = rebuilt.value_or(false);
  const auto route = [&](const IpAddress& source) {
    return discovery::ensure_route(range_, source);
  };
  report_("services.range",
          rebuilt ? source_for(config_).and_then(route) : tl::unexpected(rebuilt.error()));
}

// If the kernel query fails, the failure is reported and the connections count as closed, so that
// this node does not delay the stop of instances in the whole cluster.
std::set<std::uint64_t> PosixServiceIpTraffic::open_drains(const std::vector<Drain>& drains,
                                                           const discovery::ServiceList& list) {
  std::set<std::uint64_t> open;
  std::multimap<discovery::Peer, std::uint64_t> by_peer;
  for (const Drain& drain : drains) {
    if (discovery::is_still_listed(list, drain)) {
      open.insert(drain.id);
      continue;
    }
    for (const discovery::Peer& peer : discovery::awaited_peers(list, drain, containers_))
      by_peer.emplace(peer, drain.id);
  }
  if (by_peer.empty()) return open;
  report_(kEndingFlows, discovery::connected_endpoints(range_).map([&](const auto& connected) {
    for (const auto& [peer, id] : by_peer) {
      if (connected.contains(peer)) open.insert(id);
    }
  }));
  return open;
}

// Diverts flows away from suspected nodes: at once for a new suspect, and then repeatedly, because
// a suspect still gets new connections.
void PosixServiceIpTraffic::follow_suspects(const View& view) {
  if (std::exchange(member_changes_, view.member_changes) != view.member_changes) {
    const std::set<NodeName> before = std::exchange(suspects_, {});
    for (const auto& [name, member] : *view.members) {
      if (member.state == gossip::MemberState::Suspect) suspects_.insert(name);
    }
    if (!std::ranges::includes(before, suspects_)) divert_at_ = {};
  }
  const auto now = std::chrono::steady_clock::now();
  if (suspects_.empty() || now < divert_at_) return;
  divert_at_ = now + kNatSyncInterval;
  const discovery::Detours detours =
      discovery::detours_around(suspects_, view.services, view.naming, containers_);
  if (detours.empty()) return;
  report_(kEndingFlows, discovery::divert_flows(range_, detours));
}

}  // namespace muster::agent
