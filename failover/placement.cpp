#include "failover/placement.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "failover/unit_owner.h"
#include "workloads/node_limits.h"
#include "workloads/unit_name.h"
#include "workloads/workload_check.h"

namespace muster::failover {
namespace {

std::string label_of(const NodeInfo& node, const std::string& label) {
  if (label == "node") return node.name;
  if (label == "zone") return node.zone;
  const auto found = node.labels.find(label);
  return found == node.labels.end() ? std::string() : found->second;
}

// As far as can be told here: what number a name has is known on the node alone.
bool runs_as_root(const WorkloadSpec& spec) {
  if (spec.driver == "systemd") return !spec.dynamic_user;
  return spec.user.empty() || spec.user == "root" || workloads::user_number(spec.user) == 0U;
}

struct Load {  // 64 bits for both: a sum of what outsiders wrote must not wrap
  std::uint64_t cpu_millis = 0;
  std::uint64_t memory_bytes = 0;
  std::uint32_t copies = 0;
};

// A copy that has done its work holds neither its port nor its resources any more.
bool holds(const Placement& placement, const NodeName& node) {
  return placement.node == node && !placement.lost && placement.status.phase != Phase::Done;
}

Load load_of(const ClusterState& state, const NodeName& node) {
  Load load;
  for (const auto& [id, placement] : state.placements) {
    if (!holds(placement, node)) continue;
    load.cpu_millis += placement.resources.cpu_millis;
    load.memory_bytes += placement.resources.memory_bytes;
    ++load.copies;
  }
  return load;
}

using Neighbours = std::pair<std::uint32_t, std::uint32_t>;  // copies in a node's zone, and on it

struct Spread {
  std::map<std::string, std::uint32_t> in_zone;
  std::map<NodeName, std::uint32_t> on_node;

  void add(const ClusterState& state, const NodeName& name) {
    ++on_node[name];
    const auto node = state.nodes.find(name);
    if (node != state.nodes.end()) ++in_zone[node->second.info.zone];
  }
  Neighbours around(const NodeInfo& node) { return {in_zone[node.zone], on_node[node.name]}; }
};

std::uint64_t per_mille(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : part * 1000 / whole;
}

// What its driver would need and is not there.
std::optional<std::string> cannot_run(const ClusterState& state, const NodeInfo& node,
                                      const WorkloadSpec& spec) {
  const std::vector<std::string>& drivers = node.drivers;
  if (spec.driver != "process" &&
      std::find(drivers.begin(), drivers.end(), spec.driver) == drivers.end()) {
    return "it does not have the driver " + spec.driver;
  }
  if (!spec.unit.empty() && !workloads::is_template(spec.unit)) {
    if (const InstanceId owner = owner_of(state, node.name, spec.unit); owner != 0) {
      return spec.unit + " is instance " + std::to_string(owner) + " of " +
             state.placements.at(owner).workload +
             " there: only of a template, such as web@.service, a node runs several";
    }
  }
  for (const char* const limit : workloads::kLimitNames) {
    // systemd and podman see to those of their copies themselves.
    if (spec.driver != "process" || !workloads::sets_limit(spec.limits, limit)) continue;
    const std::optional<std::string> why = workloads::why_unkept(node, limit);
    if (why) return "it cannot keep limits." + std::string(limit) + ": " + *why;
  }
  return std::nullopt;
}

}  // namespace

std::optional<Rejection> reject(const ClusterState& state, const NodeRecord& node,
                                const WorkloadSpec& spec) {
  const auto no = [&](std::string reason) { return Rejection{node.info.name, std::move(reason)}; };
  if (node.state != NodeState::Alive) return no("it is " + std::string(to_text(node.state)));
  if (node.leaves()) return no("it is leaving");
  if (!node.info.takes_workloads) return no("it takes no workloads");
  if (node.cut_off) return no("its agent is not registered with the coordinator");
  if (!node.info.takes_root_workloads && runs_as_root(spec)) {
    return no(spec.driver == "systemd"
                  ? "it takes no units that may run as root, only commands with dynamicUser"
                  : "it takes no workloads that run as root: set user");
  }
  if (node.info.state_version < read_since(spec)) {
    return no("it runs muster " + node.info.version + ", which does not know all of its settings");
  }
  if (auto why = cannot_run(state, node.info, spec)) return no(std::move(*why));
  for (const Constraint& constraint : spec.constraints) {
    const std::string value = label_of(node.info, constraint.label);
    if ((value == constraint.value) == constraint.equal) continue;
    return no("constraint " + to_text(constraint) + " is not met: it is \"" + value + "\"");
  }
  if (spec.port != 0) {
    for (const auto& [id, placement] : state.placements) {
      if (!holds(placement, node.info.name) || placement.port != spec.port) continue;
      return no("port " + std::to_string(spec.port) + " is taken by instance " +
                std::to_string(id) + " of " + placement.workload);
    }
  }
  const Resources& capacity = node.info.capacity;
  const Load used = load_of(state, node.info.name);
  if (used.cpu_millis + spec.resources.cpu_millis > capacity.cpu_millis) {
    return no("cpu: " + std::to_string(spec.resources.cpu_millis) + "m wanted, " +
              std::to_string(used.cpu_millis) + "m of " + std::to_string(capacity.cpu_millis) +
              "m are reserved");
  }
  if (spec.resources.memory_bytes > capacity.memory_bytes ||
      used.memory_bytes > capacity.memory_bytes - spec.resources.memory_bytes) {
    return no("memory: " + std::to_string(spec.resources.memory_bytes >> 20) + " MiB wanted, " +
              std::to_string(used.memory_bytes >> 20) + " of " +
              std::to_string(capacity.memory_bytes >> 20) + " MiB are reserved");
  }
  return std::nullopt;
}

Choice choose_node(const ClusterState& state, const WorkloadSpec& spec,
                   const std::vector<NodeName>& given_up_on) {
  Choice choice;
  using Score =
      std::tuple<std::ptrdiff_t, Neighbours, Neighbours, std::uint64_t, std::uint32_t, NodeName>;
  std::optional<Score> best;
  // Copies of the present revision count first: they are the ones that a roll-out leaves.
  Spread present;
  Spread all;
  const auto record = state.workloads.find(spec.name);
  for (const auto& [id, placement] : state.placements) {
    if (placement.workload != spec.name || placement.lost) continue;
    all.add(state, placement.node);
    if (record == state.workloads.end() || placement.revision == record->second.revision) {
      present.add(state, placement.node);
    }
  }
  for (const auto& [name, node] : state.nodes) {
    if (auto no = reject(state, node, spec)) {
      choice.rejected.push_back(std::move(*no));
      continue;
    }
    const Load load = load_of(state, name);
    const std::uint64_t reserved =
        std::max(per_mille(load.cpu_millis, node.info.capacity.cpu_millis),
                 per_mille(load.memory_bytes, node.info.capacity.memory_bytes));
    const Score score{std::count(given_up_on.begin(), given_up_on.end(), name),
                      present.around(node.info),
                      all.around(node.info),
                      reserved,
                      load.copies,
                      name};
    if (best && *best < score) continue;
    best = score;
    choice.node = name;
    const auto [in_zone, on_node] = std::get<1>(score);
    choice.reason = std::to_string(in_zone) + " copies in zone \"" + node.info.zone + "\", " +
                    std::to_string(on_node) + " on " + name + ", " + std::to_string(reserved / 10) +
                    " % reserved";
  }
  return choice;
}

}  // namespace muster::failover
