// Services and their endpoints.
//
// Plain values: the service settings of a workload, and the service list that the coordinator sends
// to every agent (docs/SERVICES.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/copy_on_write.h"
#include "base/cow_map.h"
#include "base/ids.h"
#include "base/model/registration.h"
#include "base/time.h"
#include "base/traffic.h"

namespace muster {

enum class Balance { RoundRobin, LeastConnections, IpHash };
[[nodiscard]] std::string_view to_text(Balance balance);  // "round-robin", ...

// The protocol from the HTTP load balancer to the instances.
enum class HttpVersion { Http1, Http2 };
[[nodiscard]] std::string_view to_text(HttpVersion version);  // "http1", "http2"

enum class RouteProtocol { OfService, Http1, Http2 };
[[nodiscard]] std::string_view to_text(RouteProtocol protocol);  // "default", "http1", "http2"

enum class Sticky { None, Cookie };
[[nodiscard]] std::string_view to_text(Sticky sticky);  // "none", "cookie"

struct NamedPort {
  std::string name;
  std::uint16_t port = 0;  // in a spec, 0 means `auto`
  auto operator<=>(const NamedPort&) const = default;
};
using NamedPorts = std::vector<NamedPort>;
[[nodiscard]] const NamedPort* find_port(const NamedPorts& ports, std::string_view name);

// What the HTTP load balancer does with the requests of one route.
struct RouteOptions {
  bool redirect_to_https = false;
  std::string rewrite{};  // replaces the route's path; empty: the path is unchanged
  std::map<std::string, std::string> request_headers{};  // an empty value removes the header
  std::map<std::string, std::string> response_headers{};
  Duration timeout{0};               // how long an instance may stay silent; 0: the default
  std::vector<std::string> allow{};  // client networks; empty: all
  std::string port{};                // a named port; empty: the main port
  // These two exist since 0.11.
  RouteProtocol protocol = RouteProtocol::OfService;
  std::string certificate{};  // the secret that holds the certificate and key; empty: none
  auto operator<=>(const RouteOptions&) const = default;
};

struct HttpRoute {
  std::string host;        // lower case; the * in "*.example" matches one label; empty: any host
  std::string path = "/";  // matches whole segments; no trailing slash, except in "/"
  RouteOptions options{};
  auto operator<=>(const HttpRoute&) const = default;
  [[nodiscard]] std::string text() const { return (host.empty() ? "*" : host) + path; }
  // A form that is equal for all spellings of a path, such as /a:b and /a%3Ab. Requests are matched
  // against it.
  [[nodiscard]] std::string canonical() const;
};

// TLS from the HTTP load balancer to the instances.
struct BackendTls {
  std::string server_name{};  // sent as SNI, and required in the certificate
  std::string ca{};           // PEM; empty: the node's CA certificates
  bool verify = true;
  bool operator==(const BackendTls&) const = default;
};

// The port of a service IP if the workload has `port: auto`.
inline constexpr std::uint16_t kDefaultServicePort = 80;
inline constexpr std::uint32_t kDefaultWeight = 10;
inline constexpr std::uint32_t kWeightMax = 256;  // HAProxy's limit

struct ServiceSpec {
  std::string name;                       // empty: the workload's name
  std::uint32_t weight = kDefaultWeight;  // of each instance
  Balance balance = Balance::RoundRobin;
  bool address = false;    // the service has a service IP
  std::uint16_t port = 0;  // port at the service IP; 0: the workload's port, or 80 if that is auto
  std::vector<HttpRoute> routes;
  HttpVersion protocol = HttpVersion::Http1;
  Duration slow_start{0};
  // The minimum time from an instance's removal from the service list to its stop signal.
  Duration drain = std::chrono::seconds(2);
  // The members below exist since 0.10.
  Sticky sticky = Sticky::None;
  std::optional<BackendTls> tls{};
  std::uint16_t listen = 0;         // TCP port on the load balancers; 0: none
  bool publish_not_ready = false;   // list unready instances in DNS and templates
  NamedPorts ports{};               // ports at the service IP that differ from the workload's
  std::vector<std::string> tags{};  // since 0.10
  // These two exist since 0.11.
  Threshold outlier_threshold{};  // by how much an endpoint's failure rate may exceed the others'
  Threshold loss_threshold{};     // rate of failed connections from other nodes
  bool operator==(const ServiceSpec&) const = default;
};

// Only a Ready endpoint gets new connections. Connections to an endpoint on a failed node are
// closed.
enum class EndpointState { Ready, Starting, NotReady, Backoff, Stopping, Standby, NodeFailed };
[[nodiscard]] std::string_view to_text(EndpointState state);  // "ready", "not-ready", ...

// For an instance, its InstanceId. For any other endpoint, a hash with the highest bit set.
using EndpointId = std::uint64_t;
inline constexpr EndpointId kNotAnInstance = EndpointId{1} << 63;

[[nodiscard]] inline EndpointId registered_endpoint_id(const NodeName& node, std::string_view id) {
  return kNotAnInstance | fnv1a64(registration_key(node, id));
}

struct Endpoint {
  std::string workload;  // for a registered endpoint: the name of its service
  NodeName node;         // empty for an external endpoint
  Address address;
  std::uint32_t weight = kDefaultWeight;
  EndpointState state = EndpointState::Ready;
  // ShutdownNotice::return_within_ms of a restarting agent. The node may be absent from gossip for
  // this long.
  std::uint32_t return_within_ms = 0;
  NamedPorts ports{};  // see Placement::ports
  std::optional<std::uint32_t> index{};
  SharedOptional<ListedRegistration> registered{};
  bool timed_out = false;  // with NotReady: InstanceStatus::timed_out; since 0.12
  bool operator==(const Endpoint&) const = default;
  // The port with this name, or the main port for an empty name. Returns 0 if there is no such
  // port.
  [[nodiscard]] std::uint16_t port_named(std::string_view name) const;
};

struct WorkloadTags {  // the tags of all endpoints of a workload, packed (base/text_list.h)
  std::string workload;
  std::string tags{};
  std::string meta{};  // the workload's labels
  bool operator==(const WorkloadTags&) const = default;
};

// The combined settings of all workloads of one service.
struct ServiceSettings {
  std::uint16_t port = 0;  // the port of every instance; 0: each instance has its own
  // The number of the service IP within an agent's services.range; 0: the service has no service
  // IP.
  std::uint32_t address_number = 0;
  std::uint16_t address_port = 0;
  Balance balance = Balance::RoundRobin;
  HttpVersion protocol = HttpVersion::Http1;
  Duration slow_start{0};
  std::vector<HttpRoute> routes{};  // sorted
  Sticky sticky = Sticky::None;
  std::optional<BackendTls> tls{};
  std::uint16_t listen = 0;
  bool publish_not_ready = false;
  NamedPorts ports{};  // all ports except the main port, with their numbers at the service IP
  std::vector<WorkloadTags> tagged{};  // sorted by workload; only workloads with tags or labels
  Threshold outlier_threshold{};
  // The longest stopGracePeriod, if the service has `routes` or `listen`; 0: the default.
  Duration stop_grace{0};
  bool operator==(const ServiceSettings&) const = default;
};

struct Service {
  ServiceSettings terms;
  CowMap<EndpointId, Endpoint> endpoints{};
  bool operator==(const Service&) const = default;
};
using Services = CowMap<std::string, Service>;

// Returns the endpoint's tags. For an endpoint of a workload, the first tag is the workload's name.
// The views point into the arguments.
[[nodiscard]] std::vector<std::string_view> tags_of(const ServiceSettings& terms,
                                                    const Endpoint& endpoint);
[[nodiscard]] bool has_tag(const ServiceSettings& terms, const Endpoint& endpoint,
                           std::string_view tag);  // ignores case
[[nodiscard]] std::string_view meta_of(const ServiceSettings& terms,
                                       const Endpoint& endpoint);  // packed

// A built-in service that lists the exporters of all HTTP load balancers, for Prometheus. No
// workload may use this name.
inline constexpr std::string_view kRouterService = "muster-router";

struct GoneEndpoint {
  std::string service;
  EndpointId id = 0;
  bool operator==(const GoneEndpoint&) const = default;
};
// Sent by the coordinator to agents: one update when the agent registers, then the
// changes.
struct ServiceUpdate {
  bool whole = false;  // the list is complete, so anything not in it has been removed
  Services changed{};  // each with all its settings, but only with new or changed endpoints
  std::vector<GoneEndpoint> gone{};
  std::vector<std::string> ended{};
  bool operator==(const ServiceUpdate&) const = default;
};
// The minimum time between two updates.
inline constexpr Duration kServiceUpdateInterval = std::chrono::milliseconds(250);

// --- drains: an instance gets its stop signal only when no node sends it traffic any more ---
//
// The instance's agent sends DrainRequests. The coordinator asks every node with a load balancer or
// service IPs, and sends DrainsDone when all of them have confirmed or are unreachable.

inline constexpr std::size_t kDrainsAtOnceMax = 10'000;  // in one frame

struct Drain {
  std::uint64_t id = 0;  // chosen by the sender of the frame, and never reused on its stream
  InstanceId instance = 0;
  std::string service;
  Address address;     // with the instance's main port
  NamedPorts ports{};  // all named ports of the instance
  bool via_router = false;
  bool via_service_ip = false;
  bool operator==(const Drain&) const = default;
};
struct DrainId {
  std::uint64_t id = 0;
  bool operator==(const DrainId&) const = default;
};
struct DrainRequests {  // agent to coordinator: all drains on the node, on every change
  std::vector<Drain> items{};
  bool operator==(const DrainRequests&) const = default;
};
struct DrainQuestions {  // coordinator to agent: the drains it has not confirmed, by ascending ID
  std::vector<Drain> items{};
  bool operator==(const DrainQuestions&) const = default;
};
struct DrainAnswers {  // agent to coordinator: confirms all drains up to `latest`, except `open`
  std::uint64_t latest = 0;
  std::vector<DrainId> open{};
  bool operator==(const DrainAnswers&) const = default;
};
struct DrainsDone {  // coordinator to agent, with the IDs from the agent's DrainRequests
  std::vector<DrainId> items{};
  bool operator==(const DrainsDone&) const = default;
};

}  // namespace muster
