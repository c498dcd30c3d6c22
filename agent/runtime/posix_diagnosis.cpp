#include "agent/runtime/posix_diagnosis.h"

#include <algorithm>
#include <filesystem>
#include <future>
#include <set>

#include <nlohmann/json.hpp>

#include "agent/net/asio_reach.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_self_inspection.h"
#include "api/json.h"
#include "base/hosts.h"
#include "base/io/curl_transfers.h"
#include "base/quantity.h"
#include "failover/consensus/posix_snapshots.h"

namespace muster::agent {
namespace {

using nlohmann::json;

// long enough to resend a lost SYN
constexpr Duration kConnectTimeout = std::chrono::milliseconds(1500);
// In a large cluster, each node tests the masters and the next nodes in name order.
constexpr std::size_t kPeersTestedMax = 16;
constexpr std::size_t kEndpointsOfNodeMax = 8;
constexpr std::size_t kReceiversTestedMax = 16;

struct PortTest {
  NodeName node;
  std::string purpose;  // "gossip", "rpc", "http" or "workload"
  Address address;
  std::string workload{};
};

std::vector<PortTest> port_tests(const View& view) {
  std::vector<PortTest> tests;
  std::map<NodeName, std::size_t> endpoints{{view.self.name, 0}};  // a count per tested node
  const MemberViews& members = *view.members;
  auto next = members.upper_bound(view.self.name);
  for (std::size_t i = 0; i < members.size(); ++i, ++next) {
    if (next == members.end()) next = members.begin();
    const MemberView& one = next->second;
    const bool is_tested = one.meta.master || endpoints.size() <= kPeersTestedMax;
    if (one.name == view.self.name || one.state != gossip::MemberState::Alive || !is_tested)
      continue;
    endpoints[one.name] = 0;
    tests.push_back({one.name, "gossip", one.gossip});
    if (one.meta.master) tests.push_back({one.name, "rpc", one.meta.rpc});
    tests.push_back({one.name, "http", one.meta.http});
  }
  for (const auto& [name, service] : view.services.services) {
    for (const auto& [id, endpoint] : service.endpoints) {
      const auto count = endpoints.find(endpoint.node);
      if (endpoint.state == EndpointState::Ready && !endpoint.registered &&
          count != endpoints.end() && count->second++ < kEndpointsOfNodeMax)
        tests.push_back({endpoint.node, "workload", endpoint.address, endpoint.workload});
    }
  }
  return tests;
}

json connections_json(const Config& config, const View& view) {
  const std::vector<PortTest> tests = port_tests(view);
  std::vector<Address> addresses;
  addresses.reserve(tests.size());
  for (const PortTest& test : tests) addresses.push_back(test.address);
  const std::vector<Status> results =
      try_connecting(addresses, config.listen.address, kConnectTimeout);
  json list = json::array();
  const auto add = [&](const PortTest& test, const char* protocol, const std::string& failure) {
    list.push_back({{"node", test.node},
                    {"purpose", test.purpose},
                    {"workload", test.workload},
                    {"port", test.address.port},
                    {"protocol", protocol},
                    {"failure", failure}});
  };
  for (std::size_t i = 0; i < tests.size(); ++i) {
    const PortTest& test = tests[i];
    add(test, "TCP", results[i] ? "" : results[i].error().text);
    const bool is_silent = std::ranges::count(view.unreached_by_udp, test.node) != 0;
    if (test.purpose == "gossip") add(test, "UDP", is_silent ? "no answer to pings" : "");
  }
  return list;
}

// Empty if the integration's server accepts connections.
std::string why_unreachable(const alerting::Integration& to) {
  const alerting::Transport& transport = to.transport;
  if (!to.config_error.empty()) return to.config_error;
  // A server behind a proxy is not tested, because this node does not connect to it directly.
  if (transport.proxy.given() || transport.proxy_from_environment) return {};
  const std::string url = to.url.text.find("{{") == std::string::npos ? to.url.text : "";
  HttpRequest request;
  request.url = url.find("://") == url.npos ? "http://" + url : url;  // a mail server has no scheme
  request.connect_only = true;
  request.verify_tls = false;
  request.timeout = kConnectTimeout;
  return url.empty() ? "" : run(std::move(request)).error;
}

// Adds the integrations that `route` and its child routes use.
void add_routed(const alerting::AlertingConfig& config, const alerting::Route& route,
                std::map<std::string, const alerting::Integration*>& found) {
  std::vector<std::size_t> receivers = route.receivers;
  for (const alerting::Escalation& step : route.escalate) receivers.push_back(step.receiver);
  for (const std::size_t receiver : receivers) {
    for (const alerting::Integration& to : config.receivers[receiver].integrations)
      found[to.name] = &to;
  }
  for (const alerting::Route& child : route.routes) add_routed(config, child, found);
}

json receivers_json(const alerting::AlertingConfig& config) {
  std::map<std::string, const alerting::Integration*> routed;
  add_routed(config, config.route, routed);
  for (const alerting::Integration& to : config.alertmanagers) routed[to.name] = &to;
  std::map<std::string, std::future<std::string>> asked;
  for (const auto& [name, to] : routed) {
    if (asked.size() < kReceiversTestedMax)
      asked[name] = std::async(std::launch::async, why_unreachable, *to);
  }
  json list = json::array();
  for (auto& [name, failure] : asked) list.push_back({{"name", name}, {"failure", failure.get()}});
  return list;
}

json snapshots_json(const Config& config, const std::vector<Setting>& settings) {
  const std::string directory =
      config.snapshots.dir.empty() ? config.data_dir + "/snapshots" : config.snapshots.dir;
  Duration interval = config.snapshots.interval;
  for (const Setting& one : settings) {
    if (one.key == "snapshots.interval") interval = parse_duration(one.value).value_or(interval);
  }
  const auto newest = failover::newest_snapshot(directory, config.cluster);
  return {{"directory", directory},
          {"interval_ms", std::chrono::floor<std::chrono::milliseconds>(interval).count()},
          {"newest_ms", newest.value_or(WallTime{}).time_since_epoch().count()}};
}

json disk_json(const std::string& path) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(path, error);
  return {{"path", path},
          {"used_bytes", error ? 0 : space.capacity - space.free},
          {"available_bytes", error ? 0 : space.available}};
}

}  // namespace

ApiResponse diagnose(const Config& config, const std::vector<Setting>& settings, const View& view,
                     WallTime started) {
  auto receivers = std::async(std::launch::async, [&] {
    return view.master ? receivers_json(*view.master->alerting_config) : json::array();
  });
  json parts = json::array();
  for (const auto& [name, one] : view.components)
    parts.push_back({{"name", name}, {"failure", one.trouble}});
  const auto life = std::chrono::floor<std::chrono::milliseconds>(config.identity.certificate_life);
  json body{
      {"node", view.self.name},
      {"now_ms", wall_now().time_since_epoch().count()},
      {"started_ms", started.time_since_epoch().count()},
      {"clock_offset_ms", -view.clock_offset.value_or(WallTime::duration{0}).count()},
      {"certificate_ends_ms",
       view.certificate_ends.value_or(WallTime{}).time_since_epoch().count()},
      {"certificate_life_ms", life.count()},
      {"ca_ends_ms", view.master ? ca_expiry(*view.master->state).time_since_epoch().count() : 0},
      {"disks", json::array({disk_json(config.data_dir), disk_json("/")})},
      {"parts", std::move(parts)},
      {"snapshots", view.master ? snapshots_json(config, settings) : json()},
      {"connections", connections_json(config, view)}};
  body["receivers"] = receivers.get();
  return ok_json(body);
}

}  // namespace muster::agent
