// Applies the commands for a workload's rollout.
#include <utility>

#include "base/model/instance_index.h"
#include "failover/state/applying.h"
#include "failover/state/pins.h"
#include "failover/state/revising.h"
#include "failover/state/revisions.h"
#include "failover/state/service_ips.h"
#include "failover/state/workload_conflicts.h"

namespace muster::failover {
namespace {

std::string revision_text(const WorkloadRecord& record) {
  return "revision " + std::to_string(record.revision) + " of " + record.spec.name;
}

// Lists the secrets whose version differs between the current and the earlier revision.
std::string secrets_text(const Pins& present, const Pins& earlier, const Pins& chosen) {
  std::string text;
  for (const Pin& pin : chosen) {
    if (pin.source != FileSource::Secret) continue;
    const auto differs_in = [&](const Pins& pins) {
      const Pin* other = find_pin(pins, pin.source, pin.name);
      return other != nullptr && other->version != pin.version;
    };
    if (!differs_in(present) && !differs_in(earlier)) continue;
    text.append("; secret ").append(pin.name);
    text.append(differs_in(present) ? " goes back to version " : " stays at version ");
    text.append(std::to_string(pin.version));
  }
  return text;
}

Result<WorkloadRecord*> rollout_under_way(ClusterState& state, const std::string& name,
                                          std::uint64_t revision) {
  const auto found = state.workloads.find(name);
  if (found == state.workloads.end()) return no_workload(name);
  if (!found->second.roll.open() || (revision != 0 && found->second.revision != revision)) {
    return fail(Code::Conflict, "no roll-out of " + name + " is under way: nothing was changed");
  }
  return state.workloads.edit(name);
}

std::string promote_rollout(Applying& applying, WorkloadRecord& record) {
  if (record.roll.pause != Pause::No) resume_rollout(applying, record);
  record.roll.stage = Stage::All;
  record.roll.awaits_promotion = false;
  record.roll.progress_at = applying.at();
  return applying.events().announce("rollout-promoted", {"workload", record.spec.name},
                                    {{"revision", std::to_string(record.revision)}});
}

std::string pause_rollout(Applying& applying, WorkloadRecord& record, Pause kind,
                          const std::string& why) {
  record.roll.pause = kind;
  record.roll.progress_at = applying.at();
  if (kind != Pause::Asked) record.roll.why = why;
  const char* key = kind == Pause::Asked    ? "rollout-paused"
                    : kind == Pause::Failed ? "rollout-paused.failed"
                                            : "rollout-paused.no-data";
  const EventSubject subject{"workload", record.spec.name};
  const std::string revision = std::to_string(record.revision);
  applying.events().add(
      key, subject, {{"revision", revision}, {kind == Pause::Asked ? "comment" : "reason", why}});
  return EventWriter::answer(key, subject, {{"revision", revision}});
}

Result<std::string> revert_workload(Applying& applying, const std::string& name, std::uint64_t to,
                                    const std::string& why, const std::string& comment) {
  ClusterState& state = applying.state();
  const WorkloadRecord& known = state.workloads.at(name);
  const auto kept = state.revisions.find(name);
  std::optional<Revision> back;
  if (to != 0 && kept != state.revisions.end()) back = kept->second.find(to);
  if (to == 0 && known.roll.rollback_to == 0) back = stable_of(state, known);
  if (to == 0 && !back) back = last_healthy(state, known, true);
  if (to == known.revision) return fail(Code::Conflict, name + " is at that revision");
  if (!back) {
    return fail(Code::NotFound,
                name +
                    (to == 0 ? " has no revision that was healthy as a whole and runs anything else"
                             : " has no revision " + std::to_string(to)) +
                    ": `muster rollout history " + name + "` lists those kept");
  }
  const std::string which = "revision " + std::to_string(back->number);
  const Pins pins = pins_on_return(state, known, *back);
  if (const std::string gone = first_deleted_version(state, pins); !gone.empty()) {
    return fail(Code::Conflict, which + " has " + gone + ", which is not kept any more");
  }
  if (Status ok = check_workload_conflicts(state, back->spec, applying.version()); !ok)
    return tl::unexpected(ok.error());
  const RevisionChange change{
      RevisionCause::Revert,
      back->spec,
      pins_of(state, back->spec, pins),
      "as " + which +
          (comment.empty()
               ? ""
               : ": " + comment.substr(0, utf8_length(comment.substr(0, kCommentBytesMax - 64)))),
      back->number,
      why};
  if (Status ok = check_revision_limits(applying, change); !ok) return tl::unexpected(ok.error());
  const std::string next = std::to_string(known.revision + 1);
  std::string text = revision_text(known) + " is reverted: revision " + next + " is as " + which;
  if (state.version >= kRelease0_11) text += secrets_text(known.pins, back->pins, change.pins);
  applying.events().add("rollout-reverted", {"workload", name},
                        {{"revision", std::to_string(known.revision)},
                         {"new_revision", next},
                         {"target", std::to_string(back->number)},
                         {"reason", why.empty() ? comment : why}});
  WorkloadRecord& record = state.workloads[name];
  assign_service_ip(state, record, change.spec);
  revise(applying, record, change);
  // The revision has run before, so it does not wait for `after` again. The failed migration job of
  // a later release must not block it.
  if (state.version >= kRelease0_11 && back->outcome == RevisionOutcome::Done &&
      !record.spec.after.empty())
    record.after_met = true;
  return text;
}

}  // namespace

Applying::Said Applying::operator()(const NoteHealthy& c) {
  const auto record = rollout_under_way(state_, c.workload, c.revision);
  const auto found = std::as_const(state_).placements.find(c.instance);
  if (found == state_.placements.end()) return gone(c.instance);
  // A new spec may have been applied in the meantime. The instance is marked healthy anyway,
  // because the same plan may stop an old instance on the strength of that.
  if (!record && found->second.revision != c.revision) return tl::unexpected(record.error());
  Placement* placement = state_.placements.edit(c.instance);
  if (std::exchange(placement->rollout_health, RolloutHealth::Healthy) == RolloutHealth::None &&
      record)
    (*record)->roll.progress_at = at_;
  return about(*placement) + " is healthy";
}

Applying::Said Applying::operator()(const StepRollout& c) {
  const auto found = rollout_under_way(state_, c.workload, c.revision);
  if (!found) return tl::unexpected(found.error());
  WorkloadRecord& record = **found;
  WorkloadRollout& roll = record.roll;
  // An operator may have paused the rollout in the meantime.
  if (roll.pause != Pause::No && c.step != RolloutStep::Finish) {
    return fail(Code::Conflict, "the roll-out of " + c.workload + " is paused");
  }
  switch (c.step) {
    case RolloutStep::Await: roll.awaits_promotion = true; return "it awaits its promotion";
    case RolloutStep::Promote: return promote_rollout(*this, record);
    case RolloutStep::LackData: return pause_rollout(*this, record, Pause::NoData, c.why);
    case RolloutStep::PassOver:
      roll.refused_on = c.node;
      if (state_.version >= kRelease0_11) roll.progress_at = at_;
      return c.node + " is passed over";
    case RolloutStep::Extend: roll.progress_at = at_; return "its deadline is extended";
    case RolloutStep::Halt: return pause_rollout(*this, record, Pause::Failed, c.why);
    case RolloutStep::Fail: break;
    case RolloutStep::Finish: {
      // Without any instance, the revision has not been shown to work.
      roll.stage = record.replicas() == 0 && !record.spec.on_every_node ? Stage::None : Stage::Done;
      roll.pause = Pause::No;
      roll.has_run_as.clear();
      std::string text =
          events_.announce("rollout-done", {"workload", c.workload},
                           {{"revision", std::to_string(record.revision)}, {"remark", c.why}});
      prune_former(state_, c.workload);
      return text;
    }
  }
  if (roll.rollback_to != 0)
    return pause_rollout(*this, record, Pause::Failed, c.why + "; a revert is never reverted");
  if (update_of(record.spec).on_failure == OnFailure::Pause)
    return pause_rollout(*this, record, Pause::Failed, c.why);
  if (roll.stable == 0)
    return pause_rollout(*this, record, Pause::Failed,
                         c.why + "; no revision before it was healthy");
  Said reverted = revert_workload(*this, c.workload, roll.stable, c.why, "");
  if (reverted) return reverted;
  return pause_rollout(*this, record, Pause::Failed,
                       c.why + "; it cannot be reverted: " + reverted.error().text);
}

Applying::Said Applying::operator()(const SteerRollout& c) {
  if (Status ok = check_comment("the comment", c.comment, kCommentBytesMax); !ok) {
    return tl::unexpected(ok.error());
  }
  if (!state_.workloads.contains(c.workload)) return no_workload(c.workload);
  if (c.order == RolloutOrder::Revert)
    return revert_workload(*this, c.workload, c.revision, "", c.comment);
  const auto found = rollout_under_way(state_, c.workload, 0);
  if (!found) return tl::unexpected(found.error());
  WorkloadRecord& record = **found;
  const bool paused = record.roll.pause != Pause::No;
  const std::string subject_text = "the roll-out of " + revision_text(record);
  if (c.order == RolloutOrder::Pause)
    return paused ? unchanged(subject_text + " is paused already")
                  : pause_rollout(*this, record, Pause::Asked, c.comment);
  if (c.order == RolloutOrder::Resume)
    return paused ? resume_rollout(*this, record) : unchanged(subject_text + " is not paused");
  if (record.roll.stage != Stage::Canary)
    return fail(Code::Conflict, subject_text + " is past its canaries");
  if (!record.roll.awaits_promotion && !paused) {
    return fail(Code::Conflict,
                "the canaries of " + revision_text(record) +
                    " are not healthy yet: wait, or pause it first to overrule that");
  }
  return promote_rollout(*this, record);
}

}  // namespace muster::failover
