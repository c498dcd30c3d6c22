#include "failover/healing/healer.h"

#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/serving/serving.h"
#include "failover/placement/relocation.h"
#include "failover/state/pins.h"
#include "failover/state/revisions.h"
#include "failover/state/workload_index.h"

namespace muster::failover {
namespace {

// A try that began at most this long before an instance failed may have had the same cause.
constexpr std::chrono::minutes kSameCauseWithin{1};

template <class Test>
std::vector<InstanceId> instances_that(const Placements& all, const Test& test) {
  std::vector<InstanceId> found;
  for (const Placement* placement : all) {
    if (test(*placement)) found.push_back(placement->instance);
  }
  return found;
}

// Returns since when the instance has been unready. For an exclusive second instance, the time goes
// back to the first of the unsuccessful tries that led to it.
WallTime trouble_began(const CowMap<InstanceId, SecondTry>& tries, const Placement& placement) {
  WallTime began = unready_since(placement);
  for (auto one = tries.find(placement.instance);
       one != tries.end() && one->second.outcome != SecondTry::Outcome::Won;
       one = tries.find(one->second.first)) {
    began = std::min(began, one->second.at);
  }
  return began;
}

}  // namespace

const Placement* Healer::find(InstanceId instance) const {
  const auto found = std::ranges::find(draft_.placed(), instance, &Placement::instance);
  return found == draft_.placed().end() ? nullptr : *found;
}

// Whether no other rule is about to replace the instance.
bool Healer::stays(const Placement& placement) const {
  const SpecialCases& nodes = draft_.nodes();
  return placement.wanted == Wanted::Run && !done(placement) && !nodes.has_lost(placement) &&
         !nodes.moves(placement);
}

bool Healer::serves(const Placement& placement) {
  const WorkloadSpec& spec = spec_of(record_, placement.revision);
  if (placement.status.phase != Phase::Ready) return false;
  if (counts_as_ready(spec, placement, draft_.now())) return true;
  draft_.replan_at(ready_counts_at(spec, placement));
  return false;
}

const StartHistory& Healer::history(std::uint64_t revision) {
  const auto [entry, is_new] = histories_.try_emplace(revision);
  if (is_new) entry->second = history_of(record_, draft_.placed(), revision, draft_.now());
  return entry->second;
}

bool Healer::is_late(const Placement& placement, WallTime not_before, Duration at_least) {
  // New files, such as those of a rollback, may fix the instance, so the time limit starts again.
  if (is_new(record_, placement) && took_change_in_place(record_, placement))
    not_before = std::max(not_before, draft_.since(record_.applied_at));
  const WallTime since =
      std::max({draft_.since(unready_since(placement)), draft_.context().began, not_before});
  const Duration bound =
      bound_of(spec_of(record_, placement.revision), placement, history(revision_for(placement)));
  return !draft_.is_before(since + in_ms(std::max(bound, at_least)));
}

// --- existing second instances ---

void Healer::settle(bool spares_standbys) {
  const auto is_open = [](const Placement& one) {
    return one.is_second && one.wanted == Wanted::Run;
  };
  for (const InstanceId id : instances_that(draft_.placed(), is_open))
    settle(*find(id), spares_standbys);
}

void Healer::settle(const Placement& second, bool spares_standbys) {
  const InstanceId id = second.instance;
  draft_.keep_on_agenda();
  if (second.exclusive) {
    // If the first instance had been ready, the cause may have ended everywhere: do not blame its
    // node.
    const auto tried = draft_.second_tries().find(id);
    const bool blames =
        tried != draft_.second_tries().end() && tried->second.kind != SecondTry::Kind::Instance;
    if (!second.lost && serves(second)) draft_.decide(KeepSecond{id, true, blames}, {&second});
    return;
  }
  const Placement* first = find(second.replaces);
  const bool both_matter = first != nullptr && stays(*first) && !(second.active && serves(*first));
  // A spare that serves and must leave its node moves like any other instance.
  if (!both_matter || ((second.active || is_ready(second)) && !stays(second))) {
    draft_.decide(KeepSecond{id, false}, {&second});
    return;
  }
  if (!second.active && has_recovered(*first, second))
    return void(
        draft_.act(second, {Cause::Surplus, instance_text(*first) + " is ready after all"}));
  if (!second.active && has_failed(*first, second))
    return void(
        draft_.act(second, {Cause::Surplus, "it is no better than " + instance_text(*first)}));
  // A first instance that is up soon either counts as ready, or has crashed again.
  if (!serves(second) || is_ready(*first) || first->active) return draft_.set_aside(second, second);
  if (!may_be_replaced(record_, *first)) {
    add_wait_reason(instance_status_text(*first) + "; " + instance_text(second) +
                    " is a spare until it is ready again");
    return draft_.set_aside(*first, second);
  }
  // The fault may have ended for both, and only the next probe of the first would show that.
  if (spares_standbys || (first->was_ready && !has_stayed_ready(second)))
    return draft_.set_aside(second, second);
  EndCause end{unready_cause_of(record_, *first), instance_text(second) + " is ready in its place"};
  const InstanceId loser = first->instance;
  draft_.decide(KeepSecond{id, true, true}, {&second, first});
  draft_.act(*find(loser), std::move(end));
}

bool Healer::has_stayed_ready(const Placement& placement) {
  return !draft_.is_before(draft_.since(placement.ready_at) +
                           in_ms(recovery_time_of(record_.spec)));
}

// A spare that serves is not given up for a short recovery, such as the probation of an outlier, or
// while a rollout relies on it.
bool Healer::has_recovered(const Placement& first, const Placement& second) {
  if (record_.roll.open() && is_ready(second) &&
      tally_of(record_, draft_.instances(), draft_.nodes()).available <= record_.replicas())
    return false;
  return serves(first) && (!first.was_ready || !is_ready(second) || has_stayed_ready(first));
}

bool Healer::has_failed(const Placement& first, const Placement& second) {
  if (!stays(second) || has_failed_at_once(second)) return true;
  if (is_ready(second)) return false;
  if (second.was_ready) return may_be_replaced(record_, second);
  const bool runs = second.status.phase != Phase::Pending;
  return is_late(second, {},
                 runs ? least_bound_of_second(tries_against(first).own.failed) : Duration{});
}

// --- new second instances ---

// Returns 0 if the rollout replaces the instance anyway. An instance that waits for its turn to get
// new files still has those of the stable (last healthy) revision.
std::uint64_t Healer::revision_for(const Placement& first) const {
  const WorkloadRollout& roll = record_.roll;
  if (first.revision == record_.revision)
    return roll.open() && !is_new(record_, first) ? roll.stable : first.revision;
  return roll.open() && first.revision == roll.stable ? roll.stable : 0;
}

bool Healer::is_candidate(const Placement& placement) {
  if (placement.status.phase == Phase::Ready || !stays(placement) || cannot_start(placement.status))
    return false;
  if (revision_for(placement) == 0) return false;
  // Such an instance is handled by `restart.attempts`.
  if (record_.spec.restart.attempts != 0 && is_failing(placement)) return false;
  if (draft_.nodes().seconds.contains(placement.instance) || draft_.nodes().has_second(placement))
    return false;
  if (history(revision_for(placement)).proven) return true;
  if (took_change_in_place(record_, placement)) return false;
  // This may be the first start of a slow program. An exclusive second instance would abort it.
  const bool may_be_slow =
      placement.status.phase != Phase::Pending && !has_failed_at_once(placement);
  return record_.roll.pause == Pause::No && !(placement.exclusive && may_be_slow);
}

// Returns since when the dependency `workload` has been up; nullopt if it is down and must be
// awaited. A dependency that is down and has an instance on `node` is not awaited, because that
// node, or this workload, may be the cause.
std::optional<WallTime> Healer::up_since(const std::string& workload, const NodeName& node) const {
  const auto found = draft_.state().workloads.find(workload);
  if (found == draft_.state().workloads.end() || workload == record_.spec.name) return WallTime{};
  const WorkloadSpec& spec = found->second.spec;
  if (!spec.external.empty() || spec.restart.when != RestartWhen::Always) return WallTime{};
  std::optional<WallTime> since;
  bool is_awaited = found->second.replicas() != 0;
  for (const Placement* placement : draft_.occupancy().instances_of(workload)) {
    is_awaited = is_awaited && placement->node != node;
    if (placement->wanted == Wanted::Run &&
        serving_of(draft_.state(), spec, *placement) == Serving::Yes)
      since = std::min(since.value_or(WallTime::max()), draft_.since(placement->ready_at));
  }
  return since || is_awaited ? since : WallTime{};
}

std::optional<WallTime> Healer::dependencies_up_since(const NodeName& node) {
  WallTime latest{};
  const auto is_up = [&](const std::string& name, const std::vector<std::string>& workloads) {
    std::optional<WallTime> first;
    for (const std::string& workload : workloads) {
      if (const std::optional<WallTime> since = up_since(workload, node))
        first = std::min(first.value_or(*since), *since);
    }
    latest = std::max(latest, first.value_or(latest));
    if (!first && !workloads.empty())
      add_wait_reason("it gets no second instance while " + name + " is down");
    return first || workloads.empty();
  };
  for (const std::string& workload : record_.spec.after) {
    if (!is_up(workload, {workload})) return std::nullopt;
  }
  for (const std::string& service : record_.spec.uses) {
    if (!is_up(service, workloads_of_service(draft_.state(), service))) return std::nullopt;
  }
  return latest;
}

// The clients of a database that is down all fail together, and so do their second instances. So
// the tries of other workloads count too.
Healer::Tries Healer::tries_against(const Placement& first) {
  using Kind = SecondTry::Kind;
  const auto turn = draft_.second_tries().find(first.instance);
  const Kind kind = first.is_second && turn != draft_.second_tries().end() ? turn->second.kind
                    : first.was_ready                                      ? Kind::Instance
                    : history(revision_for(first)).proven                  ? Kind::Revision
                                                                           : Kind::Nothing;
  const WallTime from = trouble_began(draft_.second_tries(), first) - kSameCauseWithin;
  Tries tries;
  for (const auto& [second, one] : draft_.second_tries()) {
    if (one.at < from || one.at > draft_.now()) continue;
    // The try of a spare stays open for as long as the spare serves.
    const auto spare = draft_.state().placements.find(second);
    const bool has_helped = one.outcome == SecondTry::Outcome::Open &&
                            spare != draft_.state().placements.end() && is_ready(spare->second);
    const SecondTry::Outcome outcome = has_helped ? SecondTry::Outcome::Won : one.outcome;
    if (one.kind == kind) tries.all.add(outcome, one.at);
    if (one.workload == first.workload && one.revision == first.revision)
      tries.own.add(outcome, one.at);
  }
  return tries;
}

std::string Healer::why_backs_off(const Placement& first) {
  auto [own, all] = tries_against(first);
  if (!history(revision_for(first)).proven && own.open + own.failed != 0)
    return "its revision is not ready on two nodes";
  // The failures of other workloads do not hold back a workload that has stayed ready elsewhere.
  const auto is_unaffected = [&](const Placement* other) {
    return is_ready(*other) && other->ready_at <= unready_since(first);
  };
  if (std::ranges::any_of(draft_.instances().current, is_unaffected)) all = {};
  const WallTime by_workload = next_try_of_workload(own);
  if (!draft_.is_before(std::max(by_workload, next_try_of_cluster(all)))) return "";
  if (by_workload > draft_.now() && own.failed != 0)
    return "a second instance has not helped, so the next one waits";
  return all.failed != 0 ? "second instances have not helped other workloads, so this one waits"
                         : "a second instance is being tried";
}

std::string Healer::why_no_second(const Placement& first, bool has_steady_instance) const {
  const WorkloadSpec& spec = record_.spec;
  if (action_for(spec, unready_cause_of(record_, first)) == Action::Keep)
    return why_left_alone(spec);
  const bool is_early = is_failing(first) && draft_.now() < first.placed_at + kSameCauseWithin;
  if (class_of(spec) == WorkloadClass::Local && !is_early && !keeps_crashing(first))
    return "it may keep data, so it gets no second instance while it runs";
  if (spec.restart.elsewhere == true) return "";
  if (first.exclusive && first.status.pid != 0 && !is_failing(first)) return why_left_alone(spec);
  if (first.was_ready && !has_steady_instance)
    return "it gets no spare while no other instance is ready";
  return "";
}

Choice Healer::choose(const Placement& first) const {
  const std::uint64_t revision = revision_for(first);
  const WorkloadSpec& spec = spec_of(record_, revision);
  PlacementRequest request{
      .gone = first.node, .with_grounds = true, .revision = revision, .after_loss = true};
  if (record_.roll.open() && revision == record_.revision)
    request.excluded = {record_.roll.refused_on};
  for (const auto& [second, one] : draft_.second_tries()) {
    if (one.workload != first.workload || one.outcome == SecondTry::Outcome::Won ||
        draft_.now() - one.at > kStartFailureLifetime)
      continue;
    request.given_up_on.insert(request.given_up_on.end(), {one.from, one.to});
  }
  return draft_.occupancy().choose_for(spec, request);
}

// Without a lease, only its end keeps the instance from running beside its successor. The record of
// that end makes the Placer choose another node, and limits the tries.
bool Healer::move_first(const Placement& first) {
  const bool is_proven = history(revision_for(first)).proven;
  const auto was_tried = [&](const StartFailure& one) {
    return one.revision == first.revision && (!is_proven || is_recent(one, draft_.now()));
  };
  if (draft_.state().version >= kRelease0_13 && !record_.roll.open() &&
      std::ranges::none_of(record_.start_failures, was_tried))
    draft_.act(first, {Cause::StartFailed, "its first start has failed: " + first.status.why});
  return false;
}

bool Healer::place_second(const Placement& first) {
  Choice choice = choose(first);
  std::string why = why_backs_off(first);
  // If the replacements of a drained instance fail, the instance returns to the draining node.
  const NodeName& former = first.drained_from;
  if (!first.was_ready && (choice.node.empty() || first.is_second || !why.empty()) &&
      former != first.node && takes_back(draft_, record_, former)) {
    choice = {former, former + " is draining, but the instance is not ready elsewhere"};
    why.clear();
  }
  if (choice.node.empty()) {
    if (first.was_ready) add_wait_reason("no other node has room for a second instance");
    return false;
  }
  if (why.empty()) why = holds_.why_no_move(first);
  if (!why.empty()) {
    add_wait_reason(why);
    return false;
  }
  if (class_of(record_.spec) == WorkloadClass::Local && !first.exclusive) return move_first(first);
  choice.reason += "; " + instance_status_text(first);
  const InstanceId replaced = first.instance;
  const std::uint64_t revision = revision_for(first);
  placer_.place(std::move(choice), &first, revision, history(revision).proven);
  const Placement& newest = *draft_.placed().back();
  if (newest.replaces == replaced && !newest.exclusive) draft_.set_aside(newest, newest);
  return true;
}

void Healer::place_seconds() {
  if (!draft_.context().heals || !may_heal(record_.spec)) return;
  const std::vector<InstanceId> candidates = instances_that(
      draft_.placed(), [&](const Placement& placement) { return is_candidate(placement); });
  if (candidates.empty()) return;
  draft_.keep_on_agenda();
  const auto has_lease = [](const Placement* placement) { return placement->status.pid != 0; };
  // The successor's time begins when its predecessor's end is committed, after this plan.
  const auto has_just_ended = [](const auto* one) { return one->status.phase == Phase::Stopped; };
  if (record_.spec.exclusive &&
      (std::ranges::any_of(draft_.instances().stopping, has_lease) ||
       std::ranges::any_of(placements_of(draft_.state(), record_.spec.name), has_just_ended)))
    return;
  if (InstanceSets::ready(draft_.instances().current) >= record_.replicas() ||
      !what_is_missing(draft_.state(), record_.pins).empty())
    return;
  std::map<NodeName, std::optional<WallTime>> dependencies_up;
  const Placements all = draft_.placed();
  // After a shared fault, each instance needs up to a probe period to show that it is ready again.
  const bool has_steady_instance = std::ranges::any_of(all, [&](const Placement* other) {
    return other->wanted == Wanted::Run &&
           can_serve(serving_of(draft_.state(), record_.spec, *other)) && has_stayed_ready(*other);
  });
  for (const Placement* placement : all) {
    if (!std::ranges::binary_search(candidates, placement->instance) || !is_late(*placement))
      continue;
    const auto [up, is_new] = dependencies_up.try_emplace(placement->node);
    if (is_new) up->second = dependencies_up_since(placement->node);
    if (!up->second || !is_late(*placement, *up->second)) continue;
    if (const std::string why = why_no_second(*placement, has_steady_instance); !why.empty()) {
      add_wait_reason(why);
    } else if (!place_second(*placement) || record_.spec.exclusive) {
      return;
    }
  }
}

void Healer::add_wait_reason(const std::string& text) {
  std::string& why = draft_.plan().waits[record_.spec.name];
  if (why.find(text) == std::string::npos) why += (why.empty() ? "" : "; ") + text;
}

}  // namespace muster::failover
