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

constexpr auto kNatLookEvery = std::chrono::seconds(1);
constexpr const char* kEndingFlows = "ending connections to service IPs";

// Each is there for as long as what it is named for may be.
std::string router_directory(const Config& config) { return config.data_dir + "/router"; }
std::string link_directory(const Config& config) { return config.data_dir + "/link"; }

// What the link was made for; empty: none is needed.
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

// Where others reach this node, if that is one of its addresses.
Result<IpAddress> source_for(const Config& config) {
  for (const std::string& host : {config.advertised_host(), config.listen.address}) {
    const auto ip = parse_ip(host);
    if (ip && ip->six == config.services.range->ip.six && !is_everywhere(host) && has_address(host))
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
      if (!outer || !inner || has_address(inner->text())) continue;  // in the node's own network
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
  const std::string noted = link_directory(config) + "/purpose";
  std::string before;
  const bool same = read_file(noted, purpose.size() + 1, before) && before == purpose;
  for (const Status& gone : {same ? Status() : remove_addresses(config),
                             services.router.on() ? Status() : remove_router(config, host)}) {
    if (!gone)
      say(Level::Warning, "what an earlier configuration has set up stays: " + gone.error().text);
  }
  // What fails here is said by the part that needs it.
  if (services.router.on()) ::mkdir(router_directory(config).c_str(), 0700);
  if (purpose.empty() || same) return {};
  ::mkdir(link_directory(config).c_str(), 0700);
  if (!replace_file(noted, purpose)) say(Level::Warning, "cannot write " + noted);
  return {};
}

Status remove_traffic(const Config& config, const TrafficHost& host,
                      const discovery::ServiceList& list) {
  constexpr Duration kRestOfStop = std::chrono::seconds(30);
  if (config.services.router.on()) {
    tell_systemd(more_time(discovery::longest_stop_grace(list) + kRestOfStop));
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
  const discovery::Ending ending = endings_.follow(list);
  if (list.known() && router_) follow_routes(list);
  drains_.look([&](const std::vector<Drain>& drains) {
    return router_ ? router_->open_drains(drains, list) : std::set<std::uint64_t>();
  });
  if (router_) instruments_.set("muster_router_up", {}, router_->up() ? 1 : 0);
  if (!ending.dead.empty())
    report_("ending connections", end_counted(ending.dead, {}, instruments_));
}

void PosixDirectTraffic::count_requests(const discovery::ServiceList& list) {
  std::optional<TrafficReport> report = router_->count_requests(list, control_now());
  if (!report) return;
  metrics_.add(*report, control_now());
  const bool had_outliers = std::exchange(had_outliers_, !report->outliers.empty());
  for (auto& rows = report->counts; rows.size() > kTrafficRowsMax;
       rows.resize(rows.size() - kTrafficRowsMax))
    report_traffic_({{rows.end() - kTrafficRowsMax, rows.end()}, report->outliers});
  if (had_outliers || *report != TrafficReport{}) report_traffic_(std::move(*report));
}

void PosixDirectTraffic::follow_routes(const discovery::ServiceList& list) {
  router_->set_certificates(certificates_.read());
  report_("router", router_->follow(list));
  count_requests(list);  // afterwards: a change of the list must not wait for it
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

PosixVirtualTraffic::PosixVirtualTraffic(const Config& config, collector::Instruments& instruments,
                                         ReportPart report, DrainWatch drains)
    : config_(config),
      instruments_(instruments),
      report_(std::move(report)),
      drains_(std::move(drains)),
      range_(config.services.range.value()),
      nat_(naming_of(config), link_directory(config)),
      endings_(config.node.name, naming_of(config)) {}

void PosixVirtualTraffic::follow(const View& view) {
  discovery::Ending ending = endings_.follow(view.services);
  if (view.services.known()) follow_addresses(view, ending);
  follow_suspects(view);
  drains_.look(
      [&](const std::vector<Drain>& drains) { return open_drains(drains, view.services); });
  if (ending.empty()) return;
  const Status ended = discovery::forget_flows(range_, ending).and_then([&](const auto& flows) {
    return flows.empty() ? Status() : end_counted({}, flows, instruments_);
  });
  if (!ended || !ending.dead.empty()) report_(kEndingFlows, ended);
}

void PosixVirtualTraffic::follow_addresses(const View& view, discovery::Ending& ending) {
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(nat_index_, view.services.index) == view.services.index && now < nat_again_)
    return;
  nat_again_ = now + kNatLookEvery;
  const discovery::Containers before =
      std::exchange(containers_, containers_of(view, range_.ip.six));
  for (const auto& [published, inner] : before) {
    if (ending.unlisted.contains(published)) ending.unlisted.insert(inner);
    if (ending.dead.contains(published)) ending.dead.insert(inner);
  }
  const Result<bool> anew = nat_.follow(view.services, containers_);
  ending.unled = anew.value_or(false);
  const auto route = [&](const IpAddress& source) { return discovery::keep_route(range_, source); };
  report_("services.range",
          anew ? source_for(config_).and_then(route) : tl::unexpected(anew.error()));
}

// If the kernel cannot be asked, that is reported, and no stop in the cluster waits for it.
std::set<std::uint64_t> PosixVirtualTraffic::open_drains(const std::vector<Drain>& drains,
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

// At once for a new one, and again for as long as it lasts: a suspect still gets new connections.
void PosixVirtualTraffic::follow_suspects(const View& view) {
  if (std::exchange(member_changes_, view.member_changes) != view.member_changes) {
    const std::set<NodeName> before = std::exchange(suspects_, {});
    for (const auto& [name, member] : *view.members) {
      if (member.state == gossip::MemberState::Suspect) suspects_.insert(name);
    }
    if (!std::ranges::includes(before, suspects_)) divert_at_ = {};
  }
  const auto now = std::chrono::steady_clock::now();
  if (suspects_.empty() || now < divert_at_) return;
  divert_at_ = now + kNatLookEvery;
  const discovery::Detours detours =
      discovery::detours_around(suspects_, view.services, view.naming, containers_);
  if (detours.empty()) return;
  report_(kEndingFlows, discovery::divert_flows(range_, detours));
}

}  // namespace muster::agent
