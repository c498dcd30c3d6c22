#include "failover/state/limits.h"

#include <algorithm>
#include <string>

#include "base/wire/spec_size.h"
#include "failover/state/workload_index.h"

namespace muster::failover {
namespace {

tl::unexpected<Error> over_limit(const std::string& limit, const std::string& remedy) {
  return fail(Code::Exhausted, limit + ": " + remedy + "; nothing was changed");
}

std::string in_mebibytes(std::uint64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

// True if `total` grows beyond `limit` when one part of it changes from `before` to `after`.
bool grows_beyond(std::uint64_t limit, std::uint64_t total, std::uint64_t before,
                  std::uint64_t after) {
  return after > before && total + (after - before) > limit;
}

// `sizes` describes one workload, or all workloads together.
template <class Sizes>
std::uint64_t service_list_bytes(const ClusterState& state, const Sizes& sizes) {
  return sizes.service_bytes + sizes.service_bytes_per_node * state.nodes.size();
}

}  // namespace

Status check_workload_limits(const ClusterState& state, const WorkloadSpec& spec,
                             std::uint32_t replicas) {
  const WorkloadIndex& index = state.workload_index;
  const auto known = state.workloads.find(spec.name);
  const bool is_new = known == state.workloads.end();
  if (is_new && state.workloads.size() >= kClusterWorkloadsMax) {
    return over_limit(
        "a cluster has at most " + std::to_string(kClusterWorkloadsMax) + " workloads",
        "stop one first");
  }
  const WorkloadShare before =
      is_new ? WorkloadShare{} : share_of(known->second.spec, known->second.replicas());
  const WorkloadShare after = share_of(spec, replicas);
  if (grows_beyond(kClusterReplicasMax, index.replicas, before.replicas, after.replicas)) {
    return over_limit("all workloads together have at most " + std::to_string(kClusterReplicasMax) +
                          " instances, and have " + std::to_string(index.replicas) + " now",
                      "scale another workload down first");
  }
  if (grows_beyond(kSpecBytesMax, index.spec_bytes, is_new ? 0 : index.spec_bytes_of.at(spec.name),
                   encoded_size(spec).stored_bytes())) {
    return over_limit(
        "the specs of all workloads together have at most " + in_mebibytes(kSpecBytesMax),
        "stop a large workload, or move long values into a config set");
  }
  const std::uint64_t listed_before = service_list_bytes(state, before);
  const std::uint64_t listed_after = service_list_bytes(state, after);
  return listed_after > listed_before
             ? check_service_list_limit(state, listed_after - listed_before)
             : Status();
}

std::uint64_t listed_bytes(const Registration& service) {
  constexpr std::uint64_t kServiceAndEndpointBytes = 768;
  return kServiceAndEndpointBytes + service.id.size() + service.name.size() +
         2 * service.host.size() + service.tags.size() + service.meta.size() +
         service.tagged_addresses.size();
}

std::uint64_t listed_bytes(const CheckSpec& check) {
  if (!check.registered) return 0;
  constexpr std::uint64_t kFieldBytes = 32;
  const CheckRegistration& texts = *check.registered;
  return kFieldBytes + kCheckMessageBytesMax + texts.id.size() + texts.name.size() +
         texts.notes.size();
}

Status check_service_list_limit(const ClusterState& state, std::uint64_t more_bytes) {
  if (service_list_bytes(state, state.workload_index) + state.registered_bytes + more_bytes <=
      kServiceListBytesMax)
    return {};
  return over_limit("the list of all services, routes and endpoints has at most " +
                        in_mebibytes(kServiceListBytesMax),
                    "remove routes, or instances that have a port");
}

Status check_file_list_limit(const ClusterState& state, const SetVersion& version) {
  if (state.workload_index.file_list_bytes + file_list_bytes(version) <= kFileListBytesMax)
    return {};
  return over_limit("the file lists of all versions of all config sets have at most " +
                        in_mebibytes(kFileListBytesMax),
                    "delete a config set first");
}

Status check_node_limit(const ClusterState& state, const NodeName& node) {
  if (state.nodes.size() < kClusterNodesMax || state.nodes.contains(node)) return {};
  return over_limit("a cluster has at most " + std::to_string(kClusterNodesMax) + " nodes",
                    "`muster node forget` removes dead ones");
}

Status check_placement_limit(std::size_t placements) {
  if (placements < kPlacementRecordsMax) return {};
  return fail(Code::Exhausted, "the cluster has " + std::to_string(kPlacementRecordsMax) +
                                   " instances on record, which is the limit");
}

}  // namespace muster::failover
