// How does this agent's list of services reach clients, and its disk?
//
// A driver (those of discovery/, each on a thread that reads the published View). Lives on the
// control thread, which never waits for any of them. What muster.yaml does not name has no thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/api/view.h"
#include "agent/config/config.h"
#include "agent/core/events.h"
#include "agent/http/asio_consul_server.h"
#include "agent/http/asio_status_server.h"
#include "agent/runtime/host/posix_follower.h"
#include "agent/runtime/posix_dns_answers.h"
#include "agent/runtime/posix_traffic.h"
#include "base/published.h"
#include "collector/exposition/prometheus_exposition.h"
#include "discovery/names/posix_dns_server.h"

namespace muster::agent {

class AsioServices {
 public:
  // What is referred to outlives this object.
  AsioServices(const Config& config, asio::io_context& io, collector::Instruments& instruments,
               const Published<View>& views, TrafficHost host, Happened happened);

  // Binds its ports and begins. Pre: a view is published. `agent`: for the Consul API.
  Status open(const HttpPorts& agent);
  void published(const std::shared_ptr<const View>& view);
  [[nodiscard]] std::uint64_t index() const { return seen_.first; }  // of the published list
  // Traffic flows on, unless this node has `left`.
  void stop(bool left);
  // Answers the DNS queries of containers, on port 53 of their gateway. A failure is a fault of
  // this node only if it `is_needed` by a container with `uses`.
  Status serve_containers(const IpAddress& gateway, const IpPrefix& subnet, bool is_needed);
  void act(InspectDrains& effect);
  void act(SetCertificates& effect);

 private:
  Status open_dns();
  [[nodiscard]] std::shared_ptr<PosixDnsAnswers> dns_answers() const;
  void follow_traffic();
  [[nodiscard]] DrainWatch watch_drains(bool Drain::*way);
  [[nodiscard]] discovery::PosixDnsServer::Ports dns_ports(bool for_containers_only);
  void wake_followers();
  void follow_resolved();
  void follow_avahi();
  [[nodiscard]] PosixFollower::Next store(const View& view);
  [[nodiscard]] ReportPart reporter();  // for one thread

  const Config& config_;
  asio::io_context& io_;
  collector::Instruments& instruments_;
  const Published<View>& views_;
  TrafficHost host_;
  Happened happened_;
  std::pair<std::uint64_t, std::uint64_t> seen_;  // the list's index; changes of members
  std::uint64_t stored_ = 0;                      // ServiceList::index; of the follower that stores
  bool unstored_ = false;                         // likewise: that has failed, and was said
  struct Bridge {
    IpAddress gateway;
    IpPrefix subnet;
  };
  Published<Bridge> containers_{nullptr};  // null: there are none
  Published<InspectDrains> drains_{std::make_shared<const InspectDrains>()};
  std::vector<DrainsInspected> drains_checked_;  // the last report of each DrainWatch
  Published<RouteCertificates> certificates_{nullptr};
  std::unique_ptr<discovery::PosixDnsServer> dns_;
  std::unique_ptr<discovery::PosixDnsServer> container_dns_;
  std::unique_ptr<ConsulServer> consul_;
  std::unique_ptr<StatusServer> status_page_;
  std::vector<std::unique_ptr<PosixFollower>> followers_;
};

}  // namespace muster::agent
