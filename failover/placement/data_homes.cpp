#include "failover/placement/data_homes.h"

#include <algorithm>
#include <iterator>

#include "base/model/restart_escalation.h"
#include "base/policy/data_location.h"
#include "failover/placement/feasibility.h"

namespace muster::failover {
namespace {

// A cordon keeps further instances off a node, but not the successor of one that has data there.
bool takes_successor(const NodeRecord& node) {
  return node.state == NodeState::Alive && !node.vacates() && !node.cut_off;
}

}  // namespace

DataHomes::DataHomes(const PlanDraft& draft, const WorkloadRecord& record)
    : draft_(draft), record_(record), placed_(draft.occupancy().instances_of(record.spec.name)) {
  if (record.spec.on_every_node) return;
  if (record.spec.job) {
    for (const NodeName& node : nodes_with_volumes(draft.state(), record.spec)) {
      if (absence_of(draft.occupancy().node(node), record.spec) != Cause::NodeRemoved)
        vacancies_.push_back({.home = node, .is_bound = true});
    }
  } else if (has_homes(record)) {
    // The state still has the instances that this plan has forgotten or leaves out.
    for (const IndexHome& home : muster::homes_of(draft.state(), record)) {
      if (!homes_.contains(home.index)) recent_.push_back(home.index);
      homes_[home.index].push_back(home.node);
    }
    find_vacancies();
  }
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
  const bool is_new = !homes_.contains(index);
  Vacancy vacancy{index, is_new ? NodeName() : homes_of(index).front()};
  if (is_new && !by_index_.contains(index))
    vacancy.home = inherited_home(draft_.state(), record_.spec, index);
  if (!is_replaced_at_home(record_)) return vacancy;
  const Placement* leaving = nullptr;
  for (auto [next, end] = by_index_.equal_range(index); next != end; ++next) {
    const Placement* one = next->second;
    if (!vacancy.home.empty() && one->node != vacancy.home) continue;
    if (one->wanted == Wanted::Run && !stays(*one)) leaving = one;
    if (!done(*one) && !record_.spec.exclusive) vacancy.predecessor = one;
  }
  // An inherited home is only preferred while it is there, because the workload may not fit on it.
  vacancy.is_bound = is_awaited(vacancy.home, leaving) && !is_taken(vacancy.home) &&
                     !(is_new && takes_successor(*draft_.occupancy().node(vacancy.home)));
  return vacancy;
}

// `leaving` is the instance there that is lost, was given up or must move; null if there is none.
bool DataHomes::is_awaited(const NodeName& home, const Placement* leaving) const {
  const WorkloadSpec& spec = record_.spec;
  const NodeRecord* node = draft_.occupancy().node(home);
  Cause cause = absence_of(node, spec);
  if (cause != Cause::NodeRemoved && why_displaced(*node, spec)) cause = Cause::RuledOut;
  if (cause == Cause::Unknown && leaving != nullptr) cause = draft_.cause_of(*leaving).cause;
  if (cause != Cause::Unknown) return action_for(spec, cause) == Action::Wait;
  // Otherwise only `data: local` waits for a node that cannot take the instance.
  return class_of(spec) == WorkloadClass::Local ||
         (!why_closed(*node) && !why_unsuited(*node, spec) && node->conditions.empty() &&
          !(record_.roll.open() && record_.roll.refused_on == home));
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
  request.only_at_home = (is_replaced_at_home(record_) || (record_.spec.job && !wanted.empty())) &&
                         std::ranges::all_of(wanted, &Vacancy::is_bound);
  if (homes_.empty() && !wanted.empty() && !record_.spec.job && record_.replicas() == 1) {
    for (const NodeName& node : nodes_with_volumes(draft_.state(), record_.spec))
      request.homes[node] = !in_use_.contains(node);
  }
  if (record_.replicas() > 1) {
    for (const auto& [index, nodes] : homes_) {
      for (const NodeName& node : nodes) {
        if (!in_use_.contains(node)) request.homes[node] = false;
      }
    }
  }
  for (const Vacancy& vacancy : wanted) {
    if (vacancy.is_bound) {
      if (!is_closed_to(vacancy, request.revision)) request.homes[vacancy.home] = true;
      continue;
    }
    if (vacancy.predecessor != nullptr) request.excluded.push_back(vacancy.predecessor->node);
    if (const NodeRecord* home = draft_.occupancy().node(vacancy.home);
        home != nullptr && !home->marks.successor.empty())
      request.homes[home->marks.successor] = true;
    // An earlier home has older data, which is better than none.
    const std::vector<NodeName>& homes = homes_of(vacancy.index);
    const auto usable = std::ranges::find_if(homes, [&](const NodeName& home) {
      const NodeRecord* node = draft_.occupancy().node(home);
      return node != nullptr && !why_closed(*node) && !why_unsuited(*node, record_.spec) &&
             home != request.gone && std::ranges::count(request.given_up_on, home) == 0;
    });
    if (usable != homes.end()) request.homes[*usable] = true;
    if (homes.empty() && !vacancy.home.empty()) request.homes[vacancy.home] = true;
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

// Whether the home of a bound vacancy is still in use, or has data that `revision` may not know.
bool DataHomes::is_closed_to(const Vacancy& vacancy, std::uint64_t revision) const {
  return vacancy.predecessor != nullptr ||
         (revision != 0 && revision != record_.revision && forbids_old_code(record_) &&
          std::ranges::binary_search(record_.roll.has_run_as, UsedIndex{vacancy.index}));
}

std::optional<DataHomes::Vacancy> DataHomes::vacancy_on(const NodeName& node,
                                                        const Placement* replaces,
                                                        std::uint64_t revision) const {
  std::vector<Vacancy> wanted = vacancies_for(replaces);
  std::erase_if(wanted, [&](const Vacancy& one) {
    return one.is_bound && (one.home != node || is_closed_to(one, revision));
  });
  if (wanted.empty()) return std::nullopt;
  return *std::ranges::min_element(wanted, {}, [&](const Vacancy& one) {
    return std::pair(one.home != node, std::ranges::count(homes_of(one.index), node) == 0);
  });
}

// A lost one is in the way of an unbound vacancy only after an operator has given its node up.
const Placement* DataHomes::predecessor(const Placement* replaces, const NodeName& node) const {
  const std::optional<Vacancy> vacancy = vacancy_on(node, replaces, 0);
  const bool waits = vacancy && vacancy->predecessor != nullptr && !vacancy->predecessor->lost &&
                     class_of(record_.spec) == WorkloadClass::Local;
  return waits ? vacancy->predecessor : nullptr;
}

void DataHomes::complete(const Placement* replaces, PlaceInstance& command) const {
  const std::optional<Vacancy> chosen = vacancy_on(command.node, replaces, command.revision);
  if (!chosen) return;
  command.index = chosen->index;
  if (!chosen->home.empty() && chosen->home != command.node && is_replaced_at_home(record_))
    command.reason += "; it starts without the data that it has on " + chosen->home;
}

bool DataHomes::is_bound(const Placement& placement) const {
  return std::ranges::any_of(
      vacancies_, [&](const Vacancy& one) { return one.is_bound && one.index == placement.index; });
}

bool DataHomes::needs(const NodeName& node) const {
  return is_replaced_at_home(record_) && !record_.spec.group &&
         std::ranges::any_of(homes_,
                             [&](const auto& home) { return home.second.front() == node; }) &&
         is_awaited(node, nullptr);
}

bool DataHomes::needs_new_revision() const {
  return std::ranges::any_of(vacancies_, [&](const Vacancy& one) {
    return one.is_bound && one.predecessor == nullptr && is_closed_to(one, record_.roll.stable);
  });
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
  const NodeName absent = absent_home();
  const NodeRecord* home =
      nodes.empty() ? nullptr : draft_.occupancy().node(absent.empty() ? *nodes.begin() : absent);
  return home == nullptr ? "" : waits_for_data_text(*home);
}

}  // namespace muster::failover
