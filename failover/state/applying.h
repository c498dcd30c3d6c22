// What does each command do to the state? One member function a command, in commands_*.cpp.
//
// Core; internal to failover/state. What no longer fits changes nothing and returns
// why: every check comes before the first change. What depends on the time takes it from the
// command. A function that one feature needs is local to its file; one that others need too is
// declared in the header beside that file.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/problem.h"
#include "failover/state/event_writer.h"
#include "failover/state/interim_versions.h"

namespace muster::failover {

// One command's visit: the state, and when, by whom, at which index and by which version's rules it
// is changed.
class Applying {
 public:
  // Pre: `command` outlives it.
  Applying(ClusterState& state, std::uint64_t index, const Command& command)
      : state_(state),
        index_(index),
        at_(command.at),
        by_(command.by),
        version_(command.version),
        events_(state, command) {}

  using Said = Result<std::string>;  // what happened, for people

  // commands_nodes.cpp
  Said operator()(const CoordinatorElected& c);
  Said operator()(const NodeUp& c);
  Said operator()(const NodeSuspected& c);
  Said operator()(const NodeFailed& c);
  Said operator()(const NodeLeft& c);
  Said operator()(const ForgetNode& c);
  Said operator()(const NodeCutOff& c);
  Said operator()(const SetConditions& c);
  Said operator()(const NodeShutdownNotice& c);
  Said operator()(const ClusterFormed& c);
  Said operator()(const SetMaster& c);
  Said operator()(const ForgetMaster& c);

  // commands_workloads.cpp
  Said operator()(const PutWorkload& c);
  Said operator()(const StopWorkload& c);
  Said operator()(const RestartWorkload& c);
  Said operator()(const PlaceInstance& c);
  Said operator()(const StopInstance& c);
  Said operator()(const ForgetInstance& c);
  Said operator()(const KeepInstance& c);
  Said operator()(const ReportInstances& c);
  Said operator()(const MarkUnplaceable& c);
  // commands_manifest.cpp
  Said operator()(const ApplyManifest& c);
  // commands_healing.cpp
  Said operator()(const KeepSecond& c);

  // commands_revisions.cpp
  Said operator()(const NoteHealthy& c);
  Said operator()(const StepRollout& c);
  Said operator()(const SteerRollout& c);
  // commands_counts.cpp
  Said operator()(const ScaleWorkload& c);
  Said operator()(const Autoscale& c);
  // commands_jobs.cpp
  Said operator()(const KeepSchedule& c);
  Said operator()(const AdvanceRun& c);
  Said operator()(const SteerJob& c);
  // commands_marks.cpp
  Said operator()(const MarkNode& c);
  Said operator()(const RetireNode& c);
  Said operator()(const Rebalance& c);
  Said operator()(const StepRebalance& c);
  Said operator()(const KeepMasters& c);

  // commands_failover.cpp
  Said operator()(const Activate& c);
  Said operator()(const SwitchOver& c);
  Said operator()(const SetPromisers& c);
  Said operator()(const SetFencing& c);
  Said operator()(const MaintainNode& c);
  Said operator()(const ManageWorkload& c);
  Said operator()(const SetBrake& c);
  Said operator()(const ReleaseBrake& c);
  Said operator()(const Acknowledge& c);

  // commands.cpp
  Said operator()(const NoteCommit& c);
  Said operator()(const ResizeDecisionLog& c);

  // commands_alerts.cpp
  Said operator()(const AlertFiring& c);
  Said operator()(const AlertResolved& c);
  Said operator()(const PutAlertingConfig& c);
  Said operator()(const ChangeAlerts& c);
  Said operator()(const PostAlerts& c);
  Said operator()(const RecordNotification& c);
  Said operator()(const AcknowledgeAlert& c);
  Said operator()(const RecordOutages& c);

  // commands_checks.cpp
  Said operator()(const PutCheck& c);
  Said operator()(const DeleteCheck& c);
  Said operator()(const PingCheck& c);
  Said operator()(const ChangeChecks& c);

  // commands_registrations.cpp
  Said operator()(const RegisterService& c);
  Said operator()(const DeregisterService& c);

  // commands_silences.cpp
  Said operator()(const PutSilence& c);
  Said operator()(const DeleteSilence& c);
  Said operator()(const MoveSilence& c);

  // commands_config.cpp
  Said operator()(const PutConfig& c);
  Said operator()(const DeleteConfig& c);
  Said operator()(const GrantTurn& c);
  // commands_secrets.cpp
  Said operator()(const PutSecret& c);
  Said operator()(const DeleteSecret& c);
  Said operator()(const Reencrypt& c);
  // commands_rollout.cpp
  Said operator()(const StepConfig& c);
  Said operator()(const SteerConfig& c);
  // commands_keys.cpp
  Said operator()(const PutKey& c);
  Said operator()(const DeleteKey& c);
  Said operator()(const DeletePrefix& c);
  Said operator()(const GrantLease& c);
  Said operator()(const RenewLease& c);
  Said operator()(const ReleaseLease& c);
  Said operator()(const ExpireLease& c);
  // commands_sessions.cpp
  Said operator()(const ChangeKey& c);
  Said operator()(const CreateSession& c);
  Said operator()(const RenewSession& c);
  Said operator()(const DestroySession& c);
  Said operator()(const ExpireSessions& c);

  // commands_transactions.cpp
  Said operator()(const KeyTransaction& c);

  // commands_tokens.cpp
  Said operator()(const PutToken& c);
  Said operator()(const DeleteToken& c);
  Said operator()(const UseJoinToken& c);
  Said operator()(const RecordCertificate& c);
  Said operator()(const RevokeNode& c);
  Said operator()(const RecordUserCertificate& c);
  Said operator()(const RevokeUserCertificates& c);
  Said operator()(const PutAuthority& c);
  Said operator()(const RetireAuthority& c);
  Said operator()(const PutGossipKeys& c);

  // The steps of a manifest. Unlike the commands, they do not look at other workloads or checks.
  Said put_workload(const PutWorkload& c);
  Said put_check(const CheckSpec& spec);
  Said delete_check(const std::string& name);

  // The only function that stops an instance. Its first cause stays. `placement` is in the state.
  void end_instance(Placement& placement, Cause cause) const {
    if (placement.wanted == Wanted::Run && state_.version >= kRelease0_13) placement.cause = cause;
    placement.wanted = Wanted::Stop;
  }

  // The context, for the functions that the commands call.
  [[nodiscard]] ClusterState& state() { return state_; }
  [[nodiscard]] const ClusterState& state() const { return state_; }
  [[nodiscard]] EventWriter& events() { return events_; }
  [[nodiscard]] const EventWriter& events() const { return events_; }
  [[nodiscard]] std::uint64_t index() const { return index_; }
  [[nodiscard]] WallTime at() const { return at_; }
  [[nodiscard]] const Actor& by() const { return by_; }
  [[nodiscard]] std::uint32_t version() const { return version_; }

  // Not by the command's version: a master that is new to the record lowers that for a moment.
  [[nodiscard]] bool keeps_revisions() const { return state_.version >= kRelease0_9; }
  [[nodiscard]] bool keeps_conditions() const { return state_.version >= kRelease0_10; }
  [[nodiscard]] bool enforces_limits() const { return state_.version >= kRelease0_10; }
  // Answers and events are of the state, so that what is quoted in them is fixed by the version
  // too.
  [[nodiscard]] std::string quoted(std::string_view outside) const {
    return interim::quotes_unicode(version_) ? in_quotes(outside) : in_ascii_quotes(outside);
  }
  // For the answer of a command that finds nothing to do.
  std::string unchanged(std::string answer) {
    already_done_ = true;
    return answer;
  }

  // The fencing token of the lease that was granted; 0: none was.
  [[nodiscard]] std::uint64_t token() const { return token_; }
  // False: the state was already as the command asks.
  [[nodiscard]] bool changed() const { return !already_done_ || events_.has_written(); }
  void finish() { events_.finish(); }  // after the command

 private:
  ClusterState& state_;
  std::uint64_t index_;
  WallTime at_;
  const Actor& by_;
  std::uint32_t version_;
  EventWriter events_;
  std::uint64_t token_ = 0;
  bool already_done_ = false;
};

[[nodiscard]] tl::unexpected<Error> no_node(const NodeName& name);
[[nodiscard]] tl::unexpected<Error> no_workload(const std::string& name);
[[nodiscard]] tl::unexpected<Error> gone(InstanceId instance);

// Makes NodeRecord::info say what its agent has said, `own`, with the marks over it.
void relabel(NodeRecord& node, std::map<std::string, std::string> own);

// "instance 4 of web on n1".
[[nodiscard]] std::string about(const Placement& placement);

// --- checks of what a command brings; each Error says what is wrong and what is allowed ---

// Text of one line, 1 to `most` bytes. `what` is what it is called: "the key".
[[nodiscard]] Status check_text(std::string_view what, std::string_view text, std::size_t most);
// The same, but it may be empty.
[[nodiscard]] Status check_comment(std::string_view what, std::string_view text, std::size_t most);

}  // namespace muster::failover
