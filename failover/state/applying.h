// What does each command do to the state? One member function a command, in commands_*.cpp.
//
// Core; internal to failover/state/commands*.cpp. What no longer fits changes nothing and returns
// why: every check comes before the first change. What depends on the time takes it from the
// command.
#pragma once

#include <cstdint>
#include <map>
#include <set>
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

  // Answers and events are of the state, so that what is quoted in them is fixed by the version
  // too.
  [[nodiscard]] std::string quoted(std::string_view outside) const {
    return interim::quotes_unicode(version_) ? in_quotes(outside) : in_ascii_quotes(outside);
  }
  // The fencing token of the lease that was granted; 0: none was.
  [[nodiscard]] std::uint64_t token() const { return token_; }
  // False: the state was already as the command asks.
  [[nodiscard]] bool changed() const { return !already_done_ || events_.has_written(); }
  void finish() { events_.finish(); }  // after the command

 private:
  // For the answer of a command that finds nothing to do.
  std::string unchanged(std::string answer) {
    already_done_ = true;
    return answer;
  }
  Said down(const NodeName& name, NodeState to, const char* kind, const std::string& reason);
  // Not by the command's version: a master that is new to the record lowers that for a moment.
  [[nodiscard]] bool keeps_revisions() const { return state_.version >= kRelease0_9; }
  [[nodiscard]] bool keeps_conditions() const { return state_.version >= kRelease0_10; }
  // As runs_the_same(), but an older master restarts instances for a label.
  [[nodiscard]] bool runs_alike(const WorkloadSpec& one, const WorkloadSpec& other) const {
    return runs_the_same(one, other) && (keeps_conditions() || one.labels == other.labels);
  }
  Said put_workload(const PutWorkload& c);  // without a look at other workloads
  [[nodiscard]] Status check_neighbors(const WorkloadSpec& spec) const {
    return check_workload_conflicts(spec).and_then([&] { return check_service(spec); });
  }
  // These two: without a look at other checks.
  Said put_check(const CheckSpec& spec);
  Said delete_check(const std::string& name);
  // Records the downtime that silences plan from now on. `kind`: "check" or "workload".
  void plan_downtime(const std::string& kind, const std::string& name);
  Said apply_documents(const ApplyManifest& c);  // may leave the state half changed
  // Appends to `results`. With Error::precondition_failed, the text is in Consul's words.
  [[nodiscard]] Status run_operation(const KeyOperation& operation, std::string& results);
  void note_start(const Placement& placement);
  void on_promoted(InstanceId instance, std::uint64_t token);
  [[nodiscard]] bool enforces_limits() const { return state_.version >= kRelease0_10; }
  // revising.cpp
  enum class Cause { Applied, Retried, Files, Restart, Revert };
  struct Change {
    Cause cause;
    WorkloadSpec spec;
    Pins pins;
    std::string comment{};
    std::uint64_t like = 0;  // with Revert: WorkloadRollout::rollback_to and ::why
    std::string why{};
  };
  void revise(WorkloadRecord& record, const Change& change);  // its next revision
  // That revision would be beyond a limit of the cluster: Exhausted.
  [[nodiscard]] Status check_limits(const Change& change) const;
  [[nodiscard]] Revision to_past_revision(const WorkloadRecord& record, const Change& change) const;
  void remember(const std::string& workload, const Revision& past, std::uint64_t stable);
  // Makes the copies whose revisions are in `same` copies of its present one, except `excluded` and
  // those that cannot go on with its files. `trusted`: those that are ready are healthy.
  void adopt(const WorkloadRecord& record, const std::set<std::uint64_t>& same,
             const std::set<InstanceId>& excluded, bool trusted);
  void start_rollout(WorkloadRecord& record, const Change& change, std::uint64_t stable,
                     bool returns);
  // Why this has failed when it was last rolled out; empty: it has not.
  [[nodiscard]] std::string failure_of(const WorkloadRecord& record, const WorkloadSpec& spec,
                                       const Pins& pins) const;
  // commands_revisions.cpp
  [[nodiscard]] Result<WorkloadRecord*> under_way(const std::string& name, std::uint64_t revision);
  Said revert(const std::string& name, std::uint64_t to, const std::string& why,
              const std::string& comment);
  std::string promote(WorkloadRecord& record);
  std::string pause(WorkloadRecord& record, Pause kind, const std::string& why);
  std::string resume(WorkloadRecord& record);
  // commands_counts.cpp; before the record has that spec.
  static void recount(WorkloadRecord& record, const Change& change);
  std::string set_count(WorkloadRecord& record, ReplicaCount count, const std::string& why);
  // commands_jobs.cpp
  void update_job_record(const WorkloadSpec& before, const WorkloadRecord& record, Cause cause);
  std::string begin_run(const WorkloadSpec& spec, WallTime scheduled, bool replaces);
  void end_task(const WorkloadSpec& spec, JobRun& run, const TaskResult& result);
  void end_run(const std::string& name, JobRun& run, RunState state);
  // commands_marks.cpp
  void end_move();  // of a rebalance
  std::string end_rebalance(std::string_view key, const std::string& why, bool balanced);
  // Those of its copies that are tried again when it is applied anew.
  [[nodiscard]] std::set<InstanceId> given_up_everywhere(const WorkloadRecord& record) const;
  bool take_over(Placement& placement);  // from the one that it replaces; true: that was given up
  // commands_failover.cpp
  // What it claims or waits for does not go with the other workloads: Conflict.
  [[nodiscard]] Status check_workload_conflicts(const WorkloadSpec& spec) const;
  void count_move(const Placement& placement);   // if a failure has forced it
  void stop_others(const Placement& placement);  // than this exclusive one
  Said activate(InstanceId instance, const std::string& reason, std::vector<std::string> grounds);
  void add_setback(Setbacks& setbacks, Setback setback) const;  // dates it
  // Forgets the former specs that no copy runs any more.
  void prune_former(const std::string& workload);
  // commands_services.cpp
  // Its service does not go with those of the other workloads: Conflict.
  [[nodiscard]] Status check_service(const WorkloadSpec& spec) const;
  // commands_config.cpp
  [[nodiscard]] Result<SetVersion> version_of(const PutConfig& c) const;  // that it asks for
  [[nodiscard]] Status check_users(const PutConfig& c, const SetVersion& next) const;
  [[nodiscard]] Status check_room(std::uint64_t more_bytes, bool exceeds_count_limit) const;
  void keep(const PutConfig& c, SetVersion next);
  void release(const SetVersion& version);  // its contents
  // The versions of a set, or of a secret, that somebody has, each with one who does.
  [[nodiscard]] std::map<std::uint64_t, std::string> in_use(const std::string& name,
                                                            bool secret) const;
  // Gives every workload the newest versions of these, in one revision. Returns a text about it.
  std::string repin(const std::vector<std::string>& changed, bool secret);
  void add_file_events(const std::vector<InstanceStatus>& statuses);  // before they are taken
  // commands_rollout.cpp
  std::string roll_out(std::uint64_t version, const NodeName& canary);  // returns likewise
  // commands_alerts.cpp
  // Each adds to `changed` what has begun or ended by it. False: there is no room for it.
  bool raise(const AlertRecord& alert, AlertSource source, std::vector<AlertRecord>& changed);
  void end(const std::string& id, AlertSource source, WallTime at,
           std::vector<AlertRecord>& changed);
  void alert_events(std::string_view kind, const std::vector<AlertRecord>& alerts,
                    const std::string& receiver = {});
  void change_check(CheckRecord& record, const CheckChange& change);  // commands_checks.cpp
  void store_check(const CheckSpec& spec);                            // likewise
  void erase_check(const std::string& name);
  // commands_registrations.cpp
  Said register_check(const CheckSpec& spec);
  void erase_registration(const NodeName& node, const std::string& id);  // with its checks
  void erase_registrations_of(const NodeName& node);                     // and all its checks
  void key_changed(std::string key, bool prefix);
  void drop_key(const std::string& key);
  // Stores the record, with the indexes and the version of this write. Fails before any change.
  Said write_key(const std::string& key, KeyRecord record);
  // commands_sessions.cpp
  [[nodiscard]] Status check_acquire(const ChangeKey& c, const KeyRecord& present) const;
  std::size_t end_session(const std::string& id);  // returns how many keys it held
  // The lease, when `holder` has it under this token.
  [[nodiscard]] Result<LeaseRecord> held(const std::string& name, const std::string& holder,
                                         std::uint64_t token) const;
  [[nodiscard]] Status join_refused(const TokenRecord& token, const UseJoinToken& c) const;
  void purge_tokens();
  [[nodiscard]] Status make_room_for_revoked(std::size_t more);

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

// Takes away the oldest of `versions` beyond kVersionsKept, but for those `used`.
template <class Version, class Dropped>
void prune(std::vector<Version>& versions, const std::map<std::uint64_t, std::string>& used,
           const Dropped& dropped) {
  if (versions.size() <= kVersionsKept) return;
  const std::uint64_t oldest = versions[versions.size() - kVersionsKept].version;
  std::erase_if(versions, [&](const Version& one) {
    const bool goes = one.version < oldest && !used.contains(one.version);
    if (goes) dropped(one);
    return goes;
  });
}

// --- checks of what a command brings; each Error says what is wrong and what is allowed ---

// Text of one line, 1 to `most` bytes. `what` is what it is called: "the key".
[[nodiscard]] Status check_text(std::string_view what, std::string_view text, std::size_t most);
// The same, but it may be empty.
[[nodiscard]] Status check_comment(std::string_view what, std::string_view text, std::size_t most);
[[nodiscard]] Status check_key_and_value(const std::string& key, const Blob& value);

}  // namespace muster::failover
