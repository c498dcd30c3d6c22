#include "failover/placement/placer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/model/fitness.h"
#include "base/model/restart_escalation.h"
#include "failover/placement/instance_numbers.h"
#include "failover/placement/preparation.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr std::size_t kNodesAskedMax = 8;    // for the preflight of one start
constexpr std::size_t kRejectionsMax = 200;  // nodes whose reasons are stored for one workload
// A higher priority waits this long for the replacement of an instance that it preempts.
constexpr std::chrono::seconds kEvictionTimeout{30};

Placements stopping_and_old(const InstanceSets& instances) {
  Placements both = instances.stopping;
  both.insert(both.end(), instances.old.begin(), instances.old.end());
  return both;
}

std::string needs_room_of(const Placement& placement) {
  return "the next instance needs the room of one that ends: " + instance_text(placement) +
         " is ending";
}

}  // namespace

// During a rollout at most one new instance at a time is not ready.
void Placer::fill(const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  bool placed = false;
  for (std::size_t promised = 0;;) {  // counts instances whose room is being cleared
    const InstanceSets& instances = draft_.instances_of(record);
    const std::size_t there = instances.current.size() + promised;
    if (there >= record.replicas()) return draft_.placeable(spec.name);
    PlacementHolds::Held held = holds_.held_back(record, instances);
    if (there + held.instances >= record.replicas()) return hold(record, std::move(held.why));
    const bool rolls =
        std::any_of(instances.old.begin(), instances.old.end(),
                    [&](const auto* old) { return old->revision != record.revision; });
    if (rolls && promised != 0) return draft_.placeable(spec.name);
    if (rolls && instances.proven() < there) return draft_.watch(record);
    const Placement* replaces = unreplaced(record, instances);
    std::string why = holds_.why_not_yet(record);
    if (why.empty() && replaces != nullptr) why = holds_.why_no_move(*replaces);
    if (!why.empty()) return hold(record, std::move(why));
    if (placed && draft_.is_full(replaces != nullptr)) {
      draft_.plan().incomplete = true;
      return draft_.wait(record, "its further instances are being placed");
    }
    const Step step =
        spec.exclusive ? add_exclusive(record, replaces) : add_instance(record, replaces, rolls);
    placed = placed || step == Step::Taken;
    if (step == Step::Taken) continue;
    if (step == Step::Waits) return draft_.is_stuck() ? void() : draft_.placeable(spec.name);
    if (preempt(record)) {
      if (draft_.is_stuck()) return;
      ++promised;
      continue;
    }
    return find_no_room(record);
  }
}

void Placer::find_no_room(const WorkloadRecord& record) {
  std::vector<std::string> reasons;
  for (const Rejection& r : draft_.occupancy().rejections(record.spec, kRejectionsMax)) {
    reasons.push_back(r.node + ": " + r.reason);
  }
  if (reasons.size() == kRejectionsMax && draft_.state().nodes.size() > kRejectionsMax)
    reasons.emplace_back("further nodes are not listed");
  if (record.roll.open() && !record.roll.refused_on.empty())
    reasons.push_back(record.roll.refused_on + ": it has refused an instance of this revision");
  if (std::string failures = start_failures_text(record, record.revision); !failures.empty())
    reasons.push_back("it has failed on " + failures);
  draft_.unplaceable(record, std::move(reasons));
}

// Records why the workload waits. If a node has room, the workload is no longer unplaceable.
void Placer::hold(const WorkloadRecord& record, std::string why) {
  draft_.wait(record, std::move(why));
  const std::string& name = record.spec.name;
  if (draft_.is_unplaceable(name) && !draft_.occupancy().choose(record.spec).node.empty()) {
    draft_.placeable(name);
  }
}

// Returns the instance that the next placement replaces, or null: one that its node has given up,
// or else the oldest unreplaced one that is lost or must move.
const Placement* Placer::unreplaced(const WorkloadRecord& record, const InstanceSets& instances,
                                    bool is_short) {
  for (const Placement* placement : instances.moving) {
    if (holds_.why_not_replaced(record, *placement).empty()) return placement;
  }
  if (instances.lost.empty() && instances.old.empty()) return nullptr;
  const Placements& all = draft_.occupancy().instances_of(record.spec.name);
  const bool missing =
      is_short || instances.current.size() + instances.old.size() < record.replicas();
  std::set<InstanceId> taken;
  std::set<InstanceId> relieved;  // replaced by an instance that is still wanted
  for (const Placement* placement : all) {
    if (placement->replaces == 0) continue;
    taken.insert(placement->replaces);
    if (placement->wanted == Wanted::Run && !draft_.nodes().has_lost(*placement))
      relieved.insert(placement->replaces);
  }
  for (const Placement* placement : all) {
    if (placement->wanted == Wanted::Stop || done(*placement)) continue;
    if (draft_.nodes().has_lost(*placement)
            ? missing && !taken.contains(placement->instance) &&
                  holds_.why_not_replaced(record, *placement).empty()
            : draft_.nodes().moves(*placement) && !relieved.contains(placement->instance)) {
      return placement;
    }
  }
  return nullptr;
}

PlacementRequest Placer::request_for(const WorkloadRecord& record, const InstanceSets& instances,
                                     const Placement* replaces) const {
  PlacementRequest request;
  request.with_grounds = draft_.context().version >= kRelease0_9;
  request.after_loss = replaces != nullptr && draft_.nodes().has_lost(*replaces);
  if (replaces != nullptr && draft_.evicted().contains(replaces->instance))
    request.gone = replaces->node;
  if (record.roll.open()) request.gone = record.roll.refused_on;
  if (replaces != nullptr && replaces->revision == record.revision) {
    request.given_up_on = replaces->given_up_on;
    if (given_up(record, *replaces) == GivenUp::There)
      request.given_up_on.push_back(replaces->node);
  }
  if (keeps_data(record.spec)) prefer_homes(record, draft_.occupancy(), replaces, request);
  const Placements before = record.spec.exclusive ? stopping_and_old(instances) : Placements();
  if (!before.empty()) {
    request.last = before.back()->node;
  } else if (const auto ended = ended_on_.find(record.spec.name); ended != ended_on_.end()) {
    request.last = ended->second;
  }
  return request;
}

// Prefers the node that a drain, a rebalance or a node replacement names, if it can be used.
Choice Placer::choose(const WorkloadSpec& spec, const PlacementRequest& request,
                      const Placement* replaces) const {
  if (const NodeName& former = draft_.nodes().returns_to; !former.empty())
    return {former, former + " is draining, but no other node can start it"};
  const auto from =
      replaces == nullptr ? draft_.state().nodes.end() : draft_.state().nodes.find(replaces->node);
  if (replaces != nullptr && from != draft_.state().nodes.end()) {
    const bool balances = !replaces->moves_to.empty();
    const auto to =
        draft_.state().nodes.find(balances ? replaces->moves_to : from->second.marks.successor);
    if (to != draft_.state().nodes.end() && to->first != request.gone &&
        std::ranges::count(request.excluded, to->first) == 0 && !is_unhealthy(to->second) &&
        !draft_.occupancy().why_not(to->second, spec)) {
      return {to->first,
              to->first + (balances ? " is emptier than " : " takes the place of ") + from->first};
    }
  }
  Choice choice = draft_.occupancy().choose_for(spec, request);
  const bool yields =
      choice.last_resort && spec.priority != 0 && !starved_for(draft_, spec, choice.node).empty();
  return yields ? Choice() : choice;
}

void Placer::place(const WorkloadRecord& record, Choice choice, const Placement* replaces,
                   std::uint64_t revision) {
  place(record,
        {record.spec.name, revision != 0 ? revision : record.revision, std::move(choice.node), 0,
         std::move(choice.reason), std::move(choice.grounds)},
        replaces);
}

void Placer::place_second(const WorkloadRecord& record, Choice choice, const Placement& first,
                          std::uint64_t revision, bool proven) {
  PlaceInstance command{record.spec.name,         revision,
                        std::move(choice.node),   0,
                        std::move(choice.reason), std::move(choice.grounds)};
  command.is_second = true;
  command.proven = proven;
  place(record, std::move(command), &first);
}

void Placer::place(const WorkloadRecord& record, PlaceInstance command, const Placement* replaces) {
  Placements changes =
      record.spec.exclusive ? draft_.occupancy().instances_of(record.spec.name) : Placements();
  if (replaces != nullptr) {
    const std::string instance = "instance " + std::to_string(replaces->instance);
    if (given_up(record, *replaces) == GivenUp::There) {
      command.reason += "; " + instance + " was given up on " + replaces->node + ", move " +
                        std::to_string(replaces->given_up_on.size() + 1) + " of " +
                        std::to_string(moves_of(record.spec));
    } else {
      command.reason += "; replaces " + instance;
    }
    command.replaces = replaces->instance;
    if (!record.spec.exclusive) changes.push_back(replaces);
    holds_.count_move(draft_.now());
  }
  std::vector<std::string> grounds =
      std::exchange(command.grounds, {});  // The scratch state does not need the grounds.
  if (draft_.decide(std::move(command), changes))
    get<PlaceInstance>(draft_.plan().commands.back()).grounds = std::move(grounds);
}

Placer::Step Placer::add_instance(const WorkloadRecord& record, const Placement* replaces,
                                  bool rolls) {
  const InstanceSets& instances = draft_.instances_of(record);
  if (const Placement* member = on_preferred(record, instances)) {
    make_room(record, *member);
    return Step::Waits;
  }
  const PlacementRequest request = request_for(record, instances, replaces);
  const PlacementRequest anywhere{.gone = request.gone};
  Choice choice = choose(record.spec, request, replaces);
  if (!choice.node.empty()) {
    place(record, std::move(choice), replaces);
    return Step::Taken;
  }
  // Stopping instances may free the needed room, so the workload is not marked as unplaceable.
  if (!instances.stopping.empty() &&
      !choose_without(record, instances.stopping, anywhere).node.empty()) {
    draft_.wait(record, needs_room_of(*instances.stopping.front()));
    return Step::Waits;
  }
  // Stop one old instance if its port or memory is what blocks the new instance.
  const bool open = record.roll.open();
  std::set<InstanceId> first = instances.replaced;
  for (const Placement* placement : instances.old) {
    if (open && placement->revision != record.roll.stable) first.insert(placement->instance);
  }
  const bool may = rolls && update_of(record.spec).make_room;
  for (Placements old = may ? instances.old : Placements(); !old.empty();) {
    const Placement* victim = first_to_stop(old, first);
    std::erase(old, victim);
    if (choose_without(record, {victim}, anywhere).node.empty()) continue;
    // An instance that this rollout has placed as a repair would be placed again at once.
    const bool useless = is_failing(*victim) && victim->placed_at < record.applied_at;
    std::string why = open && !useless ? why_no_room_yet(record) : "";
    why.empty() ? make_room(record, *victim) : draft_.wait(record, std::move(why));
    return Step::Waits;
  }
  return Step::NoRoom;
}

std::optional<Revision> Placer::former_revision(const WorkloadRecord& record) const {
  if (record.roll.rollback_to != 0 || draft_.context().version < kRelease0_10) return std::nullopt;
  std::optional<Revision> stable = stable_of(draft_.state(), record);
  if (stable && !stable->spec.exclusive) return std::nullopt;
  return stable;
}

// The newest revision cannot start, so a lost or moving instance gets the former revision.
void Placer::repair_with_former(const WorkloadRecord& record, const Placements& before,
                                const Placement* replaces) {
  const std::optional<Revision> former = former_revision(record);
  const bool stays = std::ranges::any_of(before, [&](const Placement* placement) {
    return placement->wanted == Wanted::Run && !done(*placement) &&
           !draft_.nodes().moves(*placement);
  });
  if (!former || stays) return;
  Choice choice = draft_.occupancy().without(before, [&] {
    return choose(former->spec, {.with_grounds = true, .revision = former->number}, replaces);
  });
  if (choice.node.empty() || choice.last_resort ||
      !draft_.occupancy().has_room_on(choice.node, former->spec) ||
      (replaces != nullptr && !holds_.why_not_succeeded(*replaces, choice.node).empty()))
    return;
  choice.reason += "; revision " + std::to_string(record.revision) + " cannot start yet";
  place(record, std::move(choice), replaces, former->number);
}

std::optional<Choice> Placer::choose_prepared(const WorkloadRecord& record,
                                              const Placements& before, const Placement* replaces) {
  const auto serving = std::ranges::find_if(before, [&](const Placement* placement) {
    return works(*placement) &&
           link_condition(draft_.state().nodes.at(placement->node), record.spec) == nullptr;
  });
  PlacementRequest request = request_for(record, draft_.instances_of(record), replaces);
  // Also keep an instance that has returned to a draining node and is still starting.
  request.forgets_no_failure = std::ranges::any_of(before, [&](const Placement* placement) {
    return placement->wanted == Wanted::Run && !is_failing(*placement) &&
           draft_.nodes().vacated.contains(placement->node);
  });
  std::vector<std::string> refusals;
  while (refusals.size() < kNodesAskedMax) {
    Choice choice =
        draft_.occupancy().without(before, [&] { return choose(record.spec, request, replaces); });
    if (choice.node.empty() && refusals.empty()) return choice;
    if (choice.node.empty()) break;
    Preparation found;
    if (choice.last_resort && request.forgets_no_failure) {
      const NodeRecord& node = draft_.state().nodes.at(choice.node);
      const StartFailure* failure = start_failure(record, record.revision, node);
      found = {Preparation::State::Refused,
               choice.node + ": " +
                   (failure != nullptr ? failure->why : conditions_text(node.conditions))};
    } else if (serving != before.end() || former_revision(record).has_value()) {
      found = prepare(draft_, record, choice.node);
    }
    if (found.state == Preparation::State::Ready) return choice;
    if (found.state != Preparation::State::Refused) {
      draft_.wait(record, serving == before.end()
                              ? found.why
                              : instance_text(**serving) + " keeps running: " + found.why);
      if (found.state == Preparation::State::Asked)
        draft_.occupancy().promise(record.spec, choice.node);
      if (found.state == Preparation::State::Waits) repair_with_former(record, before, replaces);
      return std::nullopt;
    }
    refusals.push_back(std::move(found.why));
    request.excluded.push_back(std::move(choice.node));
  }
  std::string all;
  for (const std::string& one : refusals) all += (all.empty() ? "" : "; ") + one;
  draft_.note_refusal({.node = {}, .why = std::move(all)});
  draft_.unplaceable(record, std::move(refusals));
  repair_with_former(record, before, replaces);
  return std::nullopt;
}

// The lease keeps the successor from overlapping an exclusive instance, but not an instance of a
// revision that had no lease.
Placer::Step Placer::add_exclusive(const WorkloadRecord& record, const Placement* replaces) {
  const Placements before = stopping_and_old(draft_.instances_of(record));
  std::optional<Choice> prepared = choose_prepared(record, before, replaces);
  if (!prepared) return Step::Waits;
  Choice choice = std::move(*prepared);
  if (choice.node.empty()) return Step::NoRoom;
  if (replaces != nullptr && replaces->node == choice.node &&
      replaces->revision == record.revision &&
      draft_.nodes().displaced.contains(replaces->instance)) {
    draft_.wait(record, instance_text(*replaces) + " stays: no other node can start it");
    return Step::Waits;
  }
  if (std::string why = replaces != nullptr ? holds_.why_not_succeeded(*replaces, choice.node) : "";
      !why.empty()) {
    draft_.wait(record, std::move(why));
    return Step::Waits;
  }
  const bool room = draft_.occupancy().has_room_on(choice.node, record.spec);
  bool waits = false;
  for (const Placement* placement : before) {
    if (done(*placement)) continue;
    if (!placement->exclusive) {
      if (placement->wanted == Wanted::Run) {
        draft_.stop(*placement, "revision " + std::to_string(record.revision) + " is exclusive");
      }
      if (draft_.nodes().cut_off.contains(placement->node)) continue;
      draft_.wait(record,
                  "the exclusive instance starts when " + instance_text(*placement) + " has ended");
      waits = true;
    } else if (!room && placement->node == choice.node) {
      make_room(record, *placement);
      waits = true;
    }
  }
  if (waits) return Step::Waits;
  place(record, std::move(choice), replaces);
  draft_.return_to({});
  return Step::Taken;
}

Choice Placer::choose_without(const WorkloadRecord& record, const Placements& instances,
                              const PlacementRequest& request) {
  return draft_.occupancy().without(
      instances, [&] { return draft_.occupancy().choose_for(record.spec, request); });
}

// Returns the old member on the group's preferred node, or null. The last instance of a rollout
// waits for that member's room, or the group would lose its preferred node.
const Placement* Placer::on_preferred(const WorkloadRecord& record, const InstanceSets& instances) {
  const BoxedOptional<GroupSpec>& group = record.spec.group;
  if (!group || instances.current.size() + 1 != record.replicas()) return nullptr;
  if (record.roll.open() && group->prefer == record.roll.refused_on) return nullptr;
  for (const Placement* placement : stopping_and_old(instances)) {
    if (placement->node != group->prefer || done(*placement)) continue;
    if (choose_without(record, {placement}).node == group->prefer) return placement;
  }
  return nullptr;
}

// Stops `placement` if it may stop. A sole active instance may: it has no standby to wait for.
void Placer::make_room(const WorkloadRecord& record, const Placement& placement) {
  if (placement.wanted == Wanted::Run) {
    const InstanceSets& instances = draft_.instances_of(record);
    const bool alone = instances.current.empty() && instances.old.size() == 1;
    std::string why = alone ? "" : why_spared(record, instances, placement);
    if (why.empty()) why = why_kept_running(draft_, record, placement);
    if (!why.empty()) return draft_.wait(record, std::move(why));
    draft_.stop(placement, "makes room for revision " + std::to_string(record.revision));
  }
  draft_.wait(record, needs_room_of(placement));
}

// Whether the victim keeps running until its replacement is ready elsewhere.
bool Placer::moves_first(const Placement& victim) {
  const auto found = draft_.state().workloads.find(victim.workload);
  if (found == draft_.state().workloads.end() || !works(victim)) return false;
  const WorkloadRecord& record = found->second;
  if (record.spec.job || record.spec.on_every_node || lease_of(record.spec) != Duration{0} ||
      record.roll.open())
    return false;
  for (const Placement* next : draft_.occupancy().instances_of(victim.workload)) {
    if (next->replaces != victim.instance || next->wanted == Wanted::Stop) continue;
    const WallTime until = draft_.since(next->placed_at) + kEvictionTimeout;
    draft_.replan_at(until);
    return draft_.now() < until && !works(*next) && !is_failing(*next);
  }
  const Choice choice = draft_.occupancy().choose_for(record.spec, {.gone = victim.node});
  return !choice.node.empty() && !choice.last_resort && holds_.why_no_move(victim).empty() &&
         record.spec.after.empty();
}

// Stops or moves lower-priority instances to make room. Returns false if that cannot help. Every
// plan reserves the room again until it is free, so that no victim gets a part of it back.
bool Placer::preempt(const WorkloadRecord& record, std::string_view only) {
  const WorkloadSpec& spec = record.spec;
  if (spec.priority == 0) return false;
  const InstanceSets& instances = draft_.instances_of(record);
  // A workload that has lost instances cannot wait.
  const bool can_wait = std::ranges::all_of(instances.lost, [&](const Placement* placement) {
    return instances.replaced.contains(placement->instance);
  });
  std::optional<Eviction> eviction;
  Preparation found;
  std::vector<std::string> refusals;
  for (std::vector<NodeName> excluded; excluded.size() < kNodesAskedMax;) {
    eviction = draft_.occupancy().eviction_for(spec, only, excluded);
    if (!eviction) break;
    const bool breaks =
        std::ranges::any_of(eviction->victims, [](const auto* one) { return works(*one); });
    found = can_wait && breaks ? prepare(draft_, record, eviction->node) : Preparation();
    if (found.state != Preparation::State::Refused || !only.empty()) break;
    refusals.push_back(found.why);
    excluded.push_back(std::exchange(eviction, std::nullopt)->node);
  }
  if (!eviction && refusals.empty()) return false;
  if (!eviction) {
    draft_.unplaceable(record, std::move(refusals));
    return true;
  }
  if (found.state != Preparation::State::Ready) {
    if (found.state == Preparation::State::Asked) draft_.occupancy().promise(spec, eviction->node);
    draft_.wait(record, "nothing makes room for it yet: " + found.why);
    return true;
  }
  for (const Placement* victim : eviction->victims) {
    std::string why = "makes room for " + spec.name + ", which has the higher priority " +
                      std::to_string(spec.priority);
    const bool moves = can_wait && moves_first(*victim);
    moves ? draft_.evict(*victim, std::move(why)) : draft_.stop(*victim, std::move(why));
  }
  draft_.occupancy().promise(spec, eviction->node);
  draft_.wait(record,
              "the next instance needs the room of instances that end on " + eviction->node);
  return true;
}

// Only one old instance at a time is stopped to make room.
std::string Placer::why_no_room_yet(const WorkloadRecord& record) {
  const InstanceSets& instances = draft_.instances_of(record);
  const auto text = [](const Placement& placement, const char* what) {
    return "the next instance needs the room of an old one, which ends when " +
           instance_text(placement) + what;
  };
  if (!instances.stopping.empty()) return text(*instances.stopping.front(), " has ended");
  for (const Placements* some : {&instances.current, &instances.old}) {
    for (const Placement* placement : *some) {
      const bool awaited = is_new(record, *placement) || stands_in(record, *placement);
      if (awaited && !is_available(record, *placement) &&
          !draft_.nodes().cut_off.contains(placement->node))
        return text(*placement, " is healthy");
    }
  }
  return "";
}

}  // namespace muster::failover
