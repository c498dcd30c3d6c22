#include "failover/placement/placer.h"

#include <algorithm>
#include <format>
#include <utility>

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

Placements stopping_and_old(const InstanceSets& all) { return joined(all.stopping, all.old); }

// For a workload that runs once: returns the instance that must end before the next starts, or
// null.
const Placement* earlier_run(const WorkloadRecord& record, const InstanceSets& instances) {
  if (record.spec.restart.when != RestartWhen::Never) return nullptr;
  const auto runs = [](const Placement* placement) { return !done(*placement); };
  const auto ending = std::ranges::find_if(instances.stopping, runs);
  if (ending != instances.stopping.end()) return *ending;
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
void Placer::fill() {
  const WorkloadSpec& spec = record_.spec;
  bool placed = false;
  for (std::size_t promised = 0;;) {  // counts instances whose room is being cleared
    const InstanceSets& instances = draft_.instances();
    const std::size_t there = instances.current.size() + promised;
    if (there >= record_.replicas()) return draft_.placeable();
    PlacementHolds::Held held = holds_.held_back(record_, instances);
    if (there + held.instances >= record_.replicas()) return hold(std::move(held.why));
    const bool rolls = std::ranges::any_of(
        instances.old, [&](const auto* old) { return old->revision != record_.revision; });
    if (rolls && promised != 0) return draft_.placeable();
    if (rolls && instances.proven() < there) return draft_.watch();
    const Placement* replaces = unreplaced();
    if (std::string why = replaces != nullptr ? holds_.why_no_move(*replaces) : ""; !why.empty())
      return hold(std::move(why));
    if (std::string why = holds_.why_not_yet(record_); !why.empty()) {
      hold(std::move(why));
      return repair_with_former(replaces);
    }
    if (placed && draft_.is_full(replaces != nullptr)) {
      draft_.plan().incomplete = true;
      return draft_.wait("its further instances are being placed");
    }
    const Step step = spec.exclusive ? add_exclusive(replaces) : add_instance(replaces, rolls);
    placed = placed || step == Step::Taken;
    if (step == Step::Taken) continue;
    if (step == Step::Waits) return draft_.is_stuck() ? void() : draft_.placeable();
    if (preempt(draft_, holds_, record_)) {
      if (draft_.is_stuck()) return;
      ++promised;
      continue;
    }
    find_no_room();
    return repair_with_former(replaces);
  }
}

void Placer::find_no_room() {
  std::vector<std::string> reasons;
  for (const Rejection& r : draft_.occupancy().rejections(record_.spec, kRejectionsMax))
    reasons.push_back(r.node + ": " + r.reason);
  if (reasons.size() == kRejectionsMax && draft_.state().nodes.size() > kRejectionsMax)
    reasons.emplace_back("further nodes are not listed");
  if (std::string why = DataHomes(draft_, record_).why_nowhere_else(); !why.empty())
    reasons.insert(reasons.begin(), std::move(why));
  if (record_.roll.open() && !record_.roll.refused_on.empty())
    reasons.push_back(record_.roll.refused_on + ": it has refused an instance of this revision");
  if (std::string failures = start_failures_text(record_, record_.revision); !failures.empty())
    reasons.push_back("it has failed on " + failures);
  draft_.unplaceable(std::move(reasons));
}

// Records why the workload waits. If a node has room, the workload is no longer unplaceable.
void Placer::hold(std::string why) {
  draft_.wait(std::move(why));
  if (draft_.is_unplaceable(record_.spec.name) && !choose(record_.spec, {}).node.empty())
    draft_.placeable();
}

// Returns the instance that the next placement replaces, or null: one that its node has given up,
// or else the oldest unreplaced one that is lost or must move, unless it is bound to its node.
const Placement* Placer::unreplaced(bool is_short) {
  const InstanceSets& instances = draft_.instances();
  for (const Placement* placement : instances.moving) {
    if (holds_.why_not_replaced(record_, *placement).empty()) return placement;
  }
  if (instances.lost.empty() && instances.old.empty()) return nullptr;
  const Placements& all = draft_.placed();
  const bool missing =
      is_short || instances.current.size() + instances.old.size() < record_.replicas();
  std::set<InstanceId> taken;
  std::set<InstanceId> relieved;  // replaced by an instance that is still wanted
  for (const Placement* placement : all) {
    if (placement->replaces == 0) continue;
    taken.insert(placement->replaces);
    if (placement->wanted == Wanted::Run && !draft_.nodes().has_lost(*placement))
      relieved.insert(placement->replaces);
  }
  const DataHomes homes(draft_, record_);
  for (const Placement* placement : all) {
    if (placement->wanted == Wanted::Stop || done(*placement) || homes.is_bound(*placement))
      continue;
    if (draft_.nodes().has_lost(*placement)
            ? missing && !taken.contains(placement->instance) &&
                  holds_.why_not_replaced(record_, *placement).empty()
            : draft_.nodes().moves(*placement) && !relieved.contains(placement->instance)) {
      return placement;
    }
  }
  return nullptr;
}

PlacementRequest Placer::request_for(const Placement* replaces) const {
  const InstanceSets& instances = draft_.instances();
  PlacementRequest request{.with_grounds = true};
  request.last = ended_on_;
  request.is_one_of_many = replaces == nullptr && !instances.current.empty() &&
                           draft_.plan().commands.size() >= kFullyExplainedMax;
  request.after_loss = replaces != nullptr && draft_.nodes().has_lost(*replaces);
  if (replaces != nullptr && draft_.evicted().contains(replaces->instance))
    request.gone = replaces->node;
  if (record_.roll.open()) request.gone = record_.roll.refused_on;
  if (replaces != nullptr && replaces->revision == record_.revision) {
    request.given_up_on = replaces->given_up_on;
    if (given_up(record_, *replaces) == GivenUp::There)
      request.given_up_on.push_back(replaces->node);
  }
  const bool stays = record_.spec.exclusive || (record_.replicas() == 1 && replaces == nullptr);
  if (const Placements before = stays ? stopping_and_old(instances) : Placements();
      !before.empty()) {
    // Of several instances from before the workload became exclusive, the first ready one decides.
    const auto ready = std::ranges::find_if(before, [](const auto* one) { return is_ready(*one); });
    request.last = (ready != before.end() ? *ready : before.back())->node;
  }
  return request;
}

// Prefers the node that a drain, a rebalance or a node replacement names, if it can be used.
Choice Placer::choose(const WorkloadSpec& spec, PlacementRequest request,
                      const Placement* replaces) const {
  if (const Choice& former = draft_.nodes().returns_to; !former.node.empty()) return former;
  if (const NodeRecord* from =
          replaces != nullptr ? draft_.occupancy().node(replaces->node) : nullptr) {
    const bool balances = !replaces->moves_to.empty();
    const NodeName& name = balances ? replaces->moves_to : from->marks.successor;
    const NodeRecord* to = draft_.occupancy().node(name);
    if (to != nullptr && name != request.gone && !std::ranges::contains(request.excluded, name) &&
        !is_unhealthy(*to) && !draft_.occupancy().why_not(*to, spec))
      return {name,
              name + (balances ? " is emptier than " : " takes the place of ") + replaces->node};
  }
  if (const NodeName node = find_running_unit(draft_, record_).node; !node.empty())
    return draft_.occupancy().has_room_on(node, spec) ? Choice{node, "its unit runs there"}
                                                      : Choice();
  Choice choice = DataHomes(draft_, record_).choose(spec, std::move(request), replaces);
  const bool yields =
      choice.last_resort && spec.priority != 0 && !starved_for(draft_, spec, choice.node).empty();
  return yields ? Choice() : choice;
}

void Placer::place(Choice choice, const Placement* replaces, std::uint64_t revision,
                   std::optional<bool> proven) {
  PlaceInstance command{record_.spec.name, revision != 0 ? revision : record_.revision,
                        std::move(choice.node), 0, std::move(choice.reason)};
  command.is_second = proven.has_value();
  command.proven = proven.value_or(false);
  Placements changes = record_.spec.exclusive ? draft_.placed() : Placements();
  if (!command.is_second) DataHomes(draft_, record_).complete(replaces, command);
  if (const auto held = std::ranges::find(changes, Wanted::Run, &Placement::wanted);
      held != changes.end())
    command.cause =
        command.is_second ? unready_cause_of(record_, **held) : draft_.cause_of(**held).cause;
  if (replaces != nullptr) {
    const std::string instance = "instance " + std::to_string(replaces->instance);
    command.reason +=
        given_up(record_, *replaces) != GivenUp::There
            ? "; replaces " + instance
            : std::format("; {} was given up on {}, move {} of {}", instance, replaces->node,
                          replaces->given_up_on.size() + 1, moves_of(record_.spec));
    command.replaces = replaces->instance;
    if (!record_.spec.exclusive) changes.push_back(replaces);
    holds_.count_move(draft_.now());
  }
  // The scratch state does not need the grounds.
  if (draft_.decide(std::move(command), changes))
    get<PlaceInstance>(draft_.plan().commands.back()).grounds = std::move(choice.grounds);
}

Placer::Step Placer::add_instance(const Placement* replaces, bool rolls) {
  const InstanceSets& instances = draft_.instances();
  if (const Placement* member = on_preferred()) {
    make_room(*member);
    return Step::Waits;
  }
  const PlacementRequest request = request_for(replaces);
  const PlacementRequest anywhere{.gone = request.gone};
  Choice choice = choose(record_.spec, request, replaces);
  if (!choice.node.empty()) {
    const Placement* earlier = earlier_run(record_, instances);
    if (earlier == nullptr) earlier = DataHomes(draft_, record_).predecessor(replaces, choice.node);
    if (earlier != nullptr) {
      make_room(*earlier);
      return Step::Waits;
    }
    place(std::move(choice), replaces);
    return Step::Taken;
  }
  // Stopping instances may free the needed room, so the workload is not marked as unplaceable.
  if (!instances.stopping.empty() && !choose_without(instances.stopping, anywhere).node.empty()) {
    draft_.wait(needs_room_of(*instances.stopping.front()));
    return Step::Waits;
  }
  // Stop one old instance if its data, port or memory is what blocks the new instance.
  const bool open = record_.roll.open();
  std::set<InstanceId> first = instances.replaced;
  for (const Placement* placement : instances.old) {
    if (open && placement->revision != record_.roll.stable) first.insert(placement->instance);
  }
  const bool may = rolls && (update_of(record_.spec).make_room || is_replaced_at_home(record_));
  // One instance is down already, or will be. A second one could cost the others their quorum.
  const bool is_short = may && !DataHomes(draft_, record_).absent_home().empty();
  for (Placements old = may ? instances.old : Placements(); !old.empty();) {
    const Placement* victim = first_to_stop(old, first);
    std::erase(old, victim);
    if ((is_short && is_ready(*victim)) || choose_without({victim}, anywhere).node.empty())
      continue;
    // An instance that this rollout has placed as a repair would be placed again at once.
    const bool useless = is_failing(*victim) && victim->placed_at < record_.applied_at;
    if (!open || useless || !draft_.waits(why_no_room_yet())) make_room(*victim);
    return Step::Waits;
  }
  return Step::NoRoom;
}

std::optional<Revision> Placer::former_revision() const {
  if (record_.roll.rollback_to != 0 || forbids_old_code(record_)) return std::nullopt;
  std::optional<Revision> stable = stable_of(draft_.state(), record_);
  if (stable && !stable->spec.exclusive) return std::nullopt;
  return stable;
}

// The newest revision cannot start, for whatever reason, so a lost or moving instance gets the
// former revision.
void Placer::repair_with_former(const Placement* replaces) {
  const std::optional<Revision> former = former_revision();
  if (!former) return;
  const Placements before = stopping_and_old(draft_.instances());
  const bool stays = std::ranges::any_of(before, [&](const Placement* placement) {
    return placement->wanted == Wanted::Run && !done(*placement) &&
           !draft_.nodes().moves(*placement);
  });
  if (stays || !holds_.why_not_yet(former->spec, true).empty()) return;
  Choice choice = draft_.occupancy().without(before, [&] {
    return choose(former->spec, {.with_grounds = true, .revision = former->number}, replaces);
  });
  if (choice.node.empty() || choice.last_resort ||
      !draft_.occupancy().has_room_on(choice.node, former->spec) ||
      (replaces != nullptr && !holds_.why_not_succeeded(*replaces, choice.node).empty()))
    return;
  choice.reason += "; revision " + std::to_string(record_.revision) + " cannot start yet";
  place(std::move(choice), replaces, former->number);
}

std::optional<Choice> Placer::choose_prepared(const Placements& before, const Placement* replaces) {
  const auto serving = std::ranges::find_if(before, [&](const Placement* placement) {
    return placement->wanted == Wanted::Run &&
           can_serve(serving_of(draft_.state(), record_.spec, *placement));
  });
  PlacementRequest request = request_for(replaces);
  // Also keep an instance that has returned to a draining node and is still starting.
  request.forgets_no_failure = std::ranges::any_of(before, [&](const Placement* placement) {
    return placement->wanted == Wanted::Run && !is_failing(*placement) &&
           draft_.nodes().vacated.contains(placement->node);
  });
  std::vector<std::string> refusals;
  while (refusals.size() < kNodesAskedMax) {
    Choice choice =
        draft_.occupancy().without(before, [&] { return choose(record_.spec, request, replaces); });
    if (choice.node.empty() && refusals.empty()) return choice;
    if (choice.node.empty()) break;
    Preparation found;
    if (choice.last_resort && request.forgets_no_failure) {
      const NodeRecord& node = draft_.state().nodes.at(choice.node);
      const StartFailure* failure = start_failure(record_, record_.revision, node);
      found = {Preparation::State::Refused,
               choice.node + ": " +
                   (failure != nullptr ? failure->why : conditions_text(node.conditions))};
    } else if (serving != before.end() || former_revision().has_value()) {
      found = prepare(draft_, record_, choice.node);
    }
    if (found.state == Preparation::State::Ready) return choice;
    if (found.state != Preparation::State::Refused) {
      draft_.wait(serving == before.end()
                      ? found.why
                      : instance_text(**serving) + " keeps running: " + found.why);
      if (found.state == Preparation::State::Asked)
        draft_.occupancy().promise(record_.spec, choice.node);
      if (found.state == Preparation::State::Waits) repair_with_former(replaces);
      return std::nullopt;
    }
    refusals.push_back(std::move(found.why));
    request.excluded.push_back(std::move(choice.node));
  }
  std::string all;
  for (const std::string& one : refusals) all += (all.empty() ? "" : "; ") + one;
  draft_.note_refusal({.node = {}, .why = std::move(all)});
  draft_.unplaceable(std::move(refusals));
  repair_with_former(replaces);
  return std::nullopt;
}

// After onRelease has failed, the instance on that node does not move, and the next one starts
// there.
bool Placer::stays_called_back(const Placements& before) {
  const Callback back = callback_of(draft_.state(), record_, draft_.now());
  if (back.node.empty()) return false;
  const auto moving = std::ranges::find_if(before, [&](const Placement* one) {
    return one->node == back.node && one->wanted == Wanted::Run && !done(*one) &&
           draft_.nodes().moves(*one);
  });
  if (moving != before.end()) {
    if (is_failing(**moving)) return false;
    draft_.wait(called_off_text(record_, back.node));
    return true;
  }
  const NodeRecord& node = draft_.state().nodes.at(back.node);
  const bool is_emptied = node.vacates() && (node.leaves() || draft_.now() >= node.drain_by);
  if (!is_emptied && ever_fits(node, record_.spec) &&
      start_failure(record_, record_.revision, node) == nullptr)
    draft_.return_to({back.node, release_hook_of(record_.spec) + " has failed there"});
  return false;
}

// The lease keeps the successor from overlapping an exclusive instance, but not an instance of a
// revision that had no lease.
Placer::Step Placer::add_exclusive(const Placement* replaces) {
  const Placements before = stopping_and_old(draft_.instances());
  if (stays_called_back(before)) return Step::Waits;
  if (record_.roll.pause == Pause::Asked && std::ranges::any_of(before, [&](const Placement* one) {
        return one->wanted == Wanted::Run && !done(*one) && !draft_.nodes().moves(*one);
      }))
    return Step::Waits;
  std::optional<Choice> prepared = choose_prepared(before, replaces);
  if (!prepared) return Step::Waits;
  Choice choice = std::move(*prepared);
  if (choice.node.empty()) return Step::NoRoom;
  if (replaces != nullptr && replaces->node == choice.node &&
      replaces->revision == record_.revision &&
      draft_.nodes().displaced.contains(replaces->instance)) {
    draft_.wait(instance_text(*replaces) + " stays: no other node can start it");
    return Step::Waits;
  }
  if (replaces != nullptr && draft_.waits(holds_.why_not_succeeded(*replaces, choice.node)))
    return Step::Waits;
  const bool room = draft_.occupancy().has_room_on(choice.node, record_.spec);
  // The instance on the chosen node stops last, so that its node stays the choice.
  const bool others_run = std::ranges::any_of(before, [&](const Placement* one) {
    return one->node != choice.node && !done(*one) && !draft_.nodes().cut_off.contains(one->node);
  });
  bool waits = false;
  for (const Placement* placement : before) {
    if (done(*placement)) continue;
    if (!placement->exclusive) {
      if (placement->wanted == Wanted::Run && (placement->node != choice.node || !others_run))
        draft_.act(*placement,
                   {Cause::NewRevision, std::format("revision {} is exclusive", record_.revision)});
      if (draft_.nodes().cut_off.contains(placement->node)) continue;
      draft_.wait("the exclusive instance starts when " + instance_text(*placement) + " has ended");
      waits = true;
    } else if (!room && placement->node == choice.node) {
      make_room(*placement);
      waits = true;
    }
  }
  if (waits) return Step::Waits;
  place(std::move(choice), replaces);
  draft_.return_to({});
  return Step::Taken;
}

Choice Placer::choose_without(const Placements& instances, const PlacementRequest& request) {
  return draft_.occupancy().without(
      instances, [&] { return DataHomes(draft_, record_).choose(record_.spec, request, nullptr); });
}

// Returns the old instance whose node the group's next member must get, or null. The first member
// gets the data of the workload from before it became a group. The last one gets the preferred
// node.
const Placement* Placer::on_preferred() {
  const InstanceSets& instances = draft_.instances();
  const BoxedOptional<GroupSpec>& group = record_.spec.group;
  if (!group) return nullptr;
  for (const Placement* one :
       instances.current.empty() ? stopping_and_old(instances) : Placements()) {
    if (one->lease == Duration{0} && has_served(*one) && !done(*one) &&
        keeps_data(spec_of(record_, one->revision)) && choose_without({one}).node == one->node)
      return one;
  }
  if (instances.current.size() + 1 != record_.replicas()) return nullptr;
  if (record_.roll.open() && group->prefer == record_.roll.refused_on) return nullptr;
  for (const Placement* placement : stopping_and_old(instances)) {
    if (placement->node != group->prefer || done(*placement)) continue;
    if (choose_without({placement}).node == group->prefer) return placement;
  }
  return nullptr;
}

// Stops `placement` if it may stop. A sole active instance may: it has no standby to wait for.
void Placer::make_room(const Placement& placement) {
  if (placement.wanted == Wanted::Run) {
    const InstanceSets& instances = draft_.instances();
    const bool alone = instances.current.empty() && instances.old.size() == 1;
    if (!alone && draft_.waits(why_spared(record_, instances, placement))) return;
    if (draft_.waits(why_kept_running(draft_, record_, placement))) return;
    EndCause end = draft_.cause_of(placement);
    if (placement.revision != record_.revision)
      end.detail = "makes room for revision " + std::to_string(record_.revision);
    draft_.act(placement, std::move(end));
  }
  draft_.wait(needs_room_of(placement));
}

// Only one old instance at a time is stopped to make room.
std::string Placer::why_no_room_yet() {
  const InstanceSets& instances = draft_.instances();
  const auto text = [](const Placement& placement, const char* what) {
    return "the next instance needs the room of an old one, which ends when " +
           instance_text(placement) + what;
  };
  if (!instances.stopping.empty()) return text(*instances.stopping.front(), " has ended");
  for (const Placement* placement : instances.wanted()) {
    const bool awaited = is_new(record_, *placement) || stands_in(record_, *placement);
    if (awaited && !is_available(record_, *placement) &&
        !draft_.nodes().cut_off.contains(placement->node))
      return text(*placement, " is healthy");
  }
  return "";
}

}  // namespace muster::failover
