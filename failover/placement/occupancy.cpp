#include "failover/placement/occupancy.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "failover/placement/assignment_list.h"
#include "failover/placement/feasibility.h"
#include "failover/state/limits.h"
#include "failover/state/revisions.h"
#include "workloads/spec/unit_name.h"

namespace muster::failover {
namespace {

constexpr InstanceId kFirstPromised = InstanceId{1} << 63;  // the first ID for promised instances

std::uint64_t per_mille(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : part * 1000 / whole;
}

// Returns the instance on a node that runs the systemd unit of `spec`; null if there is none.
const Placement* unit_owner(const ClusterState& state, const Placements& placements,
                            const WorkloadSpec& spec) {
  if (spec.unit.empty() || workloads::is_template(spec.unit)) return nullptr;
  for (const Placement* placement : placements) {
    const auto workload = state.workloads.find(placement->workload);
    if (workload == state.workloads.end()) continue;
    if (spec_of(workload->second, placement->revision).unit == spec.unit) return placement;
  }
  return nullptr;
}

// The instance of another revision that listens on the Unix socket of `spec`. A new one would take
// the path over, and the old one would remove it when it stops. Several on a node do not listen
// there, nor does one with `port: auto`.
const Placement* socket_owner(const ClusterState& state, const Placements& placements,
                              const WorkloadSpec& spec) {
  const auto socket_of = [](const WorkloadSpec& one) {
    return !one.auto_port && one.readiness && one.readiness->kind == ProbeKind::Tcp
               ? options_of(*one.readiness).file
               : "";
  };
  const auto record =
      socket_of(spec).empty() ? state.workloads.end() : state.workloads.find(spec.name);
  if (record == state.workloads.end() ||
      std::ranges::count(placements, spec.name, &Placement::workload) != 1)
    return nullptr;
  const Placement* const old = *std::ranges::find(placements, spec.name, &Placement::workload);
  const bool is_owner = !is_new(record->second, *old) &&
                        socket_of(spec_of(record->second, old->revision)) == socket_of(spec);
  return is_owner ? old : nullptr;
}

constexpr std::size_t kAutoPorts = kAutoPortLast - kAutoPortFirst + 1;

template <class Visit>
void each_port(const Placement& placement, const Visit& visit) {
  if (placement.port != 0) visit(placement.port);
  for (const NamedPort& one : placement.ports) {
    if (one.port != 0 && one.port != placement.port) visit(one.port);
  }
}

const Placement* port_owner(const Placements& placements, std::uint16_t port) {
  const auto found =
      std::find_if(placements.begin(), placements.end(), [&](const Placement* placement) {
        return placement->port == port ||
               std::ranges::count(placement->ports, port, &NamedPort::port) != 0;
      });
  return found == placements.end() ? nullptr : *found;
}

const Placement* instance_of_workload(const Placements& placements, std::string_view workload) {
  const auto found =
      std::find_if(placements.begin(), placements.end(),
                   [&](const Placement* placement) { return placement->workload == workload; });
  return found == placements.end() ? nullptr : *found;
}

std::string holder_text(const Placement& placement) {
  return (placement.instance >= kFirstPromised ? "the next instance"
                                               : "instance " + std::to_string(placement.instance)) +
         " of " + placement.workload;
}

// An instance that has finished no longer occupies its port or its resources.
bool holds_room(const Placement& placement) {
  const InstanceStatus& status = placement.status;
  const bool only_owes_release = status.phase == Phase::Stopped && status.owes_release;
  return !placement.lost && status.phase != Phase::Done && !only_owes_release;
}

}  // namespace

bool Occupancy::ByRank::operator()(const Load* one, const Load* other) const {
  return one->place->first < other->place->first;
}

void Occupancy::follow(const ClusterState& state) {
  spread_.workload.clear();
  considered_ = 0;
  undo_tentative();
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    if (was != nullptr && is != nullptr) return replace(was->second, is->second);
    was != nullptr ? remove(was->second) : add(is->second);
  });
  state.nodes.changes_since(state_.nodes, [&](const auto* was, const auto* is) {
    follow_node((is != nullptr ? is : was)->first, is != nullptr ? &is->second : nullptr);
  });
  state.workloads.changes_since(state_.workloads, [&](const auto* was, const auto* is) {
    if (was != nullptr) note_rules(was->second, false);
    if (is != nullptr) note_rules(is->second, true);
  });
  next_instance_ = state.next_instance;
  state_.placements = state.placements;
  state_.nodes = state.nodes;
  state_.workloads = state.workloads;
}

void Occupancy::undo_tentative() {
  for (const Placement& placement : promised_) {
    change_load(placement.node, [&](Load& load) { release(load, placement); });
  }
  for (; !swapped_.empty(); swapped_.pop_back()) {
    const auto [was, is] = swapped_.back();
    if (is != nullptr) remove(*is);
    if (was != nullptr) add(*was);
  }
  brakes_.reset();
  for (const Load* load : std::exchange(silent_, {})) load->silent = false;
  silent_in_.clear();
  promised_.clear();
  supposed_.clear();
  added_ = 0;
}

void Occupancy::follow_node(const NodeName& name, const NodeRecord* record) {
  Load& load = loads_[name];
  if (load.open) {
    load.zone->open.erase(&load);
    if (load.zone->open.empty()) zones_.erase(load.node->info.zone);
    open_.erase(load.place);
  }
  closed_.erase(name);
  load.node = record;
  load.unmet = 0;
  load.open = record != nullptr && !why_closed(*record);
  if (load.open) {
    load.place = open_.emplace(Rank{reserved(load), load.placements.size(), name}, &load).first;
    load.zone = &zones_[record->info.zone];
    load.zone->open.insert(&load);
    load.zone->unmet = 0;
  } else if (record != nullptr) {
    closed_.emplace(record->info.name, &load);
  } else if (load.placements.empty()) {
    loads_.erase(name);
  }
}

void Occupancy::note_rules(const WorkloadRecord& record, bool holds) {
  const std::string& name = record.spec.name;
  if (holds) {
    if (record.spec.priority != 0) priorities_.emplace(name, record.spec.priority);
    if (record.unmanaged) unmanaged_.insert(name);
    if (!record.start_failures.empty()) with_start_failures_.emplace(name, &record);
  } else {
    priorities_.erase(name);
    unmanaged_.erase(name);
    with_start_failures_.erase(name);
  }
  const auto keep_apart = [&](const std::string& one, const std::string& from) {
    std::multiset<std::string>& others = apart_[one];
    if (holds) {
      others.insert(from);
    } else if (others.erase(others.find(from)); others.empty()) {
      apart_.erase(one);
    }
  };
  for (const std::string& other : record.spec.anti_affinity) {
    keep_apart(name, other);
    keep_apart(other, name);
  }
}

std::uint64_t Occupancy::reserved(const Load& load) {
  const Resources& capacity = load.node->info.capacity;
  return std::max(per_mille(load.cpu_millis, capacity.cpu_millis),
                  per_mille(load.memory_bytes, capacity.memory_bytes));
}

void Occupancy::hold(Load& load, const Placement& placement) {
  load.cpu_millis += placement.resources.cpu_millis;
  load.memory_bytes += placement.resources.memory_bytes;
  load.assignment_bytes += expanded_assignment_bytes(placement);
  const bool last =
      std::exchange(load.highest, std::max(load.highest, placement.instance)) < placement.instance;
  load.placements.insert(last ? load.placements.end() : place_in(load.placements, placement),
                         &placement);
  each_port(placement, [&](std::uint16_t port) { load.ports.push_back(port); });
}

void Occupancy::release(Load& load, const Placement& placement) {
  load.cpu_millis -= placement.resources.cpu_millis;
  load.memory_bytes -= placement.resources.memory_bytes;
  load.assignment_bytes -= expanded_assignment_bytes(placement);
  load.placements.erase(place_in(load.placements, placement));
  each_port(placement,
            [&](std::uint16_t port) { load.ports.erase(std::ranges::find(load.ports, port)); });
}

template <class Change>
void Occupancy::change_load(const NodeName& node, const Change& change) {
  Load& load = loads_[node];
  if (!load.open) {
    change(load);
    if (load.node == nullptr && load.placements.empty()) loads_.erase(node);
    return;
  }
  auto in_zone = load.zone->open.extract(&load);
  auto entry = open_.extract(load.place);
  change(load);
  std::get<0>(entry.key()) = reserved(load);
  std::get<1>(entry.key()) = load.placements.size();
  load.place = open_.insert(std::move(entry)).position;
  load.zone->open.insert(std::move(in_zone));
}

void Occupancy::follow_spread(const std::string& workload, std::uint64_t revision) const {
  if (spread_.workload == workload && spread_.revision == revision && !workload.empty()) return;
  spread_ = {workload, revision, spread_.stamp + 1, {}};
  for (const Placement* placement : instances_of(workload)) count_in_spread(*placement, true);
}

void Occupancy::count_in_spread(const Placement& placement, bool there) const {
  if (placement.lost || placement.wanted == Wanted::Stop || placement.workload != spread_.workload)
    return;
  const Load* load = loads_.find(placement.node);
  if (load == nullptr || load->node == nullptr) return;
  if (std::exchange(load->spread_stamp, spread_.stamp) != spread_.stamp) load->spread = {};
  const bool wanted = spread_.revision == 0 || placement.revision == spread_.revision;
  for (Count* count : {&load->spread, &spread_.zones[load->node->info.zone]}) {
    there ? ++count->all : --count->all;
    if (wanted) there ? ++count->present : --count->present;
  }
}

void Occupancy::add(const Placement& placement) {
  by_workload_.add(placement);
  count_in_spread(placement, true);
  if (holds_room(placement))
    change_load(placement.node, [&](Load& load) { hold(load, placement); });
}

// Like remove() and add(), but sorts the node only once. Most changes are status reports.
void Occupancy::replace(const Placement& was, const Placement& is) {
  if (!holds_room(was) || !holds_room(is) || was.node != is.node) {
    remove(was);
    return add(is);
  }
  by_workload_.remove(was);
  count_in_spread(was, false);
  by_workload_.add(is);
  count_in_spread(is, true);
  change_load(is.node, [&](Load& load) {
    release(load, was);
    hold(load, is);
  });
}

void Occupancy::remove(const Placement& placement) {
  by_workload_.remove(placement);
  count_in_spread(placement, false);
  if (holds_room(placement))
    change_load(placement.node, [&](Load& load) { release(load, placement); });
}

void Occupancy::suppose(Placement placement) {
  suppose_gone(placement);
  if (placement.instance >= next_instance_) {
    ++added_;
    next_instance_ = placement.instance + 1;
  }
  const Placement& is = supposed_.emplace_back(std::move(placement));
  add(is);
  swapped_.emplace_back(nullptr, &is);
}

void Occupancy::suppose_gone(const Placement& placement) {
  const Placements& placements = instances_of(placement.workload);
  const auto was = place_in(placements, placement);
  if (was == placements.end() || (*was)->instance != placement.instance) return;
  swapped_.emplace_back(*was, nullptr);
  remove(**was);
}

void Occupancy::promise(const WorkloadSpec& spec, const NodeName& node) {
  Placement& placement = promised_.emplace_back();
  placement.instance = kFirstPromised + promised_.size();
  placement.workload = spec.name;
  placement.node = node;
  placement.revision = 0;  // matches no former revision, so spec_of() returns the wanted spec
  placement.port = spec.port;
  placement.ports = spec.named_ports;
  placement.resources = spec.resources;
  change_load(node, [&](Load& load) { hold(load, placement); });
}

void Occupancy::distrust_flapping(const Brakes& brakes, WallTime at) {
  brakes_ = brakes;
  at_ = at;
}

void Occupancy::distrust_silent(const std::set<NodeName>& nodes) {
  for (const NodeName& name : nodes) {
    const Load* load = loads_.find(name);
    if (load == nullptr || !load->open) continue;
    load->silent = true;
    silent_.push_back(load);
    ++silent_in_[load->node->info.zone];
  }
}

bool Occupancy::flaps(const Load& load) const {
  return brakes_ && is_avoided(*load.node, *brakes_, at_);
}

std::vector<const NodeRecord*> Occupancy::closed() const {
  std::vector<const NodeRecord*> nodes;
  nodes.reserve(closed_.size());
  for (const auto& [name, load] : closed_) nodes.push_back(load->node);
  return nodes;
}

const Placement* Occupancy::bad_neighbour(const Load& load, const WorkloadSpec& spec) const {
  const auto apart = apart_.find(spec.name);
  if (apart == apart_.end()) return nullptr;
  for (const Placement* placement : load.placements) {
    if (apart->second.contains(placement->workload)) return placement;
  }
  return nullptr;
}

Occupancy::Obstacle Occupancy::obstacle(const Load& load, const WorkloadSpec& spec) const {
  using Kind = Obstacle::Kind;
  if (const Placement* owner = unit_owner(state_, load.placements, spec))
    return {Kind::Unit, owner};
  if (const Placement* owner = socket_owner(state_, load.placements, spec))
    return {Kind::Socket, owner};
  if (spec.port != 0 || !spec.named_ports.empty()) {
    const auto taken = spec.named_ports.empty()
                           ? std::ranges::find(load.ports, spec.port)
                           : std::ranges::find_if(load.ports, [&](std::uint16_t port) {
                               return has_fixed_port(spec, port);
                             });
    if (taken != load.ports.end()) return {Kind::Port, port_owner(load.placements, *taken), *taken};
  }
  if (load.ports.size() + std::max<std::size_t>(spec.named_ports.size(), spec.auto_port) >
      kAutoPorts)
    return {Kind::AutoPorts};
  if (const Placement* member =
          spec.group ? instance_of_workload(load.placements, spec.name) : nullptr) {
    return {Kind::Member, member};
  }
  if (const Placement* other = bad_neighbour(load, spec)) return {Kind::Neighbour, other};
  const Resources& capacity = load.node->info.capacity;
  if (load.cpu_millis + spec.resources.cpu_millis > capacity.cpu_millis) return {Kind::Cpu};
  if (spec.resources.memory_bytes > capacity.memory_bytes ||
      load.memory_bytes > capacity.memory_bytes - spec.resources.memory_bytes) {
    return {Kind::Memory};
  }
  if (load.placements.size() >= kNodeInstancesMax) return {Kind::Instances};
  if (!assignment_fits(load.placements, load.assignment_bytes, spec, state_))
    return {Kind::Assignments};
  if (placement_count() >= kPlacementRecordsMax) return {Kind::Cluster};
  return {};
}

std::optional<std::string> Occupancy::why_no_room(const Load& load,
                                                  const WorkloadSpec& spec) const {
  const Resources& capacity = load.node->info.capacity;
  // What no free port and no stopped instance would change is named first.
  const Obstacle found =
      spec.resources.cpu_millis > capacity.cpu_millis       ? Obstacle{Obstacle::Kind::Cpu}
      : spec.resources.memory_bytes > capacity.memory_bytes ? Obstacle{Obstacle::Kind::Memory}
                                                            : obstacle(load, spec);
  const std::string holder = found.placement == nullptr ? "" : holder_text(*found.placement);
  switch (found.kind) {
    case Obstacle::Kind::None: break;
    case Obstacle::Kind::Unit:
      return spec.unit + " is " + holder +
             " there: only of a template, such as web@.service, a node runs several";
    case Obstacle::Kind::Socket: return options_of(*spec.readiness).file + " is taken by " + holder;
    case Obstacle::Kind::Port:
      return "port " + std::to_string(found.port) + " is taken by " + holder;
    case Obstacle::Kind::AutoPorts:
      return "its instances would have more than " + std::to_string(kAutoPorts) + " ports";
    case Obstacle::Kind::Member:
      return holder + " is there, and the members of a group share no node";
    case Obstacle::Kind::Neighbour:
      return holder + " is there, and antiAffinity keeps the two apart";
    case Obstacle::Kind::Cpu:
      return "cpu: " + std::to_string(spec.resources.cpu_millis) + "m wanted, " +
             std::to_string(load.cpu_millis) + "m of " + std::to_string(capacity.cpu_millis) +
             "m are reserved";
    case Obstacle::Kind::Memory:
      return "memory: " + std::to_string(spec.resources.memory_bytes >> 20) + " MiB wanted, " +
             std::to_string(load.memory_bytes >> 20) + " of " +
             std::to_string(capacity.memory_bytes >> 20) + " MiB are reserved";
    case Obstacle::Kind::Instances:
      return "it has " + std::to_string(kNodeInstancesMax) + " instances, the limit for one node";
    case Obstacle::Kind::Assignments:
      return "the specs of its instances would exceed " +
             std::to_string(kAssignmentBytesMax >> 20) + " MiB, or " +
             std::to_string(kExpandedAssignmentBytesMax >> 20) + " MiB with one for each instance";
    case Obstacle::Kind::Cluster: return check_placement_limit(placement_count()).error().text;
  }
  return std::nullopt;
}

std::optional<std::string> Occupancy::why_not(const NodeRecord& node,
                                              const WorkloadSpec& spec) const {
  if (auto why = why_closed(node)) return why;
  if (auto why = why_unsuited(node, spec)) return why;
  return why_no_room(loads_.at(node.info.name), spec);
}

std::uint16_t Occupancy::free_port(const NodeName& node, std::uint64_t turn,
                                   const NamedPorts& taken) const {
  const std::vector<std::uint16_t>& held = loads_.at(node).ports;
  for (const std::uint64_t last = turn + kAutoPorts; turn < last; ++turn) {
    const auto port = static_cast<std::uint16_t>(kAutoPortFirst + turn % kAutoPorts);
    if (std::ranges::find(held, port) == held.end() &&
        std::ranges::count(taken, port, &NamedPort::port) == 0)
      return port;
  }
  return 0;
}

std::vector<Rejection> Occupancy::rejections(const WorkloadSpec& spec, std::size_t most) const {
  std::vector<Rejection> all;
  for (const auto& [name, node] : state_.nodes) {
    if (all.size() == most) break;
    if (auto why = why_not(node, spec)) all.push_back({name, std::move(*why)});
  }
  return all;
}

}  // namespace muster::failover
