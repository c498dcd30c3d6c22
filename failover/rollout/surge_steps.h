// The rules of a rollout with surge: which instance is placed next, and which old one may stop.
//
// Pure functions from counts to a named step. RolloutPlanner collects the counts and takes the
// steps. A "repair" replaces a missing instance with one of the stable (last healthy) revision. A
// rollout is "promoted" when it is past its canaries and not paused.
#pragma once

#include <cstddef>
#include <cstdint>

#include "failover/placement/instances.h"

namespace muster::failover {

// --- placing ---

struct SurgeTally {
  Budget budget{};
  Tally instances{};
  std::size_t current = 0;     // instances of the newest revision that stay
  bool is_promoted = false;    // WorkloadRollout::free()
  bool may_add = false;        // RolloutLimits::may_add()
  bool has_fallback = false;   // there is a stable revision for repairs
  bool passed_over = false;    // a node has refused the newest revision
  bool is_blocked = false;     // the newest revision waits for another workload, or fits nowhere
  bool lost_stable = false;    // an instance of the stable revision is lost, and not replaced
  bool has_left_over = false;  // an old instance is unready and not of the stable revision
  bool only_files_differ = false;  // the revisions differ only in files, which are reloaded in turn
};

enum class SurgeStep {
  Wait,
  PlaceNew,
  PlaceNewElseRepair,   // an instance is missing: repair only if no new instance can be placed
  RepairElsePlaceNew,   // an instance is missing: place a new one only if no repair is possible
  RepairWithStable,     // only repair: no further new instance is allowed yet
  MakeRoom,             // the budget is used up: stop an instance to allow a repair
  WaitForRoom,          // the budget allows a new instance once an old one has stopped
  WaitForHeldInstance,  // lost instances that may not be replaced yet use up the budget
};

// Whether lost instances are repaired, because the promoted revision has no healthy instance yet.
[[nodiscard]] bool repairs_after_promotion(const SurgeTally& tally);
// Whether too few instances serve while an instance of an abandoned revision takes up room.
[[nodiscard]] bool must_clear_left_over(const SurgeTally& tally);
// Returns one of the first five steps, ignoring the surge budget.
[[nodiscard]] SurgeStep wanted_step(const SurgeTally& tally);
// Returns `wanted` or one of the last three steps. `held` is the count of PlacementHolds::Held.
// Pre: `wanted` is not Wait.
[[nodiscard]] SurgeStep step_within_budget(SurgeStep wanted, const SurgeTally& tally,
                                           std::size_t held);

// --- retiring ---

struct RetireTally {
  Budget budget{};
  Tally instances{};
  std::uint32_t old_unavailable = 0;
  bool is_promoted = false;
  bool has_current = false;
  bool is_blocked = false;  // see SurgeTally
};

struct OldInstance {
  bool is_available = false;
  bool is_dead = false;       // it has exited, crashes or cannot start
  bool cannot_start = false;  // because of a fault of its node
  bool must_move = false;
  bool is_replaced = false;
  bool frees_room = false;    // a new instance waits for the room that it occupies
  bool is_abandoned = false;  // of a revision that is neither the stable nor the newest one
  bool is_stand_in = false;   // this rollout has placed it as a repair
  bool on_refusing_node = false;
};

enum class Retirement {
  Keep,
  Useless,  // it serves no clients, and is not expected to
  Spare,    // enough instances are available without it
};

// Before promotion, an instance of the stable revision is retired only to make room for a canary.
[[nodiscard]] bool has_reason_to_end(const RetireTally& tally, const OldInstance& old);
[[nodiscard]] Retirement retirement_of(const RetireTally& tally, const OldInstance& old);

}  // namespace muster::failover
