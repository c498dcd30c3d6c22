// The encoding of revisions, job runs, node labels and taints, and metric readings: field lists
// (base/wire/fields.h) for their messages in base/wire/wire.proto.
#pragma once

#include "base/model/readings.h"
#include "base/model/rollout_commands.h"
#include "base/wire/config_fields.h"
#include "base/wire/fields.h"

namespace muster::protobuf {

ENUMERATORS(Pause, No, Asked, NoData, Failed);
ENUMERATORS(RolloutHealth, None, Healthy, Lapsed);
ENUMERATORS(RevisionOutcome, Done, Superseded, Reverted);
ENUMERATORS(RunState, Running, Succeeded, Failed, Replaced, Missed);
ENUMERATORS(TaintEffect, NoSchedule, NoExecute);
ENUMERATORS(RolloutStep, Await, Promote, Finish, Fail, LackData, PassOver, Extend, Halt);
ENUMERATORS(RolloutOrder, Pause, Resume, Promote, Revert);
ENUMERATORS(TaskEnd, Succeeded, Failed, Lost, Skipped, Abandoned, Moved);
ENUMERATORS(JobOrder, Start, Suspend, Resume);

// --- state ---

MESSAGE(UsedIndex, "used_index", field(1, "index", &T::index));
MESSAGE(WorkloadRollout,
        "roll",
        field(1, "stage", &T::stage, ZeroBased{}),
        field(2, "pause", &T::pause, ZeroBased{}),
        field(3, "stable", &T::stable),
        field(4, "like", &T::rollback_to),
        field(5, "progress_at_ms", &T::progress_at),
        field(6, "refused_on", &T::refused_on, NameOrNone{}),
        field(7, "why", &T::why, Text{kTextBytesMax}),
        field(8, "by", &T::by, Text{kLabelBytesMax}),
        field(9, "comment", &T::comment, Text{kLabelBytesMax}),
        field(10, "awaits", &T::awaits_promotion),
        list(11, "has_run_as", &T::has_run_as, kInstancesMax));
MESSAGE(Revision,
        "revision",
        field(1, "number", &T::number),
        field(2, "spec", &T::spec, Required{}),
        list(3, "pins", &T::pins, kTextsMax),
        field(4, "at_ms", &T::at),
        field(5, "by", &T::by, Text{kLabelBytesMax}),
        field(6, "comment", &T::comment, Text{kLabelBytesMax}),
        field(7, "fate", &T::outcome, ZeroBased{}),
        field(8, "failure", &T::failure, Text{kTextBytesMax}));
MESSAGE(Revisions,
        "revisions",
        field(1, "key", kKey, Name{}),
        list(2, "past", &T::past, kTextsMax));
MESSAGE(ReplicaCount, "count", field(1, "copies", &T::replicas), field(2, "pinned", &T::pinned));
MESSAGE(RunTask,
        "run_task",
        field(1, "node", &T::node, NameOrNone{}),
        field(2, "failures", &T::failures),
        field(3, "not_before_ms", &T::not_before),
        list(4, "failed_on", &T::failed_on, kTextsMax, Name{}),
        field(5, "losses", &T::losses));
MESSAGE(JobRun,
        "job_run",
        field(1, "number", &T::number),
        field(2, "scheduled_ms", &T::scheduled),
        field(3, "state", &T::state, ZeroBased{}),
        field(4, "began_ms", &T::began),
        field(5, "ended_ms", &T::ended),
        field(6, "by", &T::by, Text{kLabelBytesMax}),
        list(7, "tasks", &T::tasks, kTextsMax),
        field(8, "succeeded", &T::succeeded),
        field(9, "failed", &T::failed),
        field(10, "attempts", &T::attempts),
        field(11, "instance", &T::instance),
        field(12, "missed", &T::missed),
        field(13, "why", &T::why, Text{kTextBytesMax}),
        field(14, "placed", &T::placed));
MESSAGE(JobRecord,
        "job_record",
        field(1, "key", kKey, Name{}),
        field(2, "suspended", &T::suspended),
        field(3, "last_ms", &T::last),
        field(4, "next_ms", &T::next),
        field(5, "next_run", &T::next_run),
        list(6, "runs", &T::runs, kTextsMax),
        field(7, "last_success_ms", &T::last_success));
MESSAGE(Taint,
        "taint",
        field(1, "key", &T::key, Text{kLabelBytesMax}),
        field(2, "value", &T::value, Text{kLabelBytesMax}),
        field(3, "effect", &T::effect, ZeroBased{}));
MESSAGE(NodeMarks,
        "node_marks",
        pairs(1, "labels", &T::labels, kLabelBytesMax),
        pairs(2, "own_labels", &T::own_labels),
        list(3, "taints", &T::taints, kTextsMax),
        field(4, "successor", &T::successor, NameOrNone{}),
        field(5, "removed", &T::removed));
MESSAGE(MastersKept, "masters_kept", field(1, "count", &T::count), field(2, "after_ns", &T::after));
MESSAGE(Rebalancing,
        "rebalancing",
        field(1, "moves", &T::moves),
        field(2, "moving", &T::moving),
        field(3, "moved_at_ms", &T::moved_at));

// --- commands ---

MESSAGE(NoteHealthy,
        "note_healthy",
        field(1, "workload", &T::workload, Name{}),
        field(2, "revision", &T::revision),
        field(3, "instance", &T::instance));
MESSAGE(StepRollout,
        "step_rollout",
        field(1, "workload", &T::workload, Name{}),
        field(2, "revision", &T::revision),
        field(3, "step", &T::step, ZeroBased{}),
        field(4, "why", &T::why, Text{kTextBytesMax}),
        field(5, "node", &T::node, NameOrNone{}));
MESSAGE(SteerRollout,
        "steer_rollout",
        field(1, "workload", &T::workload, Name{}),
        field(2, "order", &T::order, ZeroBased{}),
        field(3, "revision", &T::revision),
        field(4, "comment", &T::comment, Text{kLabelBytesMax}));
MESSAGE(ScaleWorkload,
        "scale_workload",
        field(1, "workload", &T::workload, Name{}),
        field(2, "copies", &T::replicas));
MESSAGE(Autoscale,
        "autoscale",
        field(1, "workload", &T::workload, Name{}),
        field(2, "from", &T::from),
        field(3, "to", &T::to),
        field(4, "why", &T::why, Text{kTextBytesMax}));
MESSAGE(KeepSchedule,
        "keep_schedule",
        field(1, "workload", &T::workload, Name{}),
        field(2, "revision", &T::revision),
        field(3, "until_ms", &T::until),
        field(4, "begins", &T::begins),
        field(5, "missed", &T::missed),
        field(6, "missed_at_ms", &T::missed_at),
        field(7, "why", &T::why, Text{kTextBytesMax}),
        field(8, "next_ms", &T::next));
MESSAGE(TaskResult,
        "task_news",
        field(1, "node", &T::node, NameOrNone{}),
        field(2, "instance", &T::instance),
        field(3, "end", &T::end, ZeroBased{}),
        field(4, "why", &T::why, Text{kTextBytesMax}));
MESSAGE(AdvanceRun,
        "advance_run",
        field(1, "workload", &T::workload, Name{}),
        field(2, "run", &T::run),
        list(3, "news", &T::results, kTextsMax),
        field(4, "failure", &T::failure, Text{kTextBytesMax}),
        field(5, "missed", &T::missed));
MESSAGE(SteerJob,
        "steer_job",
        field(1, "workload", &T::workload, Name{}),
        field(2, "order", &T::order, ZeroBased{}));
MESSAGE(MarkNode,
        "mark_node",
        field(1, "node", &T::node, Name{}),
        pairs(2, "labels", &T::labels, kLabelBytesMax),
        list(3, "taints", &T::taints, kTextsMax),
        list(4, "untaints", &T::untaints, kTextsMax));
MESSAGE(RetireNode,
        "retire_node",
        field(1, "node", &T::node, Name{}),
        field(2, "successor", &T::successor, NameOrNone{}),
        field(3, "deadline_ns", &T::deadline));
MESSAGE(Rebalance, "rebalance", field(1, "stop", &T::stop));
MESSAGE(StepRebalance,
        "step_rebalance",
        field(1, "instance", &T::instance),
        field(2, "to", &T::to, NameOrNone{}),
        field(3, "why", &T::why, Text{kTextBytesMax}),
        field(4, "balanced", &T::balanced));
MESSAGE(KeepMasters, "keep_masters", field(1, "kept", &T::kept, Required{}));

// --- frames ---

MESSAGE(SampleRequest,
        "sample_ask",
        field(1, "instance", &T::instance),
        field(2, "measure", &T::measure, Required{}),
        field(3, "resources", &T::resources, Optional{}),
        field(4, "host", &T::host, Text{kHostBytesMax}));
MESSAGE(SamplesWanted, "samples_wanted", list(1, "asks", &T::asks, kTextsMax));
MESSAGE(Reading,
        "reading",
        field(1, "instance", &T::instance),
        field(2, "measure", &T::measure, Required{}),
        field(3, "value", &T::value),
        field(4, "problem", &T::problem, Text{kLabelBytesMax}));
MESSAGE(Readings, "readings", list(1, "all", &T::all, kTextsMax));

}  // namespace muster::protobuf
