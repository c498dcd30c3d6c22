// Services and checks that clients register at an agent, and the node list that accompanies them.
//
// Plain values and pure functions (in service.cpp). The model is that of Consul's catalog. All of
// these exist since 0.10.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/cow_map.h"
#include "base/ids.h"
#include "base/model/probe.h"
#include "base/time.h"

namespace muster {

inline constexpr std::size_t kClusterRegistrationsMax = 20'000;
inline constexpr std::size_t kNodeRegistrationsMax = 1'000;
inline constexpr std::size_t kNodeRegisteredChecksMax = 2'000;
inline constexpr std::size_t kOwnerChecksMax = 32;  // per service, or for the node itself
inline constexpr std::size_t kRegisteredIdBytesMax = 255;
inline constexpr std::size_t kRegisteredNotesBytesMax = 1024;
inline constexpr std::size_t kServiceTagsMax = 128;
inline constexpr std::size_t kServiceTagBytesMax = 2048;
inline constexpr std::size_t kRegistrationBytesMax = 32 << 10;  // all texts together
// The minimum of CheckRegistration::deregister_after, as in Consul. Some clients rely on it: they
// request a shorter time than their service needs to start.
inline constexpr Duration kDeregisterAfterMin = std::chrono::minutes(1);

inline constexpr std::string_view kNodeMaintenanceCheck = "_node_maintenance";
// The service's ID is appended.
inline constexpr std::string_view kServiceMaintenanceCheck = "_service_maintenance:";

// One instance of a service.
struct Registration {
  NodeName node;
  std::string id;      // unique on its node
  std::string name;    // as the client wrote it; see listed_name()
  std::string host{};  // empty: the node's address
  std::uint16_t port = 0;
  // These three are packed (base/text_list.h).
  std::string tags{};
  std::string meta{};
  std::string tagged_addresses{};  // pairs of name and host:port
  std::uint32_t passing_weight = 1;
  std::uint32_t warning_weight = 1;
  bool tag_override = false;  // has no effect; only returned to clients
  bool operator==(const Registration&) const = default;
};
using Registrations = CowMap<std::string, Registration>;  // Keyed by registration_key().
[[nodiscard]] inline std::string registration_key(const NodeName& node, std::string_view id) {
  return node + " " + std::string(id);
}
// Converts a registered name to a muster service name: lower case, with a dash for each character
// that DNS does not allow.
[[nodiscard]] std::string listed_name(std::string_view name);

enum class Health { Passing, Warning, Critical };       // from best to worst
[[nodiscard]] std::string_view to_text(Health health);  // "passing", "warning", "critical"

// The properties of a registered check apart from its probe. A Heartbeat probe represents a TTL
// check: its period is the TTL, and the check's node receives the updates.
struct CheckRegistration {
  NodeName node;
  std::string id;  // unique on its node
  std::string name{};
  std::string notes{};
  std::string service_id{};           // empty: the check applies to the node and all its services
  Health initial = Health::Critical;  // the state until the first result
  // The service is deregistered when the check has failed for this long; 0: never.
  Duration deregister_after{0};
  std::uint32_t failures_before_warning = 0;  // 0: the check goes directly from passing to failing
  // Whether the check only marks maintenance. Such a check never runs, and is critical as long as
  // it exists.
  [[nodiscard]] bool is_maintenance() const {
    return id == kNodeMaintenanceCheck || id.starts_with(kServiceMaintenanceCheck);
  }
  bool operator==(const CheckRegistration&) const = default;
};
// The cluster-wide name of a registered check: "NODE:ID". If the ID has unusual characters, they
// are replaced and a hash is appended.
[[nodiscard]] std::string registered_check_name(const NodeName& node, std::string_view id);
// The ID of the check that marks a service as in maintenance. An empty `service_id` means the node.
[[nodiscard]] std::string maintenance_check_id(std::string_view service_id);

// --- sent to agents ---

struct ListedCheck {
  std::string id;
  std::string name{};
  std::string notes{};
  ProbeKind kind = ProbeKind::Heartbeat;
  Health health = Health::Critical;
  std::string output{};  // the output at the last state change
  bool operator==(const ListedCheck&) const = default;
};

struct ListedRegistration {
  Registration service;
  std::vector<ListedCheck> checks{};
  bool operator==(const ListedRegistration&) const = default;
};

struct ListedNode {
  std::string host;
  std::string meta{};  // the node's labels and zone, packed (base/text_list.h)
  bool alive = true;
  std::vector<ListedCheck> checks{};  // the checks of the node itself
  bool operator==(const ListedNode&) const = default;
};
using ListedNodes = CowMap<NodeName, ListedNode>;  // all nodes that have not left

// Sent by the coordinator to the agents that request the node list. One change may take several
// frames.
struct NodeUpdate {
  bool restart = false;  // the agent clears its list first
  ListedNodes changed{};
  std::vector<NodeName> gone{};
  bool more = false;  // the next frame belongs to the same change
  bool operator==(const NodeUpdate&) const = default;
};
inline constexpr std::size_t kNodesAtOnceMax = 256;  // changed or removed nodes in one frame

}  // namespace muster
