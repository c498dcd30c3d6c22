#include "base/policy/policy.h"

#include <algorithm>
#include <array>

#include "base/enum_table.h"
#include "base/error.h"
#include "base/model/fitness.h"

namespace muster {
namespace {

struct PolicyRow {
  Cause kind;
  std::string_view name;
  std::array<Action, kEnumeratorCount<WorkloadClass>> actions;
};

using enum Action;

// The comment above a row is its description in the manual.
// clang-format off
constexpr auto kPolicy = std::to_array<PolicyRow>({
    {Cause::Unknown,        "",                {}},
    //                                          Movable   Exclusive Local  Member    PerNode   Job
    // It has been ready on its node, and is not ready now.
    {Cause::Unready,        "unready",         {Spare,    Keep,     Keep,  Keep,     Keep,     Keep}},
    // It has been ready on its node, and now keeps crashing or cannot be started.
    {Cause::CrashLoop,      "crash-loop",      {Replace,  Keep,     Keep,  Keep,     Keep,     Keep}},
    // It has never been ready on its node, and crashes, cannot be started or is late.
    {Cause::StartFailed,    "start-failed",    {Replace,  Move,     Move,  Replace,  Keep,     Move}},
    // Its node has reached the limit of restarts.
    {Cause::GivenUp,        "given-up",        {Move,     Move,     Wait,  Move,     Wait,     Stop}},
    // Its node cannot give it the floating IP or promote it, or has all of its standbys.
    {Cause::NodeUnfit,      "node-unfit",      {Replace,  Move,     Keep,  Replace,  Keep,     Keep}},
    // Its node has failed, or cannot renew its lease.
    {Cause::NodeLost,       "node-lost",       {Replace,  Move,     Wait,  Replace,  Wait,     Stop}},
    // Its node is shut down, as for a reboot.
    {Cause::NodeLeaving,    "node-leaving",    {Replace,  Move,     Wait,  Replace,  Wait,     Stop}},
    // Its node is drained.
    {Cause::Drained,        "drained",         {Replace,  Move,     Wait,  Wait,     Keep,     Stop}},
    // A label or a `NoExecute` taint rules its node out.
    {Cause::RuledOut,       "ruled-out",       {Replace,  Move,     Wait,  Replace,  Stop,     Stop}},
    // An operator has removed, replaced or forgotten its node.
    {Cause::NodeRemoved,    "node-removed",    {Replace,  Move,     Move,  Replace,  Stop,     Stop}},
    // Another workload needs its room.
    {Cause::Preempted,      "preempted",       {Replace,  Move,     Wait,  Wait,     Wait,     Stop}},
    // `muster rebalance` has found an emptier node.
    {Cause::Rebalanced,     "rebalanced",      {Replace,  Keep,     Keep,  Keep,     Keep,     Keep}},
    // The workload is changed or restarted.
    {Cause::NewRevision,    "new-revision",    {Replace,  Renew,    Renew, Renew,    Renew,    Keep}},
    // The new revision has run, and has failed.
    {Cause::RevisionFailed, "revision-failed", {RollBack, RollBack, Wait,  RollBack, RollBack, Keep}},
    // There are more instances than needed.
    {Cause::Surplus,        "surplus",         {Stop,     Stop,     Stop,  Stop,     Stop,     Stop}},
    // The workload is deleted.
    {Cause::Deleted,        "deleted",         {Stop,     Stop,     Stop,  Stop,     Stop,     Stop}},
    // The attempt or its run is over.
    {Cause::RunEnded,       "run-ended",       {Keep,     Keep,     Keep,  Keep,     Keep,     Stop}},
});
// clang-format on
static_assert(has_row_for_each_kind(kPolicy));

const PolicyRow& row_of(Cause cause) { return kPolicy.at(static_cast<std::size_t>(cause)); }

}  // namespace

std::string_view to_text(Cause cause) { return row_of(cause).name; }

WorkloadClass class_of(const WorkloadSpec& spec) {
  using enum WorkloadClass;
  if (spec.job) return Job;
  if (spec.on_every_node) return PerNode;
  if (spec.group) return Member;
  if (keeps_data(spec)) return Local;
  return spec.exclusive ? Exclusive : Movable;
}

Action action_for(WorkloadClass workload_class, Cause cause) {
  CHECK(cause != Cause::Unknown);
  return row_of(cause).actions.at(static_cast<std::size_t>(workload_class));
}

Action action_for(const WorkloadSpec& spec, Cause cause) {
  using enum WorkloadClass;
  const WorkloadClass own = class_of(spec);
  const bool is_unready = cause == Cause::Unready || cause == Cause::CrashLoop;
  if (is_unready && spec.restart.elsewhere == true && (own == Movable || own == Exclusive))
    return action_for(own, Cause::StartFailed);
  if (cause == Cause::GivenUp && spec.restart.moves != 0 && own == Local) return Move;
  if (cause != Cause::RevisionFailed) return action_for(own, cause);
  if (const std::optional<OnFailure> rule = update_of(spec).on_failure)
    return rule == OnFailure::Revert ? RollBack : Wait;
  return action_for(own == PerNode && keeps_data(spec) ? Local : own, cause);
}

bool forbids_old_code(const WorkloadRecord& record) {
  return record.roll.open() && !record.roll.has_run_as.empty() && keeps_data(record.spec) &&
         !record.spec.group && action_for(record.spec, Cause::RevisionFailed) == Action::Wait;
}

bool is_failing(const Placement& placement) {
  const InstanceStatus& status = placement.status;
  return status.phase == Phase::Backoff || cannot_start(status) ||
         (status.phase == Phase::Done && status.failed);
}

bool keeps_crashing(const Placement& placement) {
  const InstanceStatus& status = placement.status;
  if (status.phase != Phase::Backoff) return is_failing(placement);
  // After a good run, the restart does not wait.
  return status.cannot_start || (status.restarts >= 2 && status.next_start > status.at);
}

Cause unready_cause_of(const WorkloadRecord& record, const Placement& placement) {
  const bool is_at_home =
      keeps_data(record.spec) && placement.index &&
      std::ranges::contains(record.homes, IndexHome{placement.node, *placement.index});
  if (!placement.was_ready && !is_at_home) return Cause::StartFailed;
  return keeps_crashing(placement) ? Cause::CrashLoop : Cause::Unready;
}

Cause absence_of(const NodeRecord* node, const WorkloadSpec& spec) {
  if (node == nullptr || node->marks.removed || !node->marks.successor.empty())
    return Cause::NodeRemoved;
  if (node->state == NodeState::Failed) return Cause::NodeLost;
  if (node->maintenance == Maintenance::Draining) return Cause::Drained;
  if (node->state == NodeState::Left || node->leaves()) return Cause::NodeLeaving;
  return node->cut_off && lease_of(spec) != Duration{0} ? Cause::NodeLost : Cause::Unknown;
}

Cause cause_of_loss(const ClusterState& state, const Placement& placement) {
  if (state.version < kRelease0_13) return Cause::Unknown;
  const auto node = state.nodes.find(placement.node);
  if (node == state.nodes.end()) return Cause::NodeRemoved;
  return node->second.state == NodeState::Left ? Cause::NodeLeaving : Cause::NodeLost;
}

const char* why_left_alone(const WorkloadSpec& spec) {
  return keeps_data(spec) ? "it stays on its node, where it may keep data; a `liveness` probe "
                            "restarts a program that hangs, and `restart.elsewhere: true` lets one "
                            "without a volume move"
                          : "it stays on its node; a `liveness` probe restarts a program that "
                            "hangs, and `restart.elsewhere: true` lets one move";
}

}  // namespace muster
