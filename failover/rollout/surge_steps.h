// The rules of a surging rollout: which instance is placed next, and which old one may end.
//
// Pure functions from counts to a named step. SurgePlanner collects the counts and takes the steps.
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
  bool is_promoted = false;    // Roll::free()
  bool may_add = false;        // RolloutLimits::may_add()
  bool has_fallback = false;   // there is a stable revision for repairs
  bool passed_over = false;    // a node has refused the newest revision
  bool is_blocked = false;     // the newest revision waits for another workload, or fits nowhere
  bool lost_stable = false;    // an instance of the stable revision is lost, and not replaced
  bool has_left_over = false;  // an old instance is neither of the stable revision nor ready
  bool only_files_differ = false;  // between the two revisions: running processes take them in turn
};

enum class SurgeStep {
  Wait,
  PlaceNew,
  PlaceNewElseRepair,   // an instance is missing: the stable revision only if the new one cannot
  RepairElsePlaceNew,   // likewise, but the new revision has had its chance
  RepairWithStable,     // the new revision may have no more instances yet
  MakeRoom,             // for a repair: the budget is used up
  WaitForRoom,          // the budget allows a new instance when an old one has ended
  WaitForHeldInstance,  // lost instances that may not be replaced yet use up the budget
};

// The new revision is promoted but has shown nothing yet, so the stable one repairs what is lost.
[[nodiscard]] bool repairs_after_promotion(const SurgeTally& tally);
// Too few instances serve, and one of an abandoned revision takes up room.
[[nodiscard]] bool must_clear_left_over(const SurgeTally& tally);
// One of the first five steps, whatever the surge budget says.
[[nodiscard]] SurgeStep wanted_step(const SurgeTally& tally);
// `wanted`, or one of the last three steps. `held`: as PlacementHolds::Held. Pre: it is not Wait.
[[nodiscard]] SurgeStep step_within_budget(SurgeStep wanted, const SurgeTally& tally,
                                           std::size_t held);

// --- retiring ---

struct RetireTally {
  Budget budget{};
  Tally instances{};
  std::uint32_t old_unavailable = 0;
  bool is_promoted = false;
  bool has_current = false;
  bool is_blocked = false;  // as in SurgeTally
};

struct OldInstance {
  bool is_available = false;
  bool is_dead = false;       // it has ended, crashes or cannot start
  bool cannot_start = false;  // for a fault of its node
  bool must_move = false;
  bool is_replaced = false;
  bool frees_room = false;    // a new instance waits for the room that it holds
  bool is_abandoned = false;  // of a revision that is neither the stable nor the newest one
  bool is_stand_in = false;   // this rollout has placed it as a repair
  bool on_refusing_node = false;
};

enum class Retirement {
  Keep,
  Useless,  // it serves nobody, and nothing is expected of it
  Spare,    // enough instances are available without it
};

// Until the new revision is promoted, an instance of the stable one ends only for a canary's room.
[[nodiscard]] bool has_reason_to_end(const RetireTally& tally, const OldInstance& old);
[[nodiscard]] Retirement retirement_of(const RetireTally& tally, const OldInstance& old);

}  // namespace muster::failover
