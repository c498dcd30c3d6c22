// Presents the lists of services and nodes as Consul's catalog: entries, checks and their JSON.
//
// Pure. All references point into a View. The cluster is the datacenter. An instance of a workload
// has one check, its readiness.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "api/view.h"

namespace muster::agent {

struct CatalogEntry {  // one instance of a service
  const std::string& listed_as;
  const ServiceSettings& terms;
  EndpointId endpoint_id;
  const Endpoint& endpoint;

  [[nodiscard]] std::string id() const;
  [[nodiscard]] const std::string& name() const;
  [[nodiscard]] const std::string& node() const;  // the host, for an external endpoint
};
using VisitEntry = std::function<void(const CatalogEntry&)>;

// Skips services that are registered at a node that has left.
void each_entry(const View& view, const VisitEntry& visit);
void each_entry_of(const View& view, std::string_view service,
                   const VisitEntry& visit);  // ignores letter case
void each_entry_at(const View& view, std::string_view node, const VisitEntry& visit);

// Until the coordinator has sent a node list, the nodes come from gossip and have no metadata or
// checks.
[[nodiscard]] std::vector<NodeName> catalog_nodes(const View& view);
[[nodiscard]] bool is_catalog_node(const View& view, const NodeName& node);
// Returns the node's labels and zone, in the format of unpack_pairs().
[[nodiscard]] std::string_view node_meta(const View& view, const NodeName& node);
[[nodiscard]] std::string node_uuid(const View& view, const NodeName& node);

// Returns registered_node_checks() plus serfHealth, Consul's check that the node is alive.
[[nodiscard]] std::vector<ListedCheck> node_checks(const View& view, const NodeName& node);
[[nodiscard]] std::vector<ListedCheck> own_checks(const View& view, const CatalogEntry& entry);

[[nodiscard]] nlohmann::json consul_node_json(const View& view, const NodeName& node);
[[nodiscard]] nlohmann::json entry_node_json(const View& view, const CatalogEntry& entry);
[[nodiscard]] nlohmann::json consul_service_json(const CatalogEntry& entry);
// `entry` is null for a check of the node itself.
[[nodiscard]] nlohmann::json consul_check_json(const NodeName& node, const ListedCheck& check,
                                               const CatalogEntry* entry);

}  // namespace muster::agent
