// What the checkers of the world are told, and when is everybody of one mind?
#include <algorithm>
#include <utility>

#include "failover/placement.h"
#include "failover/placement/instances.h"
#include "tests/sim/membership/views.h"
#include "world.h"

namespace muster::sim {
namespace {

// Tables are compared at every event up to sixteen members, then less often: a comparison costs as
// much as there are members, so an event costs the less the larger the cluster is.
constexpr std::size_t kSquareAnEvent = 256;

std::string copies_text(const ClusterState& state, const std::string& workload) {
  std::string text;
  for (const auto& [instance, copy] : state.placements) {
    if (copy.workload != workload) continue;
    text += "; " + failover::instance_status_text(copy) + ", of revision " +
            std::to_string(copy.revision) +
            (copy.rollout_health == RolloutHealth::Healthy ? ", healthy" : "") +
            (copy.active ? ", active" : "");
  }
  return text;
}

}  // namespace

void World::observe(HostId id) {
  Host& host = hosts_[id];
  if (const agent::Master* master = host.node->master()) {
    consensus_.happened(id, *master, now());
    // A new coordinator may commit decisions that its predecessor has dated by another clock.
    const auto decider = std::ranges::find(names_, master->state().coordinator);
    const WallTime clock = wall(decider == names_.end() ? host : hosts_[id_of(*decider)]);
    for (std::string& wrong : ends_of_processes_.on_state(master->state(), {now(), clock}))
      violations_.add({now(),
                       "the masters stop an instance only for a reason",
                       std::move(wrong),
                       {names_[id]}});
  }
  services_.observe(id, *host.node, now());
  if (++host.unobserved * kSquareAnEvent < hosts_.size() * hosts_.size()) return;
  host.unobserved = 0;
  compare_views(id);
}

void World::check_end(HostId id, Process& process, agent::Signal signal) {
  if (std::exchange(process.judged, true)) return;
  constexpr std::chrono::seconds kReturnIsKnownAfter{2};
  const auto masters =
      std::ranges::count_if(hosts_, [](const Host& one) { return one.options.info.master; });
  const auto left = std::ranges::count_if(hosts_, [&](const Host& one) {
    return one.options.info.master && one.left_until > now() - kReturnIsKnownAfter;
  });
  // When the site is shut down, nobody can renew a lease, and a clean stop is better than a kill.
  const bool is_clean = signal == agent::Signal::Terminate && process.paused_since == kNever;
  if (process.exclusive && is_clean && left > 1 && 2 * left > masters) return;
  std::string wrong = ends_of_processes_.judge(hosts_[id], process, now());
  if (!wrong.empty())
    violations_.add(
        {now(), "every process that is ended has a cause", std::move(wrong), {names_[id]}});
}

// Both lists are in the order of names.
void World::compare_views(HostId id) {
  Host& host = hosts_[id];
  auto known = by_name_.begin();
  each_member(host.node->swim(), [&](const NodeName& name, const health::Member& member) {
    while (known != by_name_.end() && known->first < name) ++known;
    if (known == by_name_.end()) return false;
    if (known->first != name) return true;
    std::optional<Belief>& before = host.beliefs[known->second];
    const Belief now_believed = belief_of(member);
    if (before == now_believed) return true;
    membership_.changed(id, known->second, before, now_believed, now());
    if (hosts_.size() * hosts_.size() <= kSquareAnEvent) {  // it is seen as it happens
      services_.on_belief(id, *host.node, known->second, now_believed, now());
    }
    before = now_believed;
    return true;
  });
}

std::optional<Belief> World::belief(const NodeName& observer, const NodeName& member) const {
  const Host& one = host(observer);
  if (!one.node) return std::nullopt;
  return belief_in(one.node->swim(), member);
}

MembershipChecker::Truth World::truth() const {
  MembershipChecker::Truth truth;
  truth.belief = [this](HostId observer, HostId member) {
    return belief(names_[observer], names_[member]);
  };
  truth.fit_since = [this](HostId observer, HostId member) {
    const Instant link = network_.mutual_since(observer, member);
    return std::max({hosts_[observer].well_since, hosts_[member].well_since, link});
  };
  truth.dead_since = [this](HostId member) { return hosts_[member].dead_since; };
  truth.well_since = [this](HostId observer) { return hosts_[observer].well_since; };
  truth.name = [this](HostId host) { return names_[host]; };
  return truth;
}

// --- at the end ---

std::string World::membership_disagreement() const {
  for (const NodeName& observer : names_) {
    if (!alive(observer)) continue;
    for (const NodeName& member : names_) {
      const std::optional<Belief> known = belief(observer, member);
      const std::optional<Belief> own = belief(member, member);
      if (!own) {
        if (!known || holds_down(*known)) continue;
        return observer + " holds " + member + " alive, which is dead";
      }
      if (known == own) continue;
      std::string text = observer + " holds " + member + " ";
      if (!known) return text + "for unknown";
      text += std::string(gossip::to_text(known->state)) + " at incarnation ";
      text += std::to_string(known->incarnation) + ", it is alive at incarnation " +
              std::to_string(own->incarnation);
      return text;
    }
  }
  return {};
}

std::string World::masters_disagreement() const {
  const NodeName leader = coordinator();
  if (leader.empty()) return "there is no coordinator";
  const ClusterState& state = node(leader).master()->state();
  for (HostId id = 0; id < hosts_.size(); ++id) {
    if (!hosts_[id].node) continue;
    const agent::Master* master = hosts_[id].node->master();
    if (master != nullptr && !(master->state() == state)) {
      return names_[id] + " has applied another state than coordinator " + leader;
    }
    const auto record = state.nodes.find(names_[id]);
    if (record == state.nodes.end() || record->second.state != NodeState::Alive) {
      return names_[id] + " is not alive to coordinator " + leader;
    }
    const std::string wrong = list_disagreement(*hosts_[id].node, state);
    if (!wrong.empty()) return names_[id] + " " + wrong;
    if (const std::string other = config_disagreement(hosts_[id], state); !other.empty())
      return names_[id] + " " + other;
  }
  for (const auto& [name, workload] : state.workloads) {
    if (state.unplaceable.contains(name) || workload.spec.job) continue;
    const auto ready = static_cast<std::size_t>(std::count_if(
        state.placements.begin(), state.placements.end(),
        [&name = name, &workload = workload](const auto& entry) {
          const Placement& copy = entry.second;
          return copy.workload == name && copy.wanted == Wanted::Run && !copy.lost &&
                 copy.revision == workload.revision && copy.status.phase == Phase::Ready;
        }));
    const auto details = [&, &name = name] {
      const auto waits = node(leader).master()->view().waits;
      return (waits && waits->contains(name) ? ": " + waits->at(name) : "") +
             copies_text(state, name);
    };
    const std::optional<FloatingAddress>& address = workload.spec.floating_address;
    if (address && holders_of(address->ip).size() != 1)
      return "nobody has the address of " + name + details();
    const std::vector<Process> running = processes(name);
    const auto promoted = [](const Process& process) { return process.promoted; };
    if (workload.spec.group && std::none_of(running.begin(), running.end(), promoted)) {
      return "no member of " + name + " is active" + details();
    }
    if (workload.roll.open()) {
      return "revision " + std::to_string(workload.revision) + " of " + name + " is " +
             std::string(to_text(state_of(workload.roll))) + details();
    }
    // The count below can be right by chance until one of the two instances is stopped.
    const auto is_undecided = [&name = name](const auto& entry) {
      const Placement& one = entry.second;
      return one.workload == name && one.is_second && one.wanted == Wanted::Run && !one.lost;
    };
    if (std::ranges::any_of(state.placements, is_undecided))
      return name + " still has a second instance" + details();
    const std::uint32_t wanted = failover::wanted_copies(state, workload);
    if (ready == wanted) continue;
    return std::to_string(ready) + " of " + std::to_string(wanted) + " copies of " + name +
           " are ready" + details();
  }
  return {};
}

std::string World::disagreement() const {
  std::string text = membership_disagreement();
  return text.empty() ? masters_disagreement() : text;
}

void World::check_acknowledged() {
  const NodeName leader = coordinator();
  if (leader.empty()) return;
  const agent::Master& master = *node(leader).master();
  consensus_.check_acknowledged(master.state(), id_of(leader), master.term(), now());
}

}  // namespace muster::sim
