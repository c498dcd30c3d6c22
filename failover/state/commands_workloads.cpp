#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/model/restart_escalation.h"
#include "base/policy/policy.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "base/wire/spec_size.h"
#include "failover/state/applying.h"
#include "failover/state/check_relations.h"
#include "failover/state/commands_config.h"
#include "failover/state/commands_counts.h"
#include "failover/state/commands_failover.h"
#include "failover/state/commands_jobs.h"
#include "failover/state/healing_records.h"
#include "failover/state/limits.h"
#include "failover/state/pins.h"
#include "failover/state/revising.h"
#include "failover/state/revisions.h"
#include "failover/state/service_ips.h"
#include "failover/state/workload_conflicts.h"

namespace muster::failover {
namespace {

// By the coordinator's clock, for phases carry those of the agents.
void time_readiness(Placement& copy, const InstanceStatus& said, WallTime at) {
  const InstanceStatus& known = copy.status;
  const bool well = said.phase == Phase::Ready || (said.phase == Phase::Done && !said.failed);
  const bool still = known.phase == Phase::Ready && known.restarts == said.restarts &&
                     known.files.turn == said.files.turn;
  if (well && still) return;
  copy.ready_at = well ? at : WallTime{};
  if (copy.rollout_health == RolloutHealth::Healthy) copy.rollout_health = RolloutHealth::Lapsed;
}

// A new member of a group has proved itself only as a standby, so `minReady` begins again.
void note_active(const ClusterState& state, Placement& member, WallTime at) {
  member.failed_promotions = 0;
  const auto record = state.workloads.find(member.workload);
  if (state.version < kRelease0_12 || record == state.workloads.end() ||
      !record->second.spec.group || !record->second.roll.open() ||
      !is_new(record->second, member) || member.status.phase != Phase::Ready)
    return;
  member.ready_at = at;
  if (member.rollout_health == RolloutHealth::Healthy)
    member.rollout_health = RolloutHealth::Lapsed;
}

// Keeps WorkloadRecord::holder_unknown, FailedRelease::called_off and Placement::is_release_waived.
void note_holder(ClusterState& state, const Placement& copy) {
  const InstanceStatus& status = copy.status;
  const bool holds = copy.exclusive ? copy.wanted == Wanted::Run && status.pid != 0
                                    : copy.active && status.standing == Standing::Active;
  if (!holds || status.paused) return;
  const auto record = std::as_const(state).workloads.find(copy.workload);
  if (record == state.workloads.end()) return;
  const BoxedOptional<FailedRelease>& failed = record->second.failed_release;
  const bool has_moved = failed && failed->called_off && failed->node != copy.node;
  if (record->second.holder_unknown) state.workloads[copy.workload].holder_unknown = false;
  if (has_moved) state.workloads[copy.workload].failed_release->called_off = false;
  if (copy.is_release_waived) state.placements[copy.instance].is_release_waived = false;
  waive_releases(state, copy.workload,
                 [node = copy.node](const Placement& other) { return other.node != node; });
}

std::string unless_unmanaged(const WorkloadRecord& record) {
  if (!record.unmanaged) return "";
  return "; it is not managed, so that waits for `muster manage " + record.spec.name + "`";
}

// Whether its units can be left running.
Status check_releasable(const ClusterState& state, const WorkloadRecord& record) {
  const auto refuse = [&](const std::string& why) {
    return fail(Code::Conflict, "workload " + record.spec.name + " cannot be kept running: " + why);
  };
  if (record.spec.unit.empty()) return refuse("only a workload with `unit` can run without muster");
  if (lease_of(record.spec) != Duration{0})
    return refuse(
        "it runs under a lease; apply it without exclusive, group and floatingAddress first");
  for (const Placement* copy : placements_of(state, record.spec.name)) {
    if (copy->wanted != Wanted::Run) continue;
    const auto node = state.nodes.find(copy->node);
    if (copy->lost || node == state.nodes.end()) return refuse("node " + copy->node + " is down");
    if (copy->revision != record.revision) return refuse("its rollout is not finished");
    if (node->second.info.state_version < kRelease0_10)
      return refuse("node " + copy->node + " runs an older muster");
  }
  return {};
}

// Keeps WorkloadRecord::start_failures. A new revision that may have preempted others has also
// failed to start when it has crashed three times without ever being healthy.
void note_start(ClusterState& state, const Placement& copy, WallTime at) {
  constexpr std::chrono::minutes kNewFor{15};
  const auto record = state.workloads.find(copy.workload);
  const auto node = state.nodes.find(copy.node);
  if (record == state.workloads.end() || node == state.nodes.end()) return;
  const bool crashes =
      copy.status.phase == Phase::Backoff && copy.status.restarts >= 3 &&
      record->second.spec.priority != 0 && at < record->second.applied_at + kNewFor &&
      copy.revision == record->second.revision && copy.rollout_health == RolloutHealth::None;
  const bool failed = crashes || cannot_start(copy.status);
  const bool runs =
      state.version >= kRelease0_11 ? copy.status.phase == Phase::Ready : copy.status.pid != 0;
  if (!failed && (!runs || copy.wanted == Wanted::Stop)) return;
  const auto is_here = [&](const StartFailure& one) {
    return one.node == copy.node && one.revision == copy.revision;
  };
  const StartFailure* known = start_failure(record->second, copy.revision, node->second);
  if (failed ? known != nullptr && is_recent(*known, at)
             : std::ranges::none_of(record->second.start_failures, is_here))
    return;
  std::vector<StartFailure>& failures = state.workloads[copy.workload].start_failures;
  std::erase_if(failures, is_here);
  if (failed) add_start_failure(failures, {copy.node, copy.revision, at, copy.status.why});
}

void note_kill(EventWriter& events, const Placement& placement, const InstanceStatus& before) {
  const InstanceStatus& status = placement.status;
  if (status.killed_at <= before.killed_at) return;
  events.add_status("instance-killed", placement, status.killed_at,
                    {{"timeout", duration_text(status.killed_after)}});
}

// Where the copy before was given up, the new one knows, too. One that was given up is moved by
// this very command: nobody can do it a second time.
// Returns true if the one that it replaces was given up.
bool take_over(Applying& applying, Placement& placement) {
  ClusterState& state = applying.state();
  Placement* before = state.placements.edit(placement.replaces);
  if (before == nullptr || before->revision != placement.revision) return false;
  placement.given_up_on = before->given_up_on;
  if (given_up(state, *before) != GivenUp::There) return false;
  placement.given_up_on.push_back(before->node);
  applying.end_instance(*before, Cause::GivenUp);
  return true;
}

}  // namespace

tl::unexpected<Error> gone(InstanceId instance) {
  return fail(Code::NotFound, "instance " + std::to_string(instance) + " is not on record");
}
tl::unexpected<Error> no_workload(const std::string& name) {
  return fail(Code::NotFound,
              "no workload is named \"" + name + "\": `muster workloads` lists those there are");
}

std::string about(const Placement& placement) {
  return "instance " + std::to_string(placement.instance) + " of " + placement.workload + " on " +
         placement.node;
}

Applying::Said Applying::operator()(const PutWorkload& c) {
  if (!c.spec.public_name.empty()) {
    ClusterState with_it = state_;
    with_it.workloads[c.spec.name].spec.public_name = c.spec.public_name;
    if (Status ok = check_public_names(with_it); !ok) return tl::unexpected(ok.error());
  }
  return check_workload_conflicts(state_, c.spec, version_).and_then([&] {
    return put_workload(c);
  });
}

Applying::Said Applying::put_workload(const PutWorkload& c) {
  const NamesOf names = [&](const std::string& file) { return newest_names(state_, file); };
  const VersionOf versions = [&](const std::string& set) { return newest_version(state_, set); };
  if (Status ok = check_file_sources(c.spec, versions, names); !ok)
    return tl::unexpected(ok.error());
  if (Status ok = check_comment("the comment", c.comment, kCommentBytesMax); !ok) {
    return tl::unexpected(ok.error());
  }
  if (Status ok = check_revision_limits(*this, {RevisionCause::Applied, c.spec, {}}); !ok)
    return tl::unexpected(ok.error());
  WorkloadRecord& record = state_.workloads[c.spec.name];
  const bool fresh = record.spec.name.empty();
  // Files that it was reverted from do not come back with another number of copies.
  const bool keeps = !fresh && !c.retry && runs_alike(state_, record.spec, c.spec);
  RevisionChange change{RevisionCause::Applied, c.spec,
                        keeps ? record.pins : pins_of(state_, c.spec), c.comment};
  const std::string failure = fresh ? "" : failure_of(state_, record, c.spec, change.pins);
  if (!failure.empty() && !c.retry) {
    return fail(Code::Conflict, "this spec of " + c.spec.name + " has failed as " + failure +
                                    "; nothing was changed, --retry rolls it out again");
  }
  if (!failure.empty()) change.cause = RevisionCause::Retried;
  if (!fresh && record.spec == c.spec && record.pins == change.pins && failure.empty() &&
      given_up_everywhere(state_, record).empty()) {
    if (std::string text = c.retry ? retry_failed_job(*this, c.spec) : ""; !text.empty())
      return "workload " + c.spec.name + " is tried again: " + text;
    if (c.spec.scale || !record.count)
      return unchanged("workload " + c.spec.name + " is unchanged");
    const std::string text = set_count(*this, record, {c.spec.replicas}, "as its file says");
    record.count.reset();
    return text;
  }
  assign_service_ip(state_, record, c.spec);
  if (const auto left = state_.deleted_data.find(c.spec.name); left != state_.deleted_data.end()) {
    record.homes = left->second.homes;
    state_.deleted_data.erase(c.spec.name);
  }
  std::string text = events_.announce(
      fresh ? "workload-applied.created" : "workload-applied", {"workload", c.spec.name},
      {{"revision", std::to_string(fresh ? 1 : record.revision + 1)}, {"comment", c.comment}});
  revise(*this, record, change);
  if (const std::string run = c.retry ? retry_failed_job(*this, c.spec) : ""; !run.empty())
    text += "; " + run;
  if (const std::string missing = what_is_missing(state_, record.pins); !missing.empty())
    text += "; no copy of it starts until there is a " + missing;
  return text + unless_unmanaged(record);
}

// Every copy that there is now is of an earlier revision from here on, whatever it runs.
Applying::Said Applying::operator()(const RestartWorkload& c) {
  WorkloadRecord* record = state_.workloads.edit(c.name);
  if (record == nullptr) return no_workload(c.name);
  if (record->spec.job) return (*this)(SteerJob{c.name, JobOrder::Start});
  if (record->spec.driver == kNoDriver)
    return fail(Code::Conflict,
                "workload " + c.name +
                    " has no command: muster only probes its program, and cannot restart it");
  const std::string text = events_.announce("workload-restarted", {"workload", c.name},
                                            {{"revision", std::to_string(record->revision + 1)}});
  if (keeps_revisions()) {
    revise(*this, *record, {RevisionCause::Restart, record->spec, record->pins, "restarted"});
  } else {
    ++record->revision;
    record->former.clear();
  }
  return text + unless_unmanaged(*record);
}

Applying::Said Applying::operator()(const StopWorkload& c) {
  const auto record = std::as_const(state_).workloads.find(c.name);
  if (record == state_.workloads.end()) return no_workload(c.name);
  if (Status ok = c.keep ? check_releasable(state_, record->second) : Status(); !ok)
    return tl::unexpected(ok.error());
  const bool awaits = awaits_release(record->second.spec, state_.version);
  release_service_ip(state_, record->second);
  remember_deleted_data(state_, record->second);
  state_.workloads.erase(c.name);
  state_.unplaceable.erase(c.name);
  state_.revisions.erase(c.name);
  state_.jobs.erase(c.name);
  state_.outages.erase(c.name);
  edit_placements(state_, placements_of(state_, c.name), [&](Placement& placement) {
    if (c.keep && placement.wanted == Wanted::Run) placement.released = true;
    end_instance(placement, Cause::Deleted);
    placement.hands_over =
        awaits && (state_.version < kRelease0_13 ||
                   placement.lease != Duration{0});  // the workload may be applied again
  });
  events_.add(c.keep ? "workload-stopped.kept" : "workload-stopped", {"workload", c.name});
  if (c.keep) return "workload " + c.name + " is deleted; its unit keeps running";
  return "workload " + c.name + " is being stopped";
}

Applying::Said Applying::operator()(const PlaceInstance& c) {
  const auto workload = state_.workloads.find(c.workload);
  const auto changed = [&] {
    return fail(Code::Conflict, "workload " + c.workload + " changed since it was placed");
  };
  if (workload == state_.workloads.end()) return changed();
  const WorkloadRecord& record = workload->second;
  const std::optional<Revision> stable =
      record.revision == c.revision ? std::nullopt : stable_of(state_, record);
  if ((stable ? stable->number : record.revision) != c.revision) return changed();
  const WorkloadSpec& spec = stable ? stable->spec : record.spec;
  const JobRun* run = record.spec.job ? state_.jobs.at(c.workload).find(c.run) : nullptr;
  if (record.spec.job ? run == nullptr || run->state != RunState::Running : c.run != 0)
    return changed();
  const auto node = state_.nodes.find(c.node);
  if (node == state_.nodes.end() || node->second.state != NodeState::Alive) {
    return fail(Code::Conflict, "node " + c.node + " is not alive any more");
  }
  if (enforces_limits()) {
    const Status ok = check_placement_limit(state_.placements.size());
    if (!ok) return tl::unexpected(ok.error());
  }
  if (c.adopted >= state_.next_instance || state_.placements.contains(c.adopted))
    return fail(Code::Conflict, "instance " + std::to_string(c.adopted) + " cannot be adopted");
  Placement placement;
  placement.instance = c.adopted != 0 ? c.adopted : state_.next_instance++;
  placement.workload = c.workload;
  placement.revision = c.revision;
  placement.node = c.node;
  placement.token = state_.next_token++;
  placement.replaces = c.replaces;
  placement.port = spec.auto_port || c.adopted != 0 ? c.port : spec.port;
  placement.ports = c.ports;
  placement.index = c.index;
  placement.resources = spec.resources;
  placement.placed_at = at_;
  placement.reason = c.reason;
  placement.status.instance = placement.instance;
  placement.status.at = at_;
  placement.lease = c.adopted != 0 ? std::max(c.lease, lease_of(spec)) : lease_of(spec);
  placement.exclusive = spec.exclusive;
  placement.pins = stable ? pins_on_return(state_, record, *stable) : record.pins;
  placement.run = c.run;
  if (enforces_limits())
    placement.spec_bytes = static_cast<std::uint32_t>(encoded_size(spec).frame_bytes());
  if (run != nullptr) placement.scheduled = run->scheduled;
  if (run != nullptr && std::min(state_.version, node->second.info.state_version) >= kRelease0_13)
    placement.permit = StartPermit::Withheld;
  // Its process can stay when its turn for the new files comes.
  if (stable && runs_alike(state_, spec, record.spec) &&
      fit_of(placement, record.spec, record.pins) == Fit::InTurn) {
    placement.revision = record.revision;
  }
  const bool was_given_up = take_over(*this, placement);
  note_placed(state_, placement);
  if (c.is_second) open_second_try(state_, placement, c.proven, at_);
  events_.add("placed", placement,
              {{"reason", c.reason},
               {"replaces", c.replaces == 0 ? "" : std::to_string(c.replaces)},
               {"replaced_gave_up", was_given_up ? "true" : ""}},
              c.grounds);
  if (placement.exclusive) stop_other_instances(*this, placement, c.cause);
  if (interim::counts_setbacks(version_)) count_move(*this, placement);
  const bool meets_after = !stable && !spec.after.empty() && !record.after_met;
  insert_placement(state_, std::move(placement));
  if (record.follows_pruned) state_.workloads[c.workload].follows_pruned = false;
  if (meets_after && keeps_conditions()) state_.workloads[c.workload].after_met = true;
  if (run != nullptr && !run->placed && keeps_conditions())
    std::ranges::find(state_.jobs[c.workload].runs, c.run, &JobRun::number)->placed = true;
  return "placed";
}

Applying::Said Applying::operator()(const StopInstance& c) {
  const auto found = state_.placements.find(c.instance);
  if (found == state_.placements.end()) return gone(c.instance);
  if (found->second.wanted == Wanted::Stop) return "instance is being stopped already";
  count_attempt(*this, c.instance, c.reason);
  Placement& placement = state_.placements[c.instance];
  end_instance(placement, c.cause);
  if (placement.exclusive) placement.hands_over = is_planned_move(state_, placement);
  note_stopped(state_, placement, at_);
  return events_.announce("instance-stopping", placement,
                          {{"reason", c.reason}, {"cause", to_text(placement.cause)}});
}

Applying::Said Applying::operator()(const ForgetInstance& c) {
  const auto found = state_.placements.find(c.instance);
  if (found == state_.placements.end()) return gone(c.instance);
  const std::string workload = found->second.workload;
  const Cause cause = found->second.wanted == Wanted::Stop ? found->second.cause
                                                           : cause_of_loss(state_, found->second);
  std::string text = events_.announce("instance-stopped", found->second,
                                      {{"reason", c.reason}, {"cause", to_text(cause)}});
  count_attempt(*this, c.instance, c.reason);
  note_forgotten(state_, c.instance, at_);
  erase_placement(state_, c.instance);
  note_attempt_gone(state_, workload, at_);
  if (interim::keeps_former_specs(version_)) prune_former(state_, workload);
  return text;
}

Applying::Said Applying::operator()(const KeepInstance& c) {
  Placement* placement = state_.placements.edit(c.instance);
  if (placement == nullptr) return gone(c.instance);
  placement->lost = false;
  const bool done = placement->status.phase == Phase::Done;
  return events_.announce(done ? "instance-kept.done" : "instance-kept", *placement);
}

Applying::Said Applying::operator()(const ReportInstances& c) {
  add_file_events(*this, c.statuses);
  events_.expect(c.statuses);
  std::vector<std::pair<InstanceId, std::uint64_t>> promoted;  // with their tokens
  for (const InstanceStatus& status : c.statuses) {
    Placement* known = state_.placements.edit(status.instance);
    if (known == nullptr) continue;  // forgotten meanwhile
    Placement& placement = *known;
    if (status.phase != Phase::Done && status.phase != Phase::Stopped)
      placement.unconfirmed = false;
    const bool moved = placement.status.phase != status.phase;
    const bool asked = interim::reports_probes(version_) && !status.probe.empty() &&
                       placement.status.probe != status.probe;
    note_report(state_, placement, status, at_);
    if (keeps_revisions()) time_readiness(placement, status, at_);
    const InstanceStatus before = std::exchange(placement.status, status);
    if (keeps_conditions()) note_start(state_, placement, at_);
    note_data_use(state_, placement);
    permit_start(placement);
    pin_image_build(state_, placement);
    note_kill(events_, placement, before);
    note_holder(state_, placement);
    note_release(*this, status.instance, before);
    const bool turned = before.standing != status.standing;
    // An agent that has just started knows less than the one before it.
    if (status.newest_peer != 0)
      placement.status.newest_peer = std::max(before.newest_peer, status.newest_peer);
    if (turned && (status.standing == Standing::Promoting || status.standing == Standing::Active))
      promoted.emplace_back(placement.instance, placement.token);
    if (turned && status.standing == Standing::Unfit) ++placement.failed_promotions;
    if (turned && status.standing == Standing::Active) note_active(state_, placement, at_);
    if (turned) {
      const std::string role(to_text(status.standing));
      events_.add_status("member-" + role + ".role", placement, std::max(status.at, at_),
                         {{"role", role}, {"reason", status.why}});
    }
    if (!moved && !asked) continue;
    const bool outcomes = interim::reports_outcomes(version_);
    const bool failed = outcomes && status.phase == Phase::Done && status.failed;
    const std::string phase(to_text(status.phase));
    const bool probe_is_news = asked && status.why.find(status.probe) == std::string::npos;
    // status.at is when the phase began, which may be long before a probe's new answer.
    const WallTime at = moved || !outcomes ? status.at : std::max(status.at, at_);
    events_.add_status(
        "instance-" + phase + (failed ? ".failed" : ".phase"), placement, at,
        {{"phase", phase},
         {"pid", status.pid == 0 ? "" : std::to_string(status.pid)},
         {"reason", moved ? status.why : ""},
         {"probe", probe_is_news ? status.probe : ""},
         {"next_start", outcomes ? next_start_delay(status) : ""},
         {"given_up", given_up(state_, placement) == GivenUp::Everywhere ? "true" : ""}});
  }
  for (const auto& [instance, token] : promoted) end_earlier_failsafe(state_, instance, token);
  return "reported";
}

Applying::Said Applying::operator()(const MarkUnplaceable& c) {
  if (c.reasons.empty()) {
    if (!state_.unplaceable.erase(c.workload)) return "workload was placeable";
    events_.add("placeable", {"workload", c.workload});
    return "workload is placeable again";
  }
  if (!state_.workloads.contains(c.workload)) {  // a mark that nothing would ever take away
    return fail(Code::NotFound, "workload " + c.workload + " was stopped meanwhile");
  }
  const bool known = state_.unplaceable.contains(c.workload);
  state_.unplaceable.put(c.workload, c.reasons);
  if (known) return "reasons changed";
  std::string reasons = c.reasons.front();
  for (std::size_t i = 1; i < c.reasons.size(); ++i) reasons += "; " + c.reasons[i];
  return events_.announce("unplaceable", {"workload", c.workload}, {{"reason", reasons}});
}

}  // namespace muster::failover
