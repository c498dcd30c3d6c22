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

constexpr InstanceId kFirstPromised = InstanceId{1} << 63;  // numbers of instances that are to come

std::uint64_t per_mille(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : part * 1000 / whole;
}

// Which of a node's instances is the unit that `spec` names; null: none.
const Placement* unit_owner(const ClusterState& state, const Placements& copies,
                            const WorkloadSpec& spec) {
  if (spec.unit.empty() || workloads::is_template(spec.unit)) return nullptr;
  for (const Placement* copy : copies) {
    const auto workload = state.workloads.find(copy->workload);
    if (workload == state.workloads.end()) continue;
    if (spec_of(workload->second, copy->revision).unit == spec.unit) return copy;
  }
  return nullptr;
}

constexpr std::size_t kAutoPorts = kAutoPortLast - kAutoPortFirst + 1;

template <class Visit>
void each_port(const Placement& copy, const Visit& visit) {
  if (copy.port != 0) visit(copy.port);
  for (const NamedPort& one : copy.ports) {
    if (one.port != 0 && one.port != copy.port) visit(one.port);
  }
}

const Placement* port_owner(const Placements& copies, std::uint16_t port) {
  const auto found = std::find_if(copies.begin(), copies.end(), [&](const Placement* copy) {
    return copy->port == port || std::ranges::count(copy->ports, port, &NamedPort::port) != 0;
  });
  return found == copies.end() ? nullptr : *found;
}

const Placement* copy_of(const Placements& copies, std::string_view workload) {
  const auto found = std::find_if(copies.begin(), copies.end(), [&](const Placement* copy) {
    return copy->workload == workload;
  });
  return found == copies.end() ? nullptr : *found;
}

std::string holder_text(const Placement& copy) {
  return (copy.instance >= kFirstPromised ? "the next instance"
                                          : "instance " + std::to_string(copy.instance)) +
         " of " + copy.workload;
}

// An instance that has done its work holds neither its port nor its resources any more.
bool holds_room(const Placement& copy) { return !copy.lost && copy.status.phase != Phase::Done; }

}  // namespace

bool Occupancy::ByRank::operator()(const Load* one, const Load* other) const {
  return one->place->first < other->place->first;
}

void Occupancy::follow(const ClusterState& state) {
  spread_.workload.clear();
  considered_ = 0;
  take_back();
  state.placements.changes_since(state_.placements, [&](const auto* was, const auto* is) {
    if (was != nullptr) remove(was->second);
    if (is != nullptr) add(is->second);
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

void Occupancy::take_back() {
  for (const Placement& copy : promised_) {
    change_load(copy.node, [&](Load& load) { release(load, copy); });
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
    load.place = open_.emplace(Rank{reserved(load), load.copies.size(), name}, &load).first;
    load.zone = &zones_[record->info.zone];
    load.zone->open.insert(&load);
    load.zone->unmet = 0;
  } else if (record != nullptr) {
    closed_.emplace(record->info.name, &load);
  } else if (load.copies.empty()) {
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

void Occupancy::hold(Load& load, const Placement& copy) {
  load.cpu_millis += copy.resources.cpu_millis;
  load.memory_bytes += copy.resources.memory_bytes;
  load.assignment_bytes += expanded_assignment_bytes(copy);
  const bool last =
      std::exchange(load.highest, std::max(load.highest, copy.instance)) < copy.instance;
  load.copies.insert(last ? load.copies.end() : place_in(load.copies, copy), &copy);
  each_port(copy, [&](std::uint16_t port) { load.ports.push_back(port); });
}

void Occupancy::release(Load& load, const Placement& copy) {
  load.cpu_millis -= copy.resources.cpu_millis;
  load.memory_bytes -= copy.resources.memory_bytes;
  load.assignment_bytes -= expanded_assignment_bytes(copy);
  load.copies.erase(place_in(load.copies, copy));
  each_port(copy,
            [&](std::uint16_t port) { load.ports.erase(std::ranges::find(load.ports, port)); });
}

template <class Change>
void Occupancy::change_load(const NodeName& node, const Change& change) {
  Load& load = loads_[node];
  if (!load.open) {
    change(load);
    if (load.node == nullptr && load.copies.empty()) loads_.erase(node);
    return;
  }
  auto in_zone = load.zone->open.extract(&load);
  auto entry = open_.extract(load.place);
  change(load);
  std::get<0>(entry.key()) = reserved(load);
  std::get<1>(entry.key()) = load.copies.size();
  load.place = open_.insert(std::move(entry)).position;
  load.zone->open.insert(std::move(in_zone));
}

void Occupancy::follow_spread(const std::string& workload, std::uint64_t revision) const {
  if (spread_.workload == workload && spread_.revision == revision && !workload.empty()) return;
  spread_ = {workload, revision, spread_.stamp + 1, {}};
  for (const Placement* copy : copies_of(workload)) count_in_spread(*copy, true);
}

void Occupancy::count_in_spread(const Placement& copy, bool there) const {
  if (copy.lost || copy.workload != spread_.workload) return;
  const Load* load = loads_.find(copy.node);
  if (load == nullptr || load->node == nullptr) return;
  if (std::exchange(load->spread_stamp, spread_.stamp) != spread_.stamp) load->spread = {};
  const bool wanted = spread_.revision == 0 || copy.revision == spread_.revision;
  for (Count* count : {&load->spread, &spread_.zones[load->node->info.zone]}) {
    there ? ++count->all : --count->all;
    if (wanted) there ? ++count->present : --count->present;
  }
}

void Occupancy::add(const Placement& copy) {
  by_workload_.add(copy);
  count_in_spread(copy, true);
  if (holds_room(copy)) change_load(copy.node, [&](Load& load) { hold(load, copy); });
}

void Occupancy::remove(const Placement& copy) {
  by_workload_.remove(copy);
  count_in_spread(copy, false);
  if (holds_room(copy)) change_load(copy.node, [&](Load& load) { release(load, copy); });
}

void Occupancy::suppose(Placement copy) {
  suppose_gone(copy);
  if (copy.instance >= next_instance_) {
    ++added_;
    next_instance_ = copy.instance + 1;
  }
  const Placement& is = supposed_.emplace_back(std::move(copy));
  add(is);
  swapped_.emplace_back(nullptr, &is);
}

void Occupancy::suppose_gone(const Placement& copy) {
  const Placements& copies = copies_of(copy.workload);
  const auto was = place_in(copies, copy);
  if (was == copies.end() || (*was)->instance != copy.instance) return;
  swapped_.emplace_back(*was, nullptr);
  remove(**was);
}

void Occupancy::promise(const WorkloadSpec& spec, const NodeName& node) {
  Placement& copy = promised_.emplace_back();
  copy.instance = kFirstPromised + promised_.size();
  copy.workload = spec.name;
  copy.node = node;
  copy.revision = 0;  // no former one: spec_of() gives the wanted spec
  copy.port = spec.port;
  copy.ports = spec.named_ports;
  copy.resources = spec.resources;
  change_load(node, [&](Load& load) { hold(load, copy); });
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
  for (const Placement* copy : load.copies) {
    if (apart->second.contains(copy->workload)) return copy;
  }
  return nullptr;
}

Occupancy::Obstacle Occupancy::obstacle(const Load& load, const WorkloadSpec& spec) const {
  using Kind = Obstacle::Kind;
  if (const Placement* owner = unit_owner(state_, load.copies, spec)) return {Kind::Unit, owner};
  if (spec.port != 0 || !spec.named_ports.empty()) {
    const auto taken = spec.named_ports.empty()
                           ? std::ranges::find(load.ports, spec.port)
                           : std::ranges::find_if(load.ports, [&](std::uint16_t port) {
                               return has_fixed_port(spec, port);
                             });
    if (taken != load.ports.end()) return {Kind::Port, port_owner(load.copies, *taken), *taken};
  }
  if (load.ports.size() + std::max<std::size_t>(spec.named_ports.size(), spec.auto_port) >
      kAutoPorts)
    return {Kind::AutoPorts};
  if (const Placement* member = spec.group ? copy_of(load.copies, spec.name) : nullptr) {
    return {Kind::Member, member};
  }
  if (const Placement* other = bad_neighbour(load, spec)) return {Kind::Neighbour, other};
  const Resources& capacity = load.node->info.capacity;
  if (load.cpu_millis + spec.resources.cpu_millis > capacity.cpu_millis) return {Kind::Cpu};
  if (spec.resources.memory_bytes > capacity.memory_bytes ||
      load.memory_bytes > capacity.memory_bytes - spec.resources.memory_bytes) {
    return {Kind::Memory};
  }
  if (load.copies.size() >= kNodeInstancesMax) return {Kind::Instances};
  if (!assignment_fits(load.node->info, load.copies, load.assignment_bytes, spec, state_))
    return {Kind::Assignments};
  if (placement_count() >= placement_records_max(version_)) return {Kind::Cluster};
  return {};
}

std::optional<std::string> Occupancy::why_no_room(const Load& load,
                                                  const WorkloadSpec& spec) const {
  const Resources& capacity = load.node->info.capacity;
  const Obstacle found = obstacle(load, spec);
  const std::string holder = found.copy == nullptr ? "" : holder_text(*found.copy);
  switch (found.kind) {
    case Obstacle::Kind::None: break;
    case Obstacle::Kind::Unit:
      return spec.unit + " is " + holder +
             " there: only of a template, such as web@.service, a node runs several";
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
    case Obstacle::Kind::Cluster:
      return check_placement_limit(placement_count(), version_).error().text;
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
