#include "agent/runtime/asio_services.h"

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <tuple>
#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/node_options.h"
#include "agent/runtime/posix_dns_answers.h"
#include "base/hosts.h"
#include "discovery/names/sdbus_avahi.h"
#include "discovery/names/sdbus_resolved.h"
#include "discovery/posix_stored_services.h"
#include "discovery/traffic/posix_link.h"

namespace muster::agent {
namespace {

constexpr Duration kRouterPollInterval = std::chrono::milliseconds(250);
constexpr Duration kServiceIpPollInterval = std::chrono::seconds(1);
constexpr Duration kDaemonPollInterval = std::chrono::seconds(2);
constexpr Duration kBrowseAfter = std::chrono::seconds(3);  // an election is over by then
constexpr Duration kBrowseFor = std::chrono::seconds(1);
// The whole list is written each time. The pause after a write grows with the list, so that the
// average cost does not.
constexpr Duration kStorePause = std::chrono::milliseconds(100);
constexpr Duration kStorePauseEach = std::chrono::microseconds(500);  // per endpoint
constexpr Duration kStoreRetryDelay = std::chrono::seconds(10);

}  // namespace

AsioServices::AsioServices(const Config& config, asio::io_context& io,
                           collector::Instruments& instruments, const Published<View>& views,
                           TrafficHost host, Happened happened)
    : config_(config),
      io_(io),
      instruments_(instruments),
      views_(views),
      host_(std::move(host)),
      happened_(std::move(happened)) {}

ReportPart AsioServices::reporter() {
  return [this, reported = std::map<std::string, std::string>()](const char* part,
                                                                 const Status& works) mutable {
    const std::string trouble = works ? "" : works.error().text;
    const auto [before, fresh] = reported.try_emplace(part);
    if (std::exchange(before->second, trouble) == trouble && !fresh) return;
    asio::post(io_, [this, event = ComponentChanged{part, trouble}] { happened_(event); });
  };
}

Status AsioServices::open(const HttpPorts& agent) {
  const ServicesConfig& services = config_.services;
  if (Status ready = prepare_traffic(config_, host_); !ready) return ready;
  if (Status opened = open_dns(); !opened) return opened;
  if (services.consul.port != 0) {
    auto consul = ConsulServer::open(services.consul, services.consul_write, agent);
    if (!consul) return tl::unexpected(consul.error());
    consul_ = std::move(*consul);
    reporter()("consul", {});
  }
  if (services.status_page.port != 0) {
    auto server = StatusServer::open(services.status_page, services.status_title, agent);
    if (!server) return tl::unexpected(server.error());
    status_page_ = std::move(*server);
  }
  stored_ = views_.read()->services.index;
  followers_.push_back(std::make_unique<PosixFollower>(
      "muster-services", views_, [this](const View& view) { return store(view); }));
  if (dns_ || consul_ || services.range || services.router.on()) follow_traffic();
  if (services.dns.resolved) follow_resolved();
  if (services.mdns) follow_avahi();
  return {};
}

std::shared_ptr<PosixDnsAnswers> AsioServices::dns_answers() const {
  const auto ttl = static_cast<std::uint32_t>(
      std::chrono::floor<std::chrono::seconds>(config_.services.dns.ttl).count());
  return std::make_shared<PosixDnsAnswers>(
      discovery::Zone::Options{naming_of(config_), config_.cluster, ttl}, views_, instruments_,
      std::random_device{}(), config_.services.dns.allow);
}

// Containers may ask dns.listen too. Only their queries are forwarded to the node's resolvers. A
// query from the gateway's address comes from the node itself, so it is not forwarded.
discovery::PosixDnsServer::Ports AsioServices::dns_ports() {
  const auto answers = dns_answers();
  const auto is_on_bridge = [this](const IpAddress& from) {
    const auto bridge = containers_.read();
    return bridge && network_has(bridge->subnet, from);
  };
  return {
      .admits = [=](const IpAddress& from) { return is_on_bridge(from) || answers->admits(from); },
      .answer = [=](std::string_view message, bool tcp) { return answers->answer(message, tcp); },
      .forwards =
          [=, this](const IpAddress& from, std::string_view message, bool /*tcp*/) {
            const bool forwards = is_on_bridge(from) && from != containers_.read()->gateway &&
                                  answers->is_foreign(message);
            return forwards ? discovery::PosixDnsServer::to_resolvers() : std::nullopt;
          }};
}

Status AsioServices::serve_containers(const std::string& bridge, const IpAddress& gateway,
                                      const IpPrefix& subnet, bool is_needed) {
  containers_.publish(std::make_shared<const Bridge>(Bridge{gateway, subnet}));
  Status works =
      keep_relay_running({bridge, gateway.text(), subnet.text(), naming_of(config_).domain});
  // If the kernel cannot redirect port 53, the relay needs that port, which this agent may hold.
  const Address& listen = config_.services.dns.listen;
  const bool is_on_gateway = listen.host == gateway.text() || is_wildcard_host(listen.host);
  if (is_on_gateway && listen.port == discovery::kDnsPort) works = {};
  if (!report_relay_ && (works || is_needed)) report_relay_ = reporter();
  if (report_relay_) report_relay_("dns.containers", works);
  return works;
}

Status AsioServices::keep_relay_running(const std::vector<std::string>& arguments) {
  if (!relayed_dns_) {
    const auto answer = [answers = dns_answers()](std::string_view message, bool tcp) {
      return answers->answer(message, tcp);
    };
    auto server = discovery::PosixDnsServer::open(
        {"127.0.0.1", 0},
        {.admits = [](const IpAddress& /*from*/) { return true; }, .answer = answer});
    if (!server) return tl::unexpected(server.error());
    relayed_dns_ = std::move(*server);
  }
  if (!relay_) relay_.emplace(config_.data_dir + "/dns", host_.agent_id, host_.launcher);
  return relay_->keep_running(arguments, relayed_dns_->ports()).map([this](const auto& forwarded) {
    for (const auto& [type, count] : forwarded) {
      instruments_.count("muster_dns_queries_total", {{"type", type}, {"rcode", "forwarded"}},
                         static_cast<double>(count));
    }
  });
}

Status AsioServices::open_dns() {
  const discovery::DnsOptions& dns = config_.services.dns;
  if (dns.listen.port == 0) return {};
  auto server = discovery::PosixDnsServer::open(dns.listen, dns_ports());
  if (!server) return tl::unexpected(server.error());
  dns_ = std::move(*server);
  reporter()("dns", {});
  return {};
}

// Adds a watch for one traffic path (load balancer or service IPs). An InspectDrains round is
// answered when all paths have reported on that round.
DrainWatch AsioServices::watch_drains(bool Drain::*path) {
  const auto on_checked = [this, own = drains_checked_.size()](DrainsInspected checked) {
    DrainsInspected all{checked.round};
    drains_checked_[own] = std::move(checked);
    for (const DrainsInspected& one : drains_checked_) {
      if (one.round != all.round) return;
      all.open.insert(one.open.begin(), one.open.end());
    }
    happened_(all);
  };
  drains_checked_.emplace_back();
  return {drains_, path, [this, on_checked](DrainsInspected checked) {
            asio::post(io_, [on_checked, checked = std::move(checked)] { on_checked(checked); });
          }};
}

void AsioServices::act(InspectDrains& effect) {
  drains_.publish(std::make_shared<const InspectDrains>(std::move(effect)));
  wake_followers();
}

void AsioServices::act(SetCertificates& effect) {
  certificates_.publish(std::make_shared<const RouteCertificates>(std::move(effect.certificates)));
  wake_followers();
}

void AsioServices::wake_followers() {
  for (const auto& follower : followers_) follower->changed();
}

void AsioServices::follow_traffic() {
  const auto follow = [this](const char* thread, const auto& traffic, Duration every) {
    followers_.push_back(
        std::make_unique<PosixFollower>(thread, views_, [traffic, every](const View& view) {
          traffic->follow(view);
          return PosixFollower::Next{{}, every};
        }));
  };
  const auto report_traffic = [this](TrafficReport report) {
    asio::post(io_, [this, event = RequestsCounted{std::move(report)}] { happened_(event); });
  };
  follow(
      "muster-traffic",
      std::make_shared<PosixDirectTraffic>(config_, host_, instruments_, reporter(), report_traffic,
                                           watch_drains(&Drain::via_router), certificates_),
      config_.services.router.on() ? kRouterPollInterval : Duration(std::chrono::hours(1)));
  if (!config_.services.range) return;
  follow("muster-nat",
         std::make_shared<PosixServiceIpTraffic>(config_, instruments_, reporter(),
                                                 watch_drains(&Drain::via_service_ip)),
         kServiceIpPollInterval);
}

// Waits for the first list of services, because systemd-resolved would cache a SERVFAIL.
void AsioServices::follow_resolved() {
  const auto work = [resolved = std::make_shared<discovery::SdbusResolved>(),
                     report = reporter()](const View& view) {
    if (!view.services.known()) return PosixFollower::Next{{}, kDaemonPollInterval};
    report("dns.resolved", discovery::ensure_link(true).and_then(
                               [&](int link) { return resolved->configure(link, view.naming); }));
    return PosixFollower::Next{kDaemonPollInterval, kDaemonPollInterval};
  };
  followers_.push_back(std::make_unique<PosixFollower>("muster-resolved", views_, work));
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the follower's thread owns the lambda

void AsioServices::follow_avahi() {
  const auto work = [this, avahi = std::make_shared<discovery::SdbusAvahi>(), report = reporter(),
                     registered = control_now()](const View& view) mutable {
    const NodeInfo& self = view.self;
    Status works =
        self.master
            ? avahi->announce({view.cluster, view.cluster_id, self.name, self.http, self.rpc})
            : avahi->withdraw();
    if (view.registered) registered = control_now();
    if (works && control_now() - registered >= kBrowseAfter) {
      works = discovery::browse_announcements(kBrowseFor).map([this](auto found) {
        asio::post(io_, [this, event = MastersAnnounced{std::move(found)}] { happened_(event); });
      });
    }
    report("discovery.mdns", works);
    return PosixFollower::Next{kDaemonPollInterval, kDaemonPollInterval};
  };
  followers_.push_back(std::make_unique<PosixFollower>("muster-mdns", views_, work));
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the follower's thread owns the lambda

PosixFollower::Next AsioServices::store(const View& view) {
  const Services& services = view.services.services;
  if (!view.services.known() || stored_ == view.services.index) {
    return {{}, std::chrono::hours(1)};
  }
  const Status saved = discovery::save_services(config_.data_dir, view.services);
  if (!std::exchange(store_failed_, !saved) && !saved) {
    say(Level::Warning, "cannot store the list of services: " + saved.error().text);
  }
  if (!saved) return {kStoreRetryDelay, kStoreRetryDelay};
  stored_ = view.services.index;
  Duration pause = kStorePause;
  for (const auto& [name, service] : services) {
    pause += kStorePauseEach * static_cast<Duration::rep>(1 + service.endpoints.size());
  }
  return {pause, std::chrono::hours(1)};
}

void AsioServices::published(const std::shared_ptr<const View>& view) {
  if (consul_) consul_->published(view);
  const std::pair seen(view->services.index, config_.services.range ? view->member_changes : 0);
  if (std::exchange(seen_, seen) != seen) wake_followers();
}

void AsioServices::stop(bool left) {
  followers_.clear();
  dns_.reset();
  if (left) discovery::stop_dns_relay(host_.agent_id);
  consul_.reset();
  status_page_.reset();
  std::ignore = store(*views_.read());
  const Status gone = left ? remove_traffic(config_, host_, views_.read()->services) : Status();
  if (!gone) say(Level::Warning, "this node has left, but " + gone.error().text);
}

}  // namespace muster::agent
