#include "failover/placement/placer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/model/fitness.h"
#include "base/model/ladder.h"
#include "failover/placement/instance_numbers.h"
#include "failover/placement/preparation.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

constexpr std::uint32_t kGroundsSince = 6;   // version whose PlaceInstance has them
constexpr std::size_t kNodesAskedMax = 8;    // to prepare one start
constexpr std::size_t kRejectionsMax = 200;  // nodes whose reasons are stored for one workload
// A higher priority waits so long for the replacement of an instance whose room it takes.
constexpr std::chrono::seconds kEvictionPatience{30};

Placements on_their_way_out(const Copies& copies) {
  Placements both = copies.stopping;
  both.insert(both.end(), copies.old.begin(), copies.old.end());
  return both;
}

std::string needs_room_of(const Placement& copy) {
  return "the next instance needs the room of one that ends: " + instance_text(copy) + " is ending";
}

}  // namespace

// During a rollout at most one new instance at a time is not ready.
void Placer::fill(const WorkloadRecord& record) {
  const WorkloadSpec& spec = record.spec;
  bool placed = false;
  for (std::size_t promised = 0;;) {  // instances whose room is being cleared
    const Copies& copies = draft_.copies_of(record);
    const std::size_t there = copies.current.size() + promised;
    if (there >= record.replicas()) return draft_.placeable(spec.name);
    PlacementHolds::Held held = holds_.held_back(record, copies);
    if (there + held.copies >= record.replicas()) return hold(record, std::move(held.why));
    const bool rolls = std::any_of(copies.old.begin(), copies.old.end(), [&](const auto* old) {
      return old->revision != record.revision;
    });
    if (rolls && promised != 0) return draft_.placeable(spec.name);
    if (rolls && copies.proven() < there) return draft_.watch(record);
    const Placement* replaces = unreplaced(record, copies);
    std::string why = holds_.why_not_yet(record);
    if (why.empty() && replaces != nullptr) why = holds_.why_no_move(*replaces);
    if (!why.empty()) return hold(record, std::move(why));
    if (placed && draft_.is_full(replaces != nullptr)) {
      draft_.plan().incomplete = true;
      return draft_.wait(record, "its further instances are being placed");
    }
    const Step step =
        spec.exclusive ? add_exclusive(record, replaces) : add_copy(record, replaces, rolls);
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

// It is not the lack of room any more that keeps an instance back, if it ever was.
void Placer::hold(const WorkloadRecord& record, std::string why) {
  draft_.wait(record, std::move(why));
  const std::string& name = record.spec.name;
  if (draft_.is_unplaceable(name) && !draft_.occupancy().choose(record.spec).node.empty()) {
    draft_.placeable(name);
  }
}

// The instance that the next placement stands in for: one that was given up where it was, else the
// oldest not yet replaced of those that are lost or whose node is vacated; null: none.
const Placement* Placer::unreplaced(const WorkloadRecord& record, const Copies& copies,
                                    bool is_short) {
  for (const Placement* copy : copies.moving) {
    if (holds_.why_not_replaced(record, *copy).empty()) return copy;
  }
  if (copies.lost.empty() && copies.old.empty()) return nullptr;
  const Placements& all = draft_.occupancy().copies_of(record.spec.name);
  const bool missing = is_short || copies.current.size() + copies.old.size() < record.replicas();
  std::set<InstanceId> taken;
  std::set<InstanceId> relieved;  // by one that is still to run
  for (const Placement* copy : all) {
    if (copy->replaces == 0) continue;
    taken.insert(copy->replaces);
    if (copy->wanted == Wanted::Run && !draft_.nodes().has_lost(*copy))
      relieved.insert(copy->replaces);
  }
  for (const Placement* copy : all) {
    if (copy->wanted == Wanted::Stop || done(*copy)) continue;
    if (draft_.nodes().has_lost(*copy)
            ? missing && !taken.contains(copy->instance) &&
                  holds_.why_not_replaced(record, *copy).empty()
            : draft_.nodes().moves(*copy) && !relieved.contains(copy->instance)) {
      return copy;
    }
  }
  return nullptr;
}

PlacementRequest Placer::request_for(const WorkloadRecord& record, const Copies& copies,
                                     const Placement* replaces) const {
  PlacementRequest request;
  request.with_grounds = draft_.circumstances().version >= kGroundsSince;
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
  const Placements before = record.spec.exclusive ? on_their_way_out(copies) : Placements();
  if (!before.empty()) {
    request.last = before.back()->node;
  } else if (const auto ended = ended_on_.find(record.spec.name); ended != ended_on_.end()) {
    request.last = ended->second;
  }
  return request;
}

// Where somebody has said that the instance is to go, if it can.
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
        std::ranges::count(request.excluded, to->first) == 0 && !is_sick(to->second) &&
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
      record.spec.exclusive ? draft_.occupancy().copies_of(record.spec.name) : Placements();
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
      std::exchange(command.grounds, {});  // not for the scratch state
  if (draft_.decide(std::move(command), changes))
    get<PlaceInstance>(draft_.plan().commands.back()).grounds = std::move(grounds);
}

Placer::Step Placer::add_copy(const WorkloadRecord& record, const Placement* replaces, bool rolls) {
  const Copies& copies = draft_.copies_of(record);
  if (const Placement* member = on_preferred(record, copies)) {
    make_room(record, *member);
    return Step::Waits;
  }
  const PlacementRequest request = request_for(record, copies, replaces);
  const PlacementRequest anywhere{.gone = request.gone};
  Choice choice = choose(record.spec, request, replaces);
  if (!choice.node.empty()) {
    place(record, std::move(choice), replaces);
    return Step::Taken;
  }
  // What is on its way out may leave the room that is wanted: nobody need be told.
  if (!copies.stopping.empty() && !choose_without(record, copies.stopping, anywhere).node.empty()) {
    draft_.wait(record, needs_room_of(*copies.stopping.front()));
    return Step::Waits;
  }
  // One old instance ends if that lets a new one be placed: it holds the port or the memory.
  const bool open = record.roll.open();
  std::set<InstanceId> first = copies.replaced;
  for (const Placement* copy : copies.old) {
    if (open && copy->revision != record.roll.stable) first.insert(copy->instance);
  }
  const bool may = rolls && update_of(record.spec).make_room;
  for (Placements old = may ? copies.old : Placements(); !old.empty();) {
    const Placement* victim = given_up_first(old, first);
    std::erase(old, victim);
    if (choose_without(record, {victim}, anywhere).node.empty()) continue;
    // One that this rollout has placed as a repair would be placed again at once.
    const bool useless = going_nowhere(*victim) && victim->placed_at < record.applied_at;
    std::string why = open && !useless ? why_no_room_yet(record) : "";
    why.empty() ? make_room(record, *victim) : draft_.wait(record, std::move(why));
    return Step::Waits;
  }
  return Step::NoRoom;
}

std::optional<Revision> Placer::former_revision(const WorkloadRecord& record) const {
  if (record.roll.like != 0 || draft_.circumstances().version < kConditionsSince)
    return std::nullopt;
  std::optional<Revision> stable = stable_of(draft_.state(), record);
  if (stable && !stable->spec.exclusive) return std::nullopt;
  return stable;
}

// The newest revision cannot start. An instance that is lost or has to move does not wait for it.
void Placer::repair_with_former(const WorkloadRecord& record, const Placements& before,
                                const Placement* replaces) {
  const std::optional<Revision> former = former_revision(record);
  const bool stays = std::ranges::any_of(before, [&](const Placement* copy) {
    return copy->wanted == Wanted::Run && !done(*copy) && !draft_.nodes().moves(*copy);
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
  const auto serving = std::ranges::find_if(before, [&](const Placement* copy) {
    return works(*copy) &&
           link_trouble(draft_.state().nodes.at(copy->node), record.spec) == nullptr;
  });
  PlacementRequest request = request_for(record, draft_.copies_of(record), replaces);
  // One that has come back to a draining node, and still starts, is not sent away again either.
  request.forgets_no_failure = std::ranges::any_of(before, [&](const Placement* copy) {
    return copy->wanted == Wanted::Run && !going_nowhere(*copy) &&
           draft_.nodes().vacated.contains(copy->node);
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

// The lease keeps the successor from running beside an exclusive instance, but not beside one of a
// revision that had none.
Placer::Step Placer::add_exclusive(const WorkloadRecord& record, const Placement* replaces) {
  const Placements before = on_their_way_out(draft_.copies_of(record));
  std::optional<Choice> prepared = choose_prepared(record, before, replaces);
  if (!prepared) return Step::Waits;
  Choice choice = std::move(*prepared);
  if (choice.node.empty()) return Step::NoRoom;
  if (replaces != nullptr && replaces->node == choice.node &&
      replaces->revision == record.revision && draft_.nodes().ousted.contains(replaces->instance)) {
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
  for (const Placement* copy : before) {
    if (done(*copy)) continue;
    if (!copy->exclusive) {
      if (copy->wanted == Wanted::Run) {
        draft_.stop(*copy, "revision " + std::to_string(record.revision) + " is exclusive");
      }
      if (draft_.nodes().cut_off.contains(copy->node)) continue;
      draft_.wait(record,
                  "the exclusive instance starts when " + instance_text(*copy) + " has ended");
      waits = true;
    } else if (!room && copy->node == choice.node) {
      make_room(record, *copy);
      waits = true;
    }
  }
  if (waits) return Step::Waits;
  place(record, std::move(choice), replaces);
  draft_.return_to({});
  return Step::Taken;
}

Choice Placer::choose_without(const WorkloadRecord& record, const Placements& copies,
                              const PlacementRequest& request) {
  return draft_.occupancy().without(
      copies, [&] { return draft_.occupancy().choose_for(record.spec, request); });
}

// The member that the last instance of a rollout waits for, or the group would lose its preferred
// node; null: none.
const Placement* Placer::on_preferred(const WorkloadRecord& record, const Copies& copies) {
  const BoxedOptional<GroupSpec>& group = record.spec.group;
  if (!group || copies.current.size() + 1 != record.replicas()) return nullptr;
  if (record.roll.open() && group->prefer == record.roll.refused_on) return nullptr;
  for (const Placement* copy : on_their_way_out(copies)) {
    if (copy->node != group->prefer || done(*copy)) continue;
    if (choose_without(record, {copy}).node == group->prefer) return copy;
  }
  return nullptr;
}

// An active instance that is the only one has nobody to hand over to.
void Placer::make_room(const WorkloadRecord& record, const Placement& copy) {
  if (copy.wanted == Wanted::Run) {
    const Copies& copies = draft_.copies_of(record);
    const bool alone = copies.current.empty() && copies.old.size() == 1;
    std::string why = alone ? "" : why_spared(record, copies, copy);
    if (why.empty()) why = why_not_broken(draft_, record, copy);
    if (!why.empty()) return draft_.wait(record, std::move(why));
    draft_.stop(copy, "makes room for revision " + std::to_string(record.revision));
  }
  draft_.wait(record, needs_room_of(copy));
}

// Whether it goes on until its replacement is ready elsewhere.
bool Placer::moves_first(const Placement& victim) {
  const auto found = draft_.state().workloads.find(victim.workload);
  if (found == draft_.state().workloads.end() || !works(victim)) return false;
  const WorkloadRecord& record = found->second;
  if (record.spec.job || record.spec.on_every_node || lease_of(record.spec) != Duration{0} ||
      record.roll.open())
    return false;
  for (const Placement* next : draft_.occupancy().copies_of(victim.workload)) {
    if (next->replaces != victim.instance || next->wanted == Wanted::Stop) continue;
    const WallTime until = draft_.since(next->placed_at) + kEvictionPatience;
    draft_.look_again(until);
    return draft_.now() < until && !works(*next) && !going_nowhere(*next);
  }
  const Choice choice = draft_.occupancy().choose_for(record.spec, {.gone = victim.node});
  return !choice.node.empty() && !choice.last_resort && holds_.why_no_move(victim).empty() &&
         record.spec.after.empty();
}

// The room is promised in every plan until it is free, so that no victim gets a part of it back.
bool Placer::preempt(const WorkloadRecord& record, std::string_view only) {
  const WorkloadSpec& spec = record.spec;
  if (spec.priority == 0) return false;
  const Copies& copies = draft_.copies_of(record);
  // What has lost instances of its own cannot wait.
  const bool patient = std::ranges::all_of(
      copies.lost, [&](const Placement* copy) { return copies.replaced.contains(copy->instance); });
  std::optional<Eviction> eviction;
  Preparation found;
  std::vector<std::string> refusals;
  for (std::vector<NodeName> excluded; excluded.size() < kNodesAskedMax;) {
    eviction = draft_.occupancy().eviction_for(spec, only, excluded);
    if (!eviction) break;
    const bool breaks =
        std::ranges::any_of(eviction->victims, [](const auto* one) { return works(*one); });
    found = patient && breaks ? prepare(draft_, record, eviction->node) : Preparation();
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
    const bool moves = patient && moves_first(*victim);
    moves ? draft_.evict(*victim, std::move(why)) : draft_.stop(*victim, std::move(why));
  }
  draft_.occupancy().promise(spec, eviction->node);
  draft_.wait(record,
              "the next instance needs the room of instances that end on " + eviction->node);
  return true;
}

// One instance at a time makes room.
std::string Placer::why_no_room_yet(const WorkloadRecord& record) {
  const Copies& copies = draft_.copies_of(record);
  const auto text = [](const Placement& copy, const char* what) {
    return "the next instance needs the room of an old one, which ends when " +
           instance_text(copy) + what;
  };
  if (!copies.stopping.empty()) return text(*copies.stopping.front(), " has ended");
  for (const Placements* some : {&copies.current, &copies.old}) {
    for (const Placement* copy : *some) {
      const bool awaited = is_new(record, *copy) || stands_in(record, *copy);
      if (awaited && !is_available(record, *copy) && !draft_.nodes().cut_off.contains(copy->node))
        return text(*copy, " is healthy");
    }
  }
  return "";
}

}  // namespace muster::failover
