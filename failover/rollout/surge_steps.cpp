#include "failover/rollout/surge_steps.h"

namespace muster::failover {
namespace {

// Whether repairs are allowed. After promotion they are allowed only for the node that has refused
// the new revision, or while repairs_after_promotion() holds.
bool uses_stable(const SurgeTally& tally) {
  return tally.has_fallback &&
         (!tally.is_promoted || tally.passed_over || repairs_after_promotion(tally));
}

// A new instance that is not healthy yet does not make up for a lost instance.
bool is_short(const SurgeTally& tally) {
  const std::uint32_t doubted = uses_stable(tally) ? tally.instances.unproven : 0;
  return tally.instances.staying - doubted < tally.budget.wanted;
}

bool has_surplus(const RetireTally& tally) {
  const Tally& all = tally.instances;
  return all.staying > tally.budget.wanted + tally.budget.surge ||
         all.staying - all.healthy - all.unproven > tally.budget.wanted;
}

// Whether the rollout would place this repair again as soon as it was stopped.
bool is_needed_stand_in(const RetireTally& tally, const OldInstance& old) {
  const Tally& all = tally.instances;
  if (!old.is_stand_in || !tally.is_promoted || old.must_move) return false;
  if (old.on_refusing_node) return all.staying - all.unproven <= tally.budget.wanted;
  return all.healthy == 0 && (all.unproven != 0 || tally.is_blocked);
}

bool is_useless(const RetireTally& tally, const OldInstance& old) {
  if (!old.is_dead) return false;
  if (old.is_abandoned || (tally.is_promoted && tally.has_current && !old.is_stand_in)) return true;
  const bool is_full = tally.instances.all >= tally.budget.wanted + tally.budget.surge;
  return old.must_move && (old.is_replaced || (old.cannot_start && is_full));
}

// An unready old instance may still become ready, which matters if the new revision is worse.
bool is_spare(const RetireTally& tally, const OldInstance& old) {
  const bool frees = (tally.is_promoted || old.frees_room) && !old.on_refusing_node;
  const std::uint32_t least = tally.budget.wanted - (frees ? tally.budget.unavailable : 0);
  return tally.instances.available + (old.is_available ? 0 : tally.old_unavailable) > least;
}

}  // namespace

// Until a new instance is healthy, the new revision gets no more instances than the budget allows.
bool repairs_after_promotion(const SurgeTally& tally) {
  const Tally& all = tally.instances;
  if (!tally.is_promoted || all.healthy != 0) return false;
  if (all.unproven == 0) return tally.is_blocked;
  return all.unproven >= tally.budget.surge + tally.budget.unavailable || tally.lost_stable;
}

bool must_clear_left_over(const SurgeTally& tally) {
  return tally.has_left_over && uses_stable(tally) && !is_short(tally) &&
         tally.instances.available < tally.budget.wanted;
}

SurgeStep wanted_step(const SurgeTally& tally) {
  const bool is_complete = tally.current >= tally.budget.wanted;
  if (!is_short(tally))
    return tally.may_add && !is_complete ? SurgeStep::PlaceNew : SurgeStep::Wait;
  if (!uses_stable(tally)) return is_complete ? SurgeStep::Wait : SurgeStep::PlaceNew;
  if (is_complete && tally.only_files_differ) return SurgeStep::Wait;
  if (is_complete || !tally.may_add) return SurgeStep::RepairWithStable;
  return repairs_after_promotion(tally) ? SurgeStep::RepairElsePlaceNew
                                        : SurgeStep::PlaceNewElseRepair;
}

SurgeStep step_within_budget(SurgeStep wanted, const SurgeTally& tally, std::size_t held) {
  const Tally& all = tally.instances;
  const bool only_repairs = wanted == SurgeStep::RepairWithStable;
  const std::size_t there = only_repairs ? all.staying - all.unproven : tally.current;
  if (all.all + held < tally.budget.wanted + tally.budget.surge &&
      there + held < tally.budget.wanted)
    return wanted;
  if (held != 0) return SurgeStep::WaitForHeldInstance;
  return only_repairs ? SurgeStep::MakeRoom : SurgeStep::WaitForRoom;
}

bool has_reason_to_end(const RetireTally& tally, const OldInstance& old) {
  return tally.is_promoted || old.frees_room || old.is_abandoned || old.must_move ||
         has_surplus(tally);
}

Retirement retirement_of(const RetireTally& tally, const OldInstance& old) {
  if (!has_reason_to_end(tally, old) || is_needed_stand_in(tally, old)) return Retirement::Keep;
  if (is_useless(tally, old)) return Retirement::Useless;
  return is_spare(tally, old) ? Retirement::Spare : Retirement::Keep;
}

}  // namespace muster::failover
