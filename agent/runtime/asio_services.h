// Serves this agent's list of services to clients, and stores the list on disk.
//
// A driver (runs the drivers of discovery/, each on a thread that reads the published View). Lives
// on the control thread, which never waits for those threads. A feature that muster.yaml does not
// enable has no thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/config/config.h"
#include "agent/consul/asio_server.h"
#include "agent/core/events.h"
#include "agent/http/asio_status_server.h"
#include "agent/runtime/host/posix_follower.h"
#include "agent/runtime/posix_dns_answers.h"
#include "agent/runtime/posix_traffic.h"
#include "api/view.h"
#include "base/published.h"
#include "collector/exposition/prometheus_exposition.h"
#include "discovery/containers/posix_dns_relay_client.h"
#include "discovery/names/posix_dns_server.h"

namespace muster::agent {

class AsioServices {
 public:
  // The referenced objects outlive this object.
  AsioServices(const Config& config, asio::io_context& io, collector::Instruments& instruments,
               const Published<View>& views, TrafficHost host, Happened happened);

  // Binds the ports and starts the threads. The Consul API and the status page call into the agent
  // through `agent`. Pre: a view is published.
  Status open(const HttpPorts& agent);
  void published(const std::shared_ptr<const View>& view);
  [[nodiscard]] std::uint64_t index() const { return seen_.first; }  // of the published list
  // Traffic keeps flowing after the stop, unless this node has `left` the cluster.
  void stop(bool left);
  // Keeps the name server of containers running, on port 53 of their gateway. Until it has worked
  // once, a failure counts as a fault of this node only if `is_needed`, which means that a
  // container's workload names services in its `uses` key. Blocks: call it every few seconds,
  // always on the same thread, and not on the control thread.
  Status serve_containers(const std::string& bridge, const IpAddress& gateway,
                          const IpPrefix& subnet, bool is_needed);
  void act(InspectDrains& effect);
  void act(SetCertificates& effect);

 private:
  Status open_dns();
  [[nodiscard]] std::shared_ptr<PosixDnsAnswers> dns_answers() const;
  void follow_traffic();
  [[nodiscard]] DrainWatch watch_drains(bool Drain::*path);
  [[nodiscard]] discovery::PosixDnsServer::Ports dns_ports();
  [[nodiscard]] Status keep_relay_running(const std::vector<std::string>& arguments);
  void wake_followers();
  void follow_resolved();
  void follow_avahi();
  [[nodiscard]] PosixFollower::Next store(const View& view);
  [[nodiscard]] ReportPart reporter();  // each reporter is for one thread only

  const Config& config_;
  asio::io_context& io_;
  collector::Instruments& instruments_;
  const Published<View>& views_;
  TrafficHost host_;
  Happened happened_;
  // The index of the last published service list, and the count of membership changes.
  std::pair<std::uint64_t, std::uint64_t> seen_;
  std::uint64_t stored_ = 0;   // the last stored ServiceList::index; storing thread only
  bool store_failed_ = false;  // the last store failed and was logged; storing thread only
  struct Bridge {
    IpAddress gateway;
    IpPrefix subnet;
  };
  Published<Bridge> containers_{nullptr};  // null if there are no containers
  Published<InspectDrains> drains_{std::make_shared<const InspectDrains>()};
  std::vector<DrainsInspected> drains_checked_;  // the last report of each DrainWatch
  Published<RouteCertificates> certificates_{nullptr};
  std::unique_ptr<discovery::PosixDnsServer> dns_;
  // These three belong to the thread that calls serve_containers().
  std::unique_ptr<discovery::PosixDnsServer> relayed_dns_;  // answers the relay
  std::optional<discovery::PosixDnsRelayClient> relay_;
  ReportPart report_relay_;  // empty until there is something to report
  std::unique_ptr<ConsulServer> consul_;
  std::unique_ptr<StatusServer> status_page_;
  std::vector<std::unique_ptr<PosixFollower>> followers_;
};

}  // namespace muster::agent
