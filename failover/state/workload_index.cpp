#include "failover/state/workload_index.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/model/floating_ip.h"
#include "base/wire/spec_size.h"

namespace muster::failover {
namespace {

// Sizes in the service list. A service or a route counts as more than its real size, because a
// frame holds only a limited number of short elements. An endpoint has a node name and an address
// in addition to its workload's name.
constexpr std::uint64_t kListEntryBytes = 256;
constexpr std::uint64_t kEndpointBytes = 136;
constexpr std::uint64_t kElementBytes = 64;  // a named port, a header or a network

std::uint64_t listed_bytes(const HttpRoute& route) {
  const RouteOptions& options = route.options;
  std::uint64_t bytes = kListEntryBytes + route.host.size() + route.path.size() +
                        options.rewrite.size() + options.allow.size() * kElementBytes;
  for (const auto* headers : {&options.request_headers, &options.response_headers}) {
    for (const auto& [name, value] : *headers) bytes += kElementBytes + name.size() + value.size();
  }
  return bytes;
}

std::string service_claim(std::string_view service) { return "service " + std::string(service); }

std::vector<std::string> claims_of(const WorkloadSpec& spec) {
  std::vector<std::string> claims;
  if (const std::string_view service = service_of(spec); !service.empty())
    claims.push_back(service_claim(service));
  for (const IpAddress& ip : floating_ips(spec)) claims.push_back("ip " + ip.text());
  if (!spec.service) return claims;
  for (const HttpRoute& route : spec.service->routes)
    claims.push_back("route " + route.canonical());
  if (spec.service->listen != 0) claims.push_back("listen " + std::to_string(spec.service->listen));
  return claims;
}

void add_to_index(WorkloadIndex& index, const std::string& name, const WorkloadRecord& record) {
  const WorkloadShare share = share_of(record.spec, record.replicas());
  index.replicas += share.replicas;
  index.service_bytes += share.service_bytes;
  index.service_bytes_per_node += share.service_bytes_per_node;
  for (const std::string& claim : claims_of(record.spec)) {
    std::vector<std::string>& owners = index.claims[claim];
    owners.insert(std::lower_bound(owners.begin(), owners.end(), name), name);
  }
}

void remove_from_index(WorkloadIndex& index, const std::string& name,
                       const WorkloadRecord& record) {
  const WorkloadShare share = share_of(record.spec, record.replicas());
  index.replicas -= share.replicas;
  index.service_bytes -= share.service_bytes;
  index.service_bytes_per_node -= share.service_bytes_per_node;
  for (const std::string& claim : claims_of(record.spec)) {
    std::vector<std::string>& owners = index.claims[claim];
    owners.erase(std::lower_bound(owners.begin(), owners.end(), name));
    if (owners.empty()) index.claims.erase(claim);
  }
}

// Returns 0 if there is no such workload.
std::uint64_t largest_spec_bytes(const ClusterState& state, const std::string& name) {
  const auto record = state.workloads.find(name);
  if (record == state.workloads.end()) return 0;
  std::uint64_t largest = 0;
  const auto count = [&](const WorkloadSpec& spec) {
    largest = std::max(largest, encoded_size(spec).stored_bytes());
  };
  count(record->second.spec);
  for (const FormerSpec& former : record->second.former) count(former.spec);
  if (const auto kept = state.revisions.find(name); kept != state.revisions.end()) {
    for (const Revision& revision : kept->second.past) count(revision.spec);
  }
  return largest;
}

void recount_spec_bytes(ClusterState& state, const std::string& name) {
  WorkloadIndex& index = state.workload_index;
  const std::uint64_t bytes = largest_spec_bytes(state, name);
  index.spec_bytes += bytes - std::exchange(index.spec_bytes_of[name], bytes);
  if (bytes == 0) index.spec_bytes_of.erase(name);
}

std::uint64_t file_list_bytes_of(const ConfigSet& set) {
  std::uint64_t bytes = 0;
  for (const SetVersion& version : set.versions) bytes += file_list_bytes(version);
  return bytes;
}

}  // namespace

WorkloadShare share_of(const WorkloadSpec& spec, std::uint32_t replicas) {
  WorkloadShare share;
  if (!spec.on_every_node) share.replicas = std::max(replicas, spec.scale ? spec.scale->max : 0);
  if (service_of(spec).empty()) return share;
  const std::uint64_t ports = spec.named_ports.size() * kElementBytes;
  const std::uint64_t endpoint = kEndpointBytes + spec.name.size() + ports;
  share.service_bytes = kListEntryBytes + ports + share.replicas * endpoint;
  if (spec.on_every_node) share.service_bytes_per_node = endpoint;
  for (const Address& address : spec.external)
    share.service_bytes += endpoint + address.host.size();
  if (!spec.labels.empty() || (spec.service && !spec.service->tags.empty()))
    share.service_bytes += kElementBytes + spec.name.size();
  for (const auto& [name, value] : spec.labels)
    share.service_bytes += name.size() + value.size() + 2;
  if (!spec.service) return share;
  for (const std::string& tag : spec.service->tags) share.service_bytes += tag.size() + 1;
  for (const HttpRoute& route : spec.service->routes) share.service_bytes += listed_bytes(route);
  if (spec.service->tls) share.service_bytes += kListEntryBytes + spec.service->tls->ca.size();
  return share;
}

std::uint64_t file_list_bytes(const SetVersion& version) {
  std::uint64_t bytes = version.comment.size();
  for (const auto& [name, sha256] : version.files) bytes += name.size() + sha256.size();
  for (const FileMode& file : version.modes) bytes += file.name.size();
  return bytes;
}

void index_workloads(ClusterState& state) {
  WorkloadIndex& index = state.workload_index;
  std::set<std::string> changed;
  const auto note = [&](const auto* entry) {
    if (entry != nullptr) changed.insert(entry->first);
  };
  state.workloads.changes_since(index.workloads, [&](const auto* was, const auto* is) {
    if (was != nullptr) remove_from_index(index, was->first, was->second);
    if (is != nullptr) add_to_index(index, is->first, is->second);
    // Most changes of a record are steps of its rollout, which leave its specs unchanged.
    if (was != nullptr && is != nullptr && was->second.spec == is->second.spec &&
        was->second.former == is->second.former)
      return;
    note(was);
    note(is);
  });
  state.revisions.changes_since(index.revisions, [&](const auto* was, const auto* is) {
    note(was);
    note(is);
  });
  for (const std::string& name : changed) recount_spec_bytes(state, name);
  state.sets.changes_since(index.sets, [&](const auto* was, const auto* is) {
    if (was != nullptr) index.file_list_bytes -= file_list_bytes_of(was->second);
    if (is != nullptr) index.file_list_bytes += file_list_bytes_of(is->second);
  });
  index.workloads = state.workloads;
  index.revisions = state.revisions;
  index.sets = state.sets;
}

const std::vector<std::string>& workloads_of_service(const ClusterState& state,
                                                     std::string_view service) {
  static const std::vector<std::string> none;
  const auto& claims = state.workload_index.claims;
  const auto found = claims.find(service_claim(service));
  return found == claims.end() ? none : found->second;
}

std::set<std::string> workloads_with_same_claims(const ClusterState& state,
                                                 const WorkloadSpec& spec) {
  const auto& claims = state.workload_index.claims;
  std::set<std::string> others;
  for (const std::string& claim : claims_of(spec)) {
    if (const auto found = claims.find(claim); found != claims.end())
      others.insert(found->second.begin(), found->second.end());
  }
  others.erase(spec.name);
  return others;
}

}  // namespace muster::failover
