#include "failover/placement/data_homes.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "base/model/fitness.h"
#include "base/model/restart_escalation.h"
#include "failover/placement/feasibility.h"

namespace muster::failover {
namespace {

// Whether the workload is made to continue on another node. A group's new member gets its data from
// the active one, and a unit with a lease has declared none.
bool fails_over(const WorkloadSpec& spec) {
  return spec.group || (lease_of(spec) != Duration{0} && !has_data_volume(spec));
}

// A volume that the running revision has too may only be mounted late.
bool lacks_new_volume(const NodeRecord& node, const WorkloadRecord& record) {
  const std::string* volume = missing_volume(node.info, record.spec);
  return volume != nullptr && std::ranges::any_of(record.former, [&](const FormerSpec& one) {
           return std::ranges::count(one.spec.host_volumes, *volume) == 0;
         });
}

// Whether an operator has said that the workload does not belong on the node.
bool is_ruled_out(const NodeRecord& node, const WorkloadRecord& record) {
  return node.marks.removed || !node.marks.successor.empty() || !node.info.takes_workloads ||
         why_displaced(node, record.spec) || lacks_new_volume(node, record);
}

// A cordon keeps further instances off a node, but not the successor of one that has data there.
bool takes_successor(const NodeRecord& node) {
  return node.state == NodeState::Alive && !node.vacates() && !node.cut_off;
}

}  // namespace

DataHomes::DataHomes(const PlanDraft& draft, const WorkloadRecord& record)
    : draft_(draft), record_(record), placed_(draft.occupancy().instances_of(record.spec.name)) {
  if (!keeps_data(record) || record.spec.job || record.spec.on_every_node) return;
  find_homes();
  find_vacancies();
}

// The record learns a home only when an instance is no longer ready, so the instances count too.
// They come from the state, which still has those that this plan has forgotten or leaves out.
void DataHomes::find_homes() {
  Placements served = placements_of(draft_.state(), record_.spec.name);
  std::erase_if(served, [](const Placement* one) { return !one->index || !has_served(*one); });
  std::ranges::reverse(served);
  std::ranges::stable_sort(served, {}, [](const Placement* one) {
    return std::pair(one->lost, one->wanted == Wanted::Stop);
  });
  const auto add = [&](std::uint32_t index, const NodeName& node) {
    std::vector<NodeName>& nodes = homes_[index];
    if (nodes.empty()) recent_.push_back(index);
    nodes.push_back(node);
  };
  for (const Placement* one : served) add(one->index.value_or(0), one->node);
  for (auto home = record_.homes.rbegin(); home != record_.homes.rend(); ++home)
    add(home->index, home->node);
}

const std::vector<NodeName>& DataHomes::homes_of(std::uint32_t index) const {
  static const std::vector<NodeName> none;
  const auto found = homes_.find(index);
  return found == homes_.end() ? none : found->second;
}

bool DataHomes::stays(const Placement& placement) const {
  if (placement.wanted == Wanted::Stop || given_up(record_, placement) == GivenUp::There)
    return false;
  return done(placement) ||
         (!draft_.nodes().has_lost(placement) && !draft_.nodes().moves(placement));
}

// Scaling down may have left gaps, so the indexes that were used last come first.
void DataHomes::find_vacancies() {
  std::set<std::uint32_t> known;
  std::size_t count = 0;
  for (const Placement* one : placed_) {
    if (one->index) by_index_.emplace(*one->index, one);
    // The lease lets the successor of an exclusive instance wait beside it.
    if (record_.spec.exclusive || !stays(*one)) continue;
    in_use_.insert(one->node);
    if (!one->index || known.insert(*one->index).second) ++count;
  }
  const auto add = [&](std::uint32_t index) {
    if (count + vacancies_.size() < record_.replicas() && known.insert(index).second)
      vacancies_.push_back(vacancy_of(index));
  };
  if (!uses_index(record_.spec) && !record_.spec.exclusive) {
    for (const std::uint32_t index : recent_) add(index);
  }
  for (std::uint32_t index = 0; index < record_.replicas(); ++index) add(index);
}

DataHomes::Vacancy DataHomes::vacancy_of(std::uint32_t index) const {
  Vacancy vacancy{index};
  if (const std::vector<NodeName>& homes = homes_of(index); !homes.empty())
    vacancy.home = homes.front();
  if (!is_replaced_at_home(record_)) return vacancy;
  const Placement* leaving = nullptr;
  for (auto [next, end] = by_index_.equal_range(index); next != end; ++next) {
    const Placement* one = next->second;
    if (!vacancy.home.empty() && one->node != vacancy.home) continue;
    if (one->wanted == Wanted::Run && !stays(*one)) leaving = one;
    if (!done(*one) && !record_.spec.exclusive) vacancy.predecessor = one;
  }
  vacancy.is_bound = is_awaited(vacancy.home, leaving) && !is_taken(vacancy.home);
  return vacancy;
}

// After a power cut of the whole site, a node that is missing may only be slower to boot.
bool DataHomes::may_be_booting(const NodeRecord& node) const {
  const auto& is_unseen = draft_.context().is_unseen;
  return node.state == NodeState::Left ||
         (node.state == NodeState::Failed && is_unseen && is_unseen(node.info.name));
}

// `leaving` is the instance there that is lost, was given up or must move; null if there is none.
bool DataHomes::is_awaited(const NodeName& home, const Placement* leaving) const {
  const WorkloadSpec& spec = record_.spec;
  const NodeRecord* node = home.empty() ? nullptr : draft_.occupancy().node(home);
  if (node == nullptr || is_ruled_out(*node, record_)) return false;
  // A group must not stay without its standby because a node has failed during its maintenance.
  if (node->maintenance == Maintenance::Draining &&
      (spec.group ? node->state != NodeState::Failed : !fails_over(spec)))
    return true;
  if (fails_over(spec)) {
    return leaving == nullptr && !why_closed(*node) && !why_unsuited(*node, spec) &&
           node->conditions.empty() && !(record_.roll.open() && record_.roll.refused_on == home);
  }
  if (leaving != nullptr && spec.restart.moves != 0 &&
      given_up(record_, *leaving) == GivenUp::There)
    return false;
  if (may_be_booting(*node)) {
    return (node->state == NodeState::Left && node->maintenance == Maintenance::Cordoned) ||
           draft_.now() < draft_.since(node->since) + kLeftFor;
  }
  return node->state == NodeState::Alive && !(node->cut_off && lease_of(spec) != Duration{0});
}

// Whether another index has moved to the node, and the two cannot run side by side.
bool DataHomes::is_taken(const NodeName& home) const {
  if (!in_use_.contains(home)) return false;
  WorkloadSpec smallest = record_.spec;
  smallest.resources = {};
  return !draft_.occupancy().has_room_on(home, smallest);
}

std::vector<DataHomes::Vacancy> DataHomes::vacancies_for(const Placement* replaces) const {
  if (replaces == nullptr || !replaces->index || vacancies_.empty()) return vacancies_;
  const auto has_it = [&](const Placement* one) {
    return one->index == replaces->index && stays(*one);
  };
  if (std::ranges::any_of(placed_, has_it)) return vacancies_;
  std::vector<Vacancy> wanted{vacancy_of(replaces->index.value_or(0))};
  // A node that is back gets its own index, and not that of a node that is still down.
  if (draft_.nodes().has_lost(*replaces)) {
    std::ranges::copy_if(vacancies_, std::back_inserter(wanted), &Vacancy::is_bound);
  }
  return wanted;
}

void DataHomes::restrict(const Placement* replaces, PlacementRequest& request) const {
  const std::vector<Vacancy> wanted = vacancies_for(replaces);
  request.only_at_home =
      is_replaced_at_home(record_) && std::ranges::all_of(wanted, &Vacancy::is_bound);
  if (record_.replicas() > 1) {
    for (const auto& [index, nodes] : homes_) {
      for (const NodeName& node : nodes) {
        if (!in_use_.contains(node)) request.homes[node] = false;
      }
    }
  }
  for (const Vacancy& vacancy : wanted) {
    if (vacancy.is_bound) {
      if (vacancy.predecessor == nullptr) request.homes[vacancy.home] = true;
      continue;
    }
    if (vacancy.predecessor != nullptr) request.excluded.push_back(vacancy.predecessor->node);
    // An earlier home has older data, which is better than none.
    const std::vector<NodeName>& homes = homes_of(vacancy.index);
    const auto usable = std::ranges::find_if(homes, [&](const NodeName& home) {
      const NodeRecord* node = draft_.occupancy().node(home);
      return node != nullptr && !why_closed(*node) && !why_unsuited(*node, record_.spec) &&
             home != request.gone && std::ranges::count(request.given_up_on, home) == 0;
    });
    if (usable != homes.end()) request.homes[*usable] = true;
  }
}

Choice DataHomes::choose(const WorkloadSpec& spec, PlacementRequest request,
                         const Placement* replaces) const {
  restrict(replaces, request);
  const Occupancy& nodes = draft_.occupancy();
  for (const auto& [name, is_wanted] : request.homes) {
    const NodeRecord* node = is_wanted ? nodes.node(name) : nullptr;
    if (node != nullptr && node->maintenance == Maintenance::Cordoned && takes_successor(*node) &&
        std::ranges::count(request.excluded, name) == 0 && !why_unsuited(*node, spec) &&
        nodes.has_room_on(name, spec))
      return {name, name + " is cordoned, but it has the data"};
  }
  return nodes.choose_for(spec, request);
}

void DataHomes::complete(const Placement* replaces, PlaceInstance& command) const {
  std::vector<Vacancy> wanted = vacancies_for(replaces);
  std::erase_if(wanted, [&](const Vacancy& one) {
    return one.is_bound && (one.home != command.node || one.predecessor != nullptr);
  });
  if (wanted.empty()) return;
  const Vacancy& chosen = *std::ranges::min_element(wanted, {}, [&](const Vacancy& one) {
    return std::pair(one.home != command.node,
                     std::ranges::count(homes_of(one.index), command.node) == 0);
  });
  command.index = chosen.index;
  if (!chosen.home.empty() && chosen.home != command.node && is_replaced_at_home(record_))
    command.reason += "; it starts without the data that it has on " + chosen.home;
}

bool DataHomes::is_bound(const Placement& placement) const {
  return std::ranges::any_of(
      vacancies_, [&](const Vacancy& one) { return one.is_bound && one.index == placement.index; });
}

bool DataHomes::needs(const NodeName& node) const {
  return is_replaced_at_home(record_) && !fails_over(record_.spec) &&
         std::ranges::any_of(homes_,
                             [&](const auto& home) { return home.second.front() == node; }) &&
         is_awaited(node, nullptr);
}

NodeName DataHomes::absent_home() const {
  for (const Vacancy& one : vacancies_) {
    if (one.is_bound && !takes_successor(*draft_.occupancy().node(one.home))) return one.home;
  }
  return {};
}

std::string DataHomes::why_nowhere_else() const {
  std::set<NodeName> nodes;
  for (const Vacancy& one : vacancies_) {
    if (one.is_bound) nodes.insert(one.home);
  }
  if (vacancies_.empty() && is_replaced_at_home(record_)) {
    for (const Placement* one : placed_) {
      if (one->revision != record_.revision && stays(*one)) nodes.insert(one->node);
    }
  }
  if (nodes.empty()) return "";
  return "it keeps data on " + *nodes.begin() + (nodes.size() > 1 ? " and other nodes" : "") +
         ", and starts nowhere else" +
         (record_.spec.restart.when == RestartWhen::Never
              ? ""
              : "; for shared storage, set update.makeRoom: false");
}

WallTime DataHomes::changes_at() const {
  Plan next;
  for (const Vacancy& one : vacancies_) {
    const NodeRecord* node = one.is_bound ? draft_.occupancy().node(one.home) : nullptr;
    if (node != nullptr && may_be_booting(*node))
      next.wake_at(draft_.since(node->since) + kLeftFor);
  }
  return next.again;
}

}  // namespace muster::failover
