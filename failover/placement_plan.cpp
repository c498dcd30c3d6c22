#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/ladder.h"
#include "failover/feasibility.h"
#include "failover/occupancy.h"
#include "failover/placement.h"
#include "failover/state/commands.h"

namespace muster::failover {
namespace {

bool done(const Placement& placement) { return placement.status.phase == Phase::Done; }
bool succeeded(const Placement& placement) { return done(placement) && !placement.status.failed; }

// Copies of one workload, sorted by what may happen to them. Pointers into the state.
struct Copies {
  Placements current;             // of the wanted revision
  Placements old;                 // of an earlier one, or on a node that is leaving
  Placements stopping;            // still on their way out
  Placements moving;              // given up where they were, to be placed elsewhere
  std::set<InstanceId> replaced;  // whose work others have taken over
  [[nodiscard]] static std::uint32_t ready(const Placements& copies) {
    return static_cast<std::uint32_t>(
        std::count_if(copies.begin(), copies.end(),
                      [](const Placement* p) { return p->status.phase == Phase::Ready; }));
  }
  // Copies of the wanted revision that have shown that it works.
  [[nodiscard]] std::uint32_t proven() const {
    return ready(current) +
           static_cast<std::uint32_t>(std::count_if(
               current.begin(), current.end(), [](const Placement* p) { return succeeded(*p); }));
  }
};

Copies sorted(const Placements& placed, const WorkloadRecord& record,
              const std::set<NodeName>& leaving) {
  Copies copies;
  for (const Placement* copy : placed) {
    const Placement& placement = *copy;
    // A copy that has done its work stays done wherever its node went.
    if (placement.lost && !done(placement)) continue;
    if (placement.wanted == Wanted::Run && placement.replaces != 0) {
      copies.replaced.insert(placement.replaces);
    }
    if (placement.wanted == Wanted::Stop) {
      copies.stopping.push_back(&placement);
    } else if (given_up(record, placement) == GivenUp::There) {
      copies.moving.push_back(&placement);
    } else if (placement.revision == record.revision &&
               (done(placement) || record.spec.on_every_node ||
                !leaving.contains(placement.node))) {
      copies.current.push_back(&placement);
    } else {
      copies.old.push_back(&placement);
    }
  }
  return copies;
}

bool going_nowhere(const Placement& placement) {
  return placement.status.phase == Phase::Backoff || placement.status.phase == Phase::Refused ||
         (done(placement) && placement.status.failed);
}

// Which of `among` is given up first: one that cannot run, then one whose node was away while
// another copy took its place (and has a higher fencing token), then one that is not ready, then
// the youngest. Pre: there is one.
const Placement* given_up_first(const Placements& among, const Copies& copies) {
  const auto rank = [&](const Placement* p) {
    return std::tuple(!going_nowhere(*p), !copies.replaced.contains(p->instance),
                      p->status.phase == Phase::Ready, ~p->instance);
  };
  return *std::min_element(among.begin(), among.end(),
                           [&](const auto* a, const auto* b) { return rank(a) < rank(b); });
}

// "instance 7 on n2 is starting", with what its probe or its agent says of it.
std::string how_it_is(const Placement& copy) {
  const InstanceStatus& status = copy.status;
  const std::string_view phase = copy.wanted == Wanted::Stop      ? "ending"
                                 : done(copy) && status.failed    ? "failed"
                                 : status.phase == Phase::Running ? "running, not ready"
                                 : status.phase == Phase::Backoff ? "in backoff"
                                                                  : to_text(status.phase);
  std::string text = "instance " + std::to_string(copy.instance) + " on " + copy.node + " is " +
                     std::string(phase);
  const std::string& why = status.probe.empty() ? status.why : status.probe;
  if (copy.wanted == Wanted::Run && !why.empty()) text += ": " + why;
  return text;
}

std::string copies_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " copy" : " copies");
}

class Planning {
 public:
  Planning(ClusterState state, WallTime at)
      : before_(std::move(state)), state_(before_), occupancy_(state_), at_(at) {
    for (const auto& [name, node] : before_.nodes) {
      if (node.leaves()) leaving_.insert(name);
    }
  }

  Plan run() {
    forget_ended();
    for (const auto& [name, record] : before_.workloads) {
      copies_.reset();
      if (record.spec.on_every_node) {
        cover_nodes(record);
      } else {
        fill(record);
        roll(record);
        trim(record);
      }
      watch(record);
    }
    return std::move(out_);
  }

 private:
  // `changes`: the copy that the command is about; 0: none.
  void decide(CommandBody body, InstanceId changes = 0) {
    const InstanceId fresh = state_.next_instance;
    if (changes != 0) occupancy_.remove(state_.placements.at(changes));
    Command command{std::move(body), at_, {}};
    if (apply(state_, state_.index, command)) out_.commands.push_back(std::move(command.body));
    for (const InstanceId id : {changes, fresh}) {
      const auto copy = state_.placements.find(id);
      if (copy != state_.placements.end()) occupancy_.add(copy->second);
    }
    copies_.reset();
  }

  void stop(const Placement& copy, std::string why) {
    decide(StopInstance{copy.instance, std::move(why)}, copy.instance);
  }

  // Why a workload is not as wanted yet: the first reason counts.
  void wait(const WorkloadRecord& record, std::string why) {
    out_.waits.emplace(record.spec.name, std::move(why));
  }

  // Of the workload in hand, until the next decision.
  const Copies& copies_of(const WorkloadRecord& record) {
    if (!copies_) copies_ = sorted(occupancy_.copies_of(record.spec.name), record, leaving_);
    return *copies_;
  }

  // What every rule is content with may still have to begin, or to end.
  void watch(const WorkloadRecord& record) {
    if (out_.waits.contains(record.spec.name)) return;
    const Copies& copies = copies_of(record);
    for (const Placement* copy : copies.current) {
      if (copy->status.phase != Phase::Ready && !succeeded(*copy)) {
        return wait(record, how_it_is(*copy));
      }
    }
    if (!copies.stopping.empty()) wait(record, how_it_is(*copies.stopping.front()));
  }

  void forget_ended() {
    std::vector<std::pair<InstanceId, std::string>> ended;
    for (const auto& [id, placement] : state_.placements) {
      const auto node = state_.nodes.find(placement.node);
      const bool left = node == state_.nodes.end() || node->second.state == NodeState::Left;
      const bool over = placement.status.phase == Phase::Stopped || done(placement);
      if (left && !(done(placement) && placement.wanted == Wanted::Run)) {
        ended.emplace_back(id, "its node left");
      } else if (placement.wanted == Wanted::Stop && over) {
        ended.emplace_back(id, placement.status.failed ? "it had failed" : "stopped");
      }
    }
    for (auto& [id, why] : ended) decide(ForgetInstance{id, std::move(why)}, id);
  }

  // The copy that the next placement stands in for: one that was given up where it was, else the
  // oldest not yet replaced of those that are lost or whose node is leaving; null: none.
  [[nodiscard]] const Placement* unreplaced(const std::string& workload,
                                            const Copies& copies) const {
    if (!copies.moving.empty()) return copies.moving.front();
    std::set<InstanceId> taken;
    for (const Placement* copy : occupancy_.copies_of(workload)) taken.insert(copy->replaces);
    for (const Placement* copy : occupancy_.copies_of(workload)) {
      const bool goes = copy->lost || leaving_.contains(copy->node);
      if (!goes || copy->wanted == Wanted::Stop || done(*copy)) continue;
      if (!taken.contains(copy->instance)) return copy;
    }
    return nullptr;
  }

  void place(const WorkloadRecord& record, const Choice& choice, const Placement* replaces) {
    std::string reason = choice.reason;
    if (replaces != nullptr) {
      const std::string instance = "instance " + std::to_string(replaces->instance);
      if (given_up(record, *replaces) == GivenUp::There) {
        reason += "; " + instance + " was given up on " + replaces->node + ", move " +
                  std::to_string(replaces->given_up_on.size() + 1) + " of " +
                  std::to_string(moves_of(record.spec));
      } else {
        reason += "; replaces " + instance;
      }
    }
    const InstanceId replaced = replaces == nullptr ? 0 : replaces->instance;
    decide(
        PlaceInstance{record.spec.name, record.revision, choice.node, replaced, std::move(reason)},
        replaced);
  }

  // Where the next copy has failed already.
  static std::vector<NodeName> shunned(const WorkloadRecord& record, const Placement* replaces) {
    if (replaces == nullptr || replaces->revision != record.revision) return {};
    std::vector<NodeName> nodes = replaces->given_up_on;
    if (given_up(record, *replaces) == GivenUp::There) nodes.push_back(replaces->node);
    return nodes;
  }

  void unplaceable(const WorkloadRecord& record, std::vector<std::string> reasons) {
    const std::string& name = record.spec.name;
    wait(record, "no node can take another copy");
    if (reasons.empty()) reasons.emplace_back("no node is registered");
    const auto known = state_.unplaceable.find(name);
    if (known != state_.unplaceable.end() && known->second == reasons) return;
    decide(MarkUnplaceable{name, std::move(reasons)});
  }

  void placeable(const std::string& name) {
    if (state_.unplaceable.contains(name)) decide(MarkUnplaceable{name, {}});
  }

  // Places what is missing; during a roll-out at most one new copy at a time is not ready.
  void fill(const WorkloadRecord& record) {
    const std::string& name = record.spec.name;
    for (;;) {
      const Copies& copies = copies_of(record);
      if (copies.current.size() >= record.spec.replicas) return placeable(name);
      const bool rolling = std::any_of(copies.old.begin(), copies.old.end(), [&](const auto* old) {
        return old->revision != record.revision;
      });
      if (rolling && copies.proven() < copies.current.size()) return watch(record);
      const Placement* replaces = unreplaced(name, copies);
      const Choice choice = occupancy_.choose(record.spec, shunned(record, replaces));
      if (!choice.node.empty()) {
        place(record, choice, replaces);
        continue;
      }
      // What is on its way out may leave the room that is wanted: nobody need be told.
      if (!copies.stopping.empty() && fits_without(record, copies.stopping)) {
        return wait(record, "the next copy needs the room of one that ends: " +
                                how_it_is(*copies.stopping.front()));
      }
      if (rolling && make_room(record, copies)) return placeable(name);
      std::vector<std::string> reasons;
      for (const Rejection& r : occupancy_.rejections(record.spec)) {
        reasons.push_back(r.node + ": " + r.reason);
      }
      return unplaceable(record, std::move(reasons));
    }
  }

  [[nodiscard]] bool fits_without(const WorkloadRecord& record, const Placements& copies) {
    for (const Placement* copy : copies) occupancy_.remove(*copy);
    const bool fits = !occupancy_.choose(record.spec).node.empty();
    for (const Placement* copy : copies) occupancy_.add(*copy);
    return fits;
  }

  // Stops one old copy if its end lets a new one be placed: it holds the port or the memory.
  bool make_room(const WorkloadRecord& record, const Copies& copies) {
    for (Placements old = copies.old; !old.empty();) {
      const Placement* victim = given_up_first(old, copies);
      std::erase(old, victim);
      if (!fits_without(record, {victim})) continue;
      stop(*victim, "makes room for revision " + std::to_string(record.revision));
      return true;
    }
    return false;
  }

  // Stops old copies that the wanted number can do without.
  void roll(const WorkloadRecord& record) {
    for (;;) {
      const Copies& copies = copies_of(record);
      if (copies.old.empty()) return;
      const Placement* victim = given_up_first(copies.old, copies);
      const std::uint32_t ready = copies.proven() + Copies::ready(copies.old) -
                                  (victim->status.phase == Phase::Ready ? 1U : 0U);
      const bool enough = ready >= record.spec.replicas;
      const bool useless = (going_nowhere(*victim) || done(*victim)) && !copies.current.empty();
      const bool moves = leaving_.contains(victim->node);
      const bool stuck = moves && state_.unplaceable.contains(record.spec.name);
      if (!enough && !useless && !stuck) {
        const char* whose = moves ? " on nodes that are leaving go on until "
                                  : " of an earlier revision go on until ";
        return wait(record, copies_text(copies.old.size()) + whose +
                                std::to_string(record.spec.replicas) + " are ready without them");
      }
      const std::string revision = "revision " + std::to_string(record.revision);
      stop(*victim, !moves  ? revision + " has replaced it"
                    : stuck ? victim->node +
                                  " is leaving, and no other "
                                  "node can take it"
                            : victim->node + " is leaving");
    }
  }

  // Stops copies beyond the wanted number, never one that is needed to have that many ready.
  void trim(const WorkloadRecord& record) {
    const std::string surplus =
        "more copies than the wanted " + std::to_string(record.spec.replicas);
    for (;;) {
      const Copies& copies = copies_of(record);
      if (copies.current.size() >= record.spec.replicas && !copies.moving.empty()) {
        stop(*copies.moving.front(), surplus);
        continue;
      }
      if (copies.current.size() <= record.spec.replicas) return;
      const Placement* victim = given_up_first(copies.current, copies);
      const bool counts = victim->status.phase == Phase::Ready || succeeded(*victim);
      const std::uint32_t ready = copies.proven() - (counts ? 1U : 0U);
      if (ready < record.spec.replicas && !going_nowhere(*victim)) return watch(record);
      stop(*victim, surplus);
    }
  }

  // One copy on every node that may have one. A changed spec goes from node to node: the next old
  // copy ends when every new one works. Old and new never run side by side on a node.
  void cover_nodes(const WorkloadRecord& record) {
    const std::string& name = record.spec.name;
    std::vector<std::string> reasons;
    const Copies& all = copies_of(record);
    const bool worked = all.stopping.empty() && all.proven() == all.current.size();
    const std::size_t decided = out_.commands.size();
    std::map<NodeName, Copies> by_node;
    for (const auto kind : {&Copies::current, &Copies::old, &Copies::stopping}) {
      for (const Placement* copy : all.*kind) (by_node[copy->node].*kind).push_back(copy);
    }
    for (const auto& [node, entry] : before_.nodes) {
      if (entry.state != NodeState::Alive) continue;
      Copies& here = by_node[node];
      const bool calm = worked && out_.commands.size() == decided;
      for (const Placement* old : here.old) {
        if (calm || going_nowhere(*old) || done(*old)) stop(*old, "spec changed");
      }
      for (; here.current.size() > 1; here.current.pop_back()) {
        stop(*here.current.back(), "one copy a node");
      }
      if (!here.current.empty() || !here.stopping.empty()) continue;
      if (!here.old.empty()) {  // its end frees the place
        watch(record);
        continue;
      }
      if (const auto why = occupancy_.why_not(entry, record.spec)) {
        reasons.push_back(node + ": " + *why);
        if (ever_fits(entry, record.spec)) wait(record, reasons.back());
        continue;
      }
      decide(PlaceInstance{name, record.revision, node, 0, "one copy on every node"});
    }
    const Placements& placed = occupancy_.copies_of(name);
    const bool nowhere =
        !reasons.empty() && std::none_of(placed.begin(), placed.end(), [](const Placement* copy) {
          return !copy->lost && copy->wanted == Wanted::Run;
        });
    if (nowhere) return unplaceable(record, std::move(reasons));
    placeable(name);
  }

  const ClusterState before_;  // keeps what is pointed to when state_ gets maps of its own
  ClusterState state_;
  Occupancy occupancy_;
  std::set<NodeName> leaving_;
  WallTime at_;
  Plan out_;
  std::optional<Copies> copies_;
};

}  // namespace

std::uint32_t wanted_copies(const ClusterState& state, const WorkloadSpec& spec) {
  if (!spec.on_every_node) return spec.replicas;
  return static_cast<std::uint32_t>(
      std::count_if(state.nodes.begin(), state.nodes.end(),
                    [&](const auto& node) { return ever_fits(node.second, spec); }));
}

Plan plan(ClusterState state, WallTime at, const Circumstances& /*beside*/) {
  return Planning(std::move(state), at).run();
}

}  // namespace muster::failover
