#include "failover/placement/placer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/model/fitness.h"
#include "base/model/restart_escalation.h"
#include "base/serving/serving.h"
#include "failover/placement/data_homes.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/preemption.h"
#include "failover/placement/preparation.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr std::size_t kRejectionsMax = 200;  // nodes whose reasons are stored for one workload
// The grounds are most of a placement's bytes. So a plan with more commands than this shortens
// them for further new instances.
constexpr std::size_t kFullyExplainedMax = 32;

Placements stopping_and_old(const InstanceSets& instances) {
  Placements both = instances.stopping;
  both.insert(both.end(), instances.old.begin(), instances.old.end());
  return both;
}

// For a workload that runs once: returns the instance that must end before the next starts, or
// null.
const Placement* earlier_run(const WorkloadRecord& record, const InstanceSets& instances) {
  if (record.spec.restart.when != RestartWhen::Never) return nullptr;
  const auto runs = [](const Placement* placement) { return !done(*placement); };
  if (const auto one = std::ranges::find_if(instances.stopping, runs);
      one != instances.stopping.end())
    return *one;
  const auto old = std::ranges::find_if(instances.old, runs);
  const auto count = static_cast<std::size_t>(std::ranges::count_if(instances.old, runs));
  return count != 0 && instances.current.size() + count >= record.replicas() ? *old : nullptr;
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
    if (std::string why = replaces != nullptr ? holds_.why_no_move(*replaces) : ""; !why.empty())
      return hold(record, std::move(why));
    if (std::string why = holds_.why_not_yet(record); !why.empty()) {
      hold(record, std::move(why));
      return repair_with_former(record, replaces);
    }
    if (placed && draft_.is_full(replaces != nullptr)) {
      draft_.plan().incomplete = true;
      return draft_.wait(record, "its further instances are being placed");
    }
    const Step step =
        spec.exclusive ? add_exclusive(record, replaces) : add_instance(record, replaces, rolls);
    placed = placed || step == Step::Taken;
    if (step == Step::Taken) continue;
    if (step == Step::Waits) return draft_.is_stuck() ? void() : draft_.placeable(spec.name);
    if (preempt(draft_, holds_, record)) {
      if (draft_.is_stuck()) return;
      ++promised;
      continue;
    }
    find_no_room(record);
    return repair_with_former(record, replaces);
  }
}

void Placer::find_no_room(const WorkloadRecord& record) {
  const DataHomes homes(draft_, record);
  if (const WallTime at = homes.changes_at(); at != WallTime{}) draft_.replan_at(at);
  std::vector<std::string> reasons;
  for (const Rejection& r : draft_.occupancy().rejections(record.spec, kRejectionsMax)) {
    reasons.push_back(r.node + ": " + r.reason);
  }
  if (reasons.size() == kRejectionsMax && draft_.state().nodes.size() > kRejectionsMax)
    reasons.emplace_back("further nodes are not listed");
  if (std::string why = homes.why_nowhere_else(); !why.empty()) reasons.push_back(std::move(why));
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
  if (draft_.is_unplaceable(name) && !choose(record, record.spec, {}).node.empty()) {
    draft_.placeable(name);
  }
}

// Returns the instance that the next placement replaces, or null: one that its node has given up,
// or else the oldest unreplaced one that is lost or must move, unless it is bound to its node.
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
  const DataHomes homes(draft_, record);
  for (const Placement* placement : all) {
    if (placement->wanted == Wanted::Stop || done(*placement) || homes.is_bound(*placement))
      continue;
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
  request.with_grounds = true;
  request.is_one_of_many = replaces == nullptr && !instances.current.empty() &&
                           draft_.plan().commands.size() >= kFullyExplainedMax;
  request.after_loss = replaces != nullptr && draft_.nodes().has_lost(*replaces);
  if (replaces != nullptr && draft_.evicted().contains(replaces->instance))
    request.gone = replaces->node;
  if (record.roll.open()) request.gone = record.roll.refused_on;
  if (replaces != nullptr && replaces->revision == record.revision) {
    request.given_up_on = replaces->given_up_on;
    if (given_up(record, *replaces) == GivenUp::There)
      request.given_up_on.push_back(replaces->node);
  }
  const Placements before = record.spec.exclusive ? stopping_and_old(instances) : Placements();
  if (!before.empty()) {
    request.last = before.back()->node;
  } else if (const auto ended = ended_on_.find(record.spec.name); ended != ended_on_.end()) {
    request.last = ended->second;
  }
  return request;
}

// Prefers the node that a drain, a rebalance or a node replacement names, if it can be used.
Choice Placer::choose(const WorkloadRecord& record, const WorkloadSpec& spec,
                      PlacementRequest request, const Placement* replaces) const {
  if (const Choice& former = draft_.nodes().returns_to; !former.node.empty()) return former;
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
  Choice choice = DataHomes(draft_, record).choose(spec, std::move(request), replaces);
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
  if (!command.is_second) DataHomes(draft_, record).complete(replaces, command);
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
  Choice choice = choose(record, record.spec, request, replaces);
  if (!choice.node.empty()) {
    if (const Placement* earlier = earlier_run(record, instances)) {
      make_room(record, *earlier);
      return Step::Waits;
    }
    place(record, std::move(choice), replaces);
    return Step::Taken;
  }
  // Stopping instances may free the needed room, so the workload is not marked as unplaceable.
  if (!instances.stopping.empty() &&
      !choose_without(record, instances.stopping, anywhere).node.empty()) {
    draft_.wait(record, needs_room_of(*instances.stopping.front()));
    return Step::Waits;
  }
  // Stop one old instance if its data, port or memory is what blocks the new instance.
  const bool open = record.roll.open();
  std::set<InstanceId> first = instances.replaced;
  for (const Placement* placement : instances.old) {
    if (open && placement->revision != record.roll.stable) first.insert(placement->instance);
  }
  const bool may = rolls && (update_of(record.spec).make_room || is_replaced_at_home(record));
  // One instance is down already, or will be. A second one could cost the others their quorum.
  const bool is_short = may && !DataHomes(draft_, record).absent_home().empty();
  for (Placements old = may ? instances.old : Placements(); !old.empty();) {
    const Placement* victim = first_to_stop(old, first);
    std::erase(old, victim);
    if ((is_short && is_ready(*victim)) || choose_without(record, {victim}, anywhere).node.empty())
      continue;
    // An instance that this rollout has placed as a repair would be placed again at once.
    const bool useless = is_failing(*victim) && victim->placed_at < record.applied_at;
    std::string why = open && !useless ? why_no_room_yet(record) : "";
    why.empty() ? make_room(record, *victim) : draft_.wait(record, std::move(why));
    return Step::Waits;
  }
  return Step::NoRoom;
}

std::optional<Revision> Placer::former_revision(const WorkloadRecord& record) const {
  if (record.roll.rollback_to != 0) return std::nullopt;
  std::optional<Revision> stable = stable_of(draft_.state(), record);
  if (stable && !stable->spec.exclusive) return std::nullopt;
  return stable;
}

// The newest revision cannot start, for whatever reason, so a lost or moving instance gets the
// former revision.
void Placer::repair_with_former(const WorkloadRecord& record, const Placement* replaces) {
  const std::optional<Revision> former = former_revision(record);
  if (!former) return;
  const Placements before = stopping_and_old(draft_.instances_of(record));
  const bool stays = std::ranges::any_of(before, [&](const Placement* placement) {
    return placement->wanted == Wanted::Run && !done(*placement) &&
           !draft_.nodes().moves(*placement);
  });
  if (stays || !holds_.why_not_yet(former->spec, true).empty()) return;
  Choice choice = draft_.occupancy().without(before, [&] {
    return choose(record, former->spec, {.with_grounds = true, .revision = former->number},
                  replaces);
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
    return placement->wanted == Wanted::Run &&
           can_serve(serving_of(draft_.state(), record.spec, *placement));
  });
  PlacementRequest request = request_for(record, draft_.instances_of(record), replaces);
  // Also keep an instance that has returned to a draining node and is still starting.
  request.forgets_no_failure = std::ranges::any_of(before, [&](const Placement* placement) {
    return placement->wanted == Wanted::Run && !is_failing(*placement) &&
           draft_.nodes().vacated.contains(placement->node);
  });
  std::vector<std::string> refusals;
  while (refusals.size() < kNodesAskedMax) {
    Choice choice = draft_.occupancy().without(
        before, [&] { return choose(record, record.spec, request, replaces); });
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
      if (found.state == Preparation::State::Waits) repair_with_former(record, replaces);
      return std::nullopt;
    }
    refusals.push_back(std::move(found.why));
    request.excluded.push_back(std::move(choice.node));
  }
  std::string all;
  for (const std::string& one : refusals) all += (all.empty() ? "" : "; ") + one;
  draft_.note_refusal({.node = {}, .why = std::move(all)});
  draft_.unplaceable(record, std::move(refusals));
  repair_with_former(record, replaces);
  return std::nullopt;
}

// After onRelease has failed, the instance on that node does not move, and the next one starts
// there.
bool Placer::stays_called_back(const WorkloadRecord& record, const Placements& before) {
  const Callback back = callback_of(draft_.state(), record, draft_.now());
  if (back.node.empty()) return false;
  const auto moving = std::ranges::find_if(before, [&](const Placement* one) {
    return one->node == back.node && one->wanted == Wanted::Run && !done(*one) &&
           draft_.nodes().moves(*one);
  });
  if (moving != before.end()) {
    if (is_failing(**moving)) return false;
    draft_.wait(record, called_off_text(record, back.node));
    return true;
  }
  const NodeRecord& node = draft_.state().nodes.at(back.node);
  const bool is_emptied = node.vacates() && (node.leaves() || draft_.now() >= node.drain_by);
  if (!is_emptied && ever_fits(node, record.spec) &&
      start_failure(record, record.revision, node) == nullptr)
    draft_.return_to({back.node, release_hook_of(record.spec) + " has failed there"});
  return false;
}

// The lease keeps the successor from overlapping an exclusive instance, but not an instance of a
// revision that had no lease.
Placer::Step Placer::add_exclusive(const WorkloadRecord& record, const Placement* replaces) {
  const Placements before = stopping_and_old(draft_.instances_of(record));
  if (stays_called_back(record, before)) return Step::Waits;
  if (record.roll.pause == Pause::Asked && std::ranges::any_of(before, [&](const Placement* one) {
        return one->wanted == Wanted::Run && !done(*one) && !draft_.nodes().moves(*one);
      }))
    return Step::Waits;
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
      instances, [&] { return DataHomes(draft_, record).choose(record.spec, request, nullptr); });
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
