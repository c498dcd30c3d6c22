// What is a service, and where is it ready?
//
// Plain values: what a workload says of its service, and what the coordinator tells every agent of
// all of them (docs/SERVICES.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/cow_map.h"
#include "base/ids.h"
#include "base/model/registration.h"
#include "base/shared_optional.h"
#include "base/time.h"
#include "base/traffic.h"

namespace muster {

inline constexpr std::uint32_t kServicesSince = 8;  // kStateVersion
// kStateVersion: named ports, instance indexes, options of routes, directories and validateFiles.
inline constexpr std::uint32_t kSitesSince = 11;

// kStateVersion: manifests in one command, confirmed drains, stopSignal, killMode, templates in
// env, the protocol and certificate of a route, and transactions of keys.
inline constexpr std::uint32_t kReleasesSince = 12;

enum class Balance { RoundRobin, LeastConnections, IpHash };
[[nodiscard]] std::string_view to_text(Balance balance);  // "round-robin", ...

// In which a router speaks to copies.
enum class HttpVersion { Http1, Http2 };
[[nodiscard]] std::string_view to_text(HttpVersion version);  // "http1", "http2"

enum class RouteProtocol { OfService, Http1, Http2 };
[[nodiscard]] std::string_view to_text(RouteProtocol protocol);  // "default", "http1", "http2"

enum class Sticky { None, Cookie };
[[nodiscard]] std::string_view to_text(Sticky sticky);  // "none", "cookie"

struct NamedPort {
  std::string name;
  std::uint16_t port = 0;  // in a spec, 0 is auto
  auto operator<=>(const NamedPort&) const = default;
};
using NamedPorts = std::vector<NamedPort>;
[[nodiscard]] const NamedPort* find_port(const NamedPorts& ports, std::string_view name);

// What the HTTP load balancer does with the requests of one route.
struct RouteOptions {
  bool redirect_to_https = false;
  std::string rewrite{};  // replaces the route's path; empty: the path stays
  std::map<std::string, std::string> request_headers{};  // an empty value removes the header
  std::map<std::string, std::string> response_headers{};
  Duration timeout{0};               // for a silent instance; 0: the default
  std::vector<std::string> allow{};  // client networks; empty: all
  std::string port{};                // a named port; empty: the main port
  // These two: since kReleasesSince.
  RouteProtocol protocol = RouteProtocol::OfService;
  std::string certificate{};  // the secret with its certificate and key; empty: none
  auto operator<=>(const RouteOptions&) const = default;
};

struct HttpRoute {
  std::string host;        // in lower case; "*.example": one label for the star; empty: any
  std::string path = "/";  // whole segments; no slash at the end of a longer one
  RouteOptions options{};
  auto operator<=>(const HttpRoute&) const = default;
  [[nodiscard]] std::string text() const { return (host.empty() ? "*" : host) + path; }
  // Equal for all spellings of a path, such as /a:b and /a%3Ab. Requests are matched by it.
  [[nodiscard]] std::string canonical() const;
};

// TLS from the HTTP load balancer to the instances.
struct BackendTls {
  std::string server_name{};  // sent as SNI, and required in the certificate
  std::string ca{};           // PEM; empty: the node's CA certificates
  bool verify = true;
  bool operator==(const BackendTls&) const = default;
};

inline constexpr std::uint16_t kDefaultServicePort = 80;  // of a service IP, with `port: auto`
inline constexpr std::uint32_t kWeightUsual = 10;
inline constexpr std::uint32_t kWeightMax = 256;  // HAProxy's own

struct ServiceSpec {
  std::string name;                     // empty: the workload's
  std::uint32_t weight = kWeightUsual;  // of each copy
  Balance balance = Balance::RoundRobin;
  bool address = false;    // it has a virtual one
  std::uint16_t port = 0;  // of that address; 0: the workload's, and 80 where that is auto
  std::vector<HttpRoute> routes;
  HttpVersion protocol = HttpVersion::Http1;
  Duration slow_start{0};
  Duration drain = std::chrono::seconds(2);  // at least, from leaving the list to the stop signal
  // All below: since kSitesSince.
  Sticky sticky = Sticky::None;
  std::optional<BackendTls> tls{};
  std::uint16_t listen = 0;         // TCP port on the load balancers; 0: none
  bool publish_not_ready = false;   // in DNS and templates
  NamedPorts ports{};               // of the service IP, where they differ from the workload's
  std::vector<std::string> tags{};  // since kCatalogSince
  // These two: since kTrafficSince.
  Threshold outlier_threshold{};  // failed requests, above the share of its siblings
  Threshold loss_threshold{};     // failed connections of other nodes
  bool operator==(const ServiceSpec&) const = default;
};

// Only one that is Ready gets new connections. Those to one on a failed node are ended.
enum class EndpointState { Ready, Starting, NotReady, Backoff, Stopping, Standby, NodeFailed };
[[nodiscard]] std::string_view to_text(EndpointState state);  // "ready", "not-ready", ...

// The instance of a copy; of any other endpoint a digest, with the highest bit.
using EndpointId = std::uint64_t;
inline constexpr EndpointId kNoCopy = EndpointId{1} << 63;

[[nodiscard]] inline EndpointId registered_endpoint_id(const NodeName& node, std::string_view id) {
  return kNoCopy | fnv1a64(registration_key(node, id));
}

struct Endpoint {
  std::string workload;  // of a registered one: the name of its service
  NodeName node;         // empty: it is external
  Address address;
  std::uint32_t weight = kWeightUsual;
  EndpointState state = EndpointState::Ready;
  // Parting::return_within_ms of an agent that restarts: for so long gossip may miss it.
  std::uint32_t return_within_ms = 0;
  NamedPorts ports{};  // Placement::ports
  std::optional<std::uint32_t> index{};
  SharedOptional<ListedRegistration> registered{};
  bool operator==(const Endpoint&) const = default;
  // The port with this name; the main port for an empty name. 0: it has none.
  [[nodiscard]] std::uint16_t port_named(std::string_view name) const;
};

struct WorkloadTags {  // of all its endpoints; packed (base/text_list.h)
  std::string workload;
  std::string tags{};
  std::string meta{};  // its labels
  bool operator==(const WorkloadTags&) const = default;
};

// What the workloads of one service say together.
struct ServiceTerms {
  std::uint16_t port = 0;  // of every copy; 0: each has its own
  // Its virtual address is the one of this number in an agent's services.range; 0: it has none.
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
  NamedPorts ports{};  // all but the main port, each with its number at the service IP
  std::vector<WorkloadTags> tagged{};  // by workload; only those that have tags or labels
  Threshold outlier_threshold{};
  Duration stop_grace{0};  // the longest stopGracePeriod, with `routes` or `listen`; 0: the default
  bool operator==(const ServiceTerms&) const = default;
};

struct Service {
  ServiceTerms terms;
  CowMap<EndpointId, Endpoint> endpoints{};
  bool operator==(const Service&) const = default;
};
using Services = CowMap<std::string, Service>;

// Those of a workload's endpoint begin with the workload's name. They point into the arguments.
[[nodiscard]] std::vector<std::string_view> tags_of(const ServiceTerms& terms,
                                                    const Endpoint& endpoint);
[[nodiscard]] bool has_tag(const ServiceTerms& terms, const Endpoint& endpoint,
                           std::string_view tag);  // in any case
[[nodiscard]] std::string_view meta_of(const ServiceTerms& terms,
                                       const Endpoint& endpoint);  // packed

// Built in: the exporters of all routers, for Prometheus. No workload may take the name.
inline constexpr std::string_view kRouterService = "muster-router";

struct GoneEndpoint {
  std::string service;
  EndpointId id = 0;
  bool operator==(const GoneEndpoint&) const = default;
};
// Coordinator to agents of kServicesSince: one after each registration, then what changes.
struct ServiceUpdate {
  bool whole = false;  // what is not here has ended
  Services changed{};  // with all their terms, and with those endpoints that are new or other
  std::vector<GoneEndpoint> gone{};
  std::vector<std::string> ended{};
  bool operator==(const ServiceUpdate&) const = default;
};
inline constexpr Duration kServiceNewsEvery = std::chrono::milliseconds(250);  // at most

// --- drains: an instance is signalled only when no node sends it traffic any more ---
//
// Its agent sends DrainRequests. The coordinator asks every node with a load balancer or service
// IPs, and sends DrainsDone when all of them have confirmed or are unreachable.

inline constexpr std::size_t kDrainsAtOnceMax = 10'000;  // in one frame

struct Drain {
  std::uint64_t id = 0;  // chosen by the sender of the frame, and never reused on its stream
  InstanceId instance = 0;
  std::string service;
  Address address;     // of the instance's main port
  NamedPorts ports{};  // all of its named ports
  bool via_router = false;
  bool via_service_ip = false;
  bool operator==(const Drain&) const = default;
};
struct DrainId {
  std::uint64_t id = 0;
  bool operator==(const DrainId&) const = default;
};
struct DrainRequests {  // agent to coordinator: all of its node, when they change
  std::vector<Drain> items{};
  bool operator==(const DrainRequests&) const = default;
};
struct DrainQuestions {  // coordinator to agent: those that it has not confirmed, by ascending id
  std::vector<Drain> items{};
  bool operator==(const DrainQuestions&) const = default;
};
struct DrainAnswers {  // agent to coordinator: it confirms all up to `latest`, except `open`
  std::uint64_t latest = 0;
  std::vector<DrainId> open{};
  bool operator==(const DrainAnswers&) const = default;
};
struct DrainsDone {  // coordinator to agent, with the ids of its DrainRequests
  std::vector<DrainId> items{};
  bool operator==(const DrainsDone&) const = default;
};

}  // namespace muster
