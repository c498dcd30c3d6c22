// How does one placed instance of a workload live on this node?
//
// A core; owned by Supervisor. It decides when the process is started, signalled and started again
// from what happened to it and from its probes; the runtime does it. Effects go into one queue that
// all instances share, so their order is the order of the decisions.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "agent/core/instance/exit_wait.h"
#include "agent/core/instance/failure_record.h"
#include "agent/core/instance/instance_drain.h"
#include "agent/core/instance/instance_files.h"
#include "agent/core/instance/instance_hooks.h"
#include "agent/core/instance/instance_lease.h"
#include "agent/core/instance/instance_probes.h"
#include "agent/core/instance/instance_role.h"
#include "agent/core/instance_effects.h"
#include "failover/leases/workload_lease.h"
#include "workloads/restart_policy.h"

namespace muster::agent {

class Instance {
 public:
  // A new instance: it is stored first and started when it is.
  Instance(InstanceContext& context, rpc::Assignment assignment, std::uint32_t restarts,
           Instant now);
  // A process that ran before this agent did.
  // `age`: for how long it has run. `guard`: as RecoveredInstance.
  Instance(InstanceContext& context, const workloads::StoredInstance& running, Duration age,
           const std::optional<failover::ResumedGuard>& guard, Instant now);
  // One that ran before this agent did, has ended since and is never to be started again.
  struct Ended {};
  Instance(InstanceContext& context, const workloads::StoredInstance& stored, Ended ended,
           Instant now);
  Instance(const Instance&) = delete;
  Instance& operator=(const Instance&) = delete;

  // Ends it: the drain, preStop, the stop signal, and SIGKILL after the grace of its spec. Repeats
  // do nothing.
  void stop(Instant now);
  // From now on a stop leaves a unit running that ran before muster came, unless it needs a lease
  // or
  // another node may take it over.
  void keep_adopted_unit(bool is_handover_over);
  // The confirmation that it waits for: no node sends it traffic any more. Null: none.
  [[nodiscard]] const Drain* awaited_drain() const;
  void on_drained(Instant now);                 // that has come, or will never come
  [[nodiscard]] Instant kill_at() const;        // at the latest; kNever: it is not ending
  [[nodiscard]] Duration longest_stop() const;  // from stop() until it has been killed
  // It had its floating IPs under an earlier agent, and its process has ended since.
  void owe_release();
  void owe_demote();           // likewise, it was promoted
  void cancel_late_release();  // it would undo what an instance on this node is about to do
  void cancel_late_demote();   // likewise
  [[nodiscard]] bool has_lease(Instant now) const { return lease_ && lease_->term().held(now); }
  // Takes what may change of its assignment.
  void reassign(const rpc::Assignment& assignment, Instant now);
  // Does what its lease asks for now. Before and after everything else that it is told.
  void handle_lease(Instant now);
  void on_lease(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now);
  void doubt_lease(Instant now);          // as WorkloadLease::doubt()
  void end_lease_extension(Instant now);  // as WorkloadLease::end_extension()
  // InstanceContext::cache may have changed, by something that happened `at`.
  void on_cache_changed(WallTime at, Instant now);
  void handle_files(Instant now);  // does what they ask for now; after everything that it is told
  void on(const FilesWritten& event, Instant now);
  void record_failures(Instant now);  // last of all, after everything that it is told
  void on(const OutputRead& event, Instant now);
  // Hides its secrets in a text that may quote one of its programs.
  void filter(std::string& text) {
    if (files_) text = files_->filter(text);
  }

  void retry_refused(Instant now);
  // It is not ready for as long as `exclusion` has a kind. False: that was so already.
  bool exclude(const Exclusion& exclusion, Instant now);

  void on(const InstanceSaved& event, Instant now);
  void on(const ProcessStarted& event, Instant now);
  void on(const ProcessNotStarted& event, Instant now);
  void on(const ProcessChanged& event, Instant now);
  void on(const ProcessKilled& event, Instant now);
  void on(const ProcessDescribed& event, Instant now);
  void on(const ProcessEscaped& event, Instant now);
  void on(const ProcessExited& event, Instant now);
  // `late`: this agent was stalled, so an overdue check says nothing about the process.
  void on(const ProbeEnded& event, bool late, Instant now);
  void on(const HookEnded& event, Instant now);
  void on(const AddressChanged& event, Instant now);
  void on(const PauseFailed& event, Instant now);
  void on(const gossip::LeaseMessage& message, Instant now);
  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] const InstanceStatus& status() const { return status_; }
  [[nodiscard]] const WorkloadSpec& spec() const { return assignment_.spec; }
  [[nodiscard]] std::uint64_t start_time() const { return start_time_; }  // of status().pid
  [[nodiscard]] StartPermit permit() const { return assignment_.permit; }
  [[nodiscard]] const Pins& pins() const { return assignment_.pins; }
  [[nodiscard]] rpc::RunningInstance description() const {
    return {status_.instance,   spec().name,       assignment_.spec_digest, spec().port,
            spec().named_ports, assignment_.index, lease_of(spec()),        spec().exclusive};
  }
  [[nodiscard]] std::shared_ptr<const ShownFiles> shown_files() const {
    return files_ ? files_->shown() : nullptr;
  }
  [[nodiscard]] std::optional<Probed> probed() const {
    return probes_.probed();
  }  // nothing: no probe has had an answer
  // Nothing of it runs and nothing of it will.
  [[nodiscard]] bool over() const { return std::holds_alternative<Over>(stage_); }
  // Nor does its demote or onRelease hook.
  [[nodiscard]] bool finished() const { return over() && !(lease_ && lease_->is_releasing()); }
  // Its state could not be written and is written again later.
  [[nodiscard]] bool unsaved() const { return save_retry_at_ != kNever; }
  [[nodiscard]] std::map<std::string, std::string> environment() const;  // with its secrets

 private:
  // Where it is in its life. Its phase is what others are told of that.
  struct Saving {  // nothing starts before it is stored
    bool unwanted;
  };
  struct Awaiting {};  // its lease, its address, or being managed again
  struct Launching {   // a StartProcess is on its way
    bool unwanted;
  };
  struct Up {                   // it runs, or its driver sees to that
    Instant start_at = kNever;  // set with Progress::Stopped
  };
  struct Ending {  // its process was told to end
    Instant kill_at;
    std::string kill_reason;  // what it failed: it is started again; empty: it was stopped for good
    std::string remark{};     // what went wrong with its preStop
    bool fenced = false;      // its lease has run out: that is no failure of its own
    bool planned = false;     // to make it a standby: nor is that
    bool draining = false;    // it is not told yet: clients may still come
    bool is_final = false;    // it is not started again, despite `kill_reason`
    Duration grace{};         // from the end of `draining` to `kill_at`; 0 once it was killed
    BoxedOptional<Drain> drain{};  // awaited_drain()
    Instant drain_by{};            // it is awaited no longer
  };
  struct Waiting {
    Instant restart_at;
  };
  struct Over {};
  using Stage = std::variant<Saving, Awaiting, Launching, Up, Ending, Waiting, Over>;

  [[nodiscard]] bool runs() const;  // something of it may be there
  [[nodiscard]] bool is_up() const { return std::holds_alternative<Up>(stage_); }
  [[nodiscard]] Phase phase_up() const;  // of a process that runs, before any answer
  void follow(Progress progress, const std::string& why, Instant now);
  void kill_for_restart(Duration grace, const std::string& why, Instant now);
  void save();
  void signal(Signal signal);
  void enter(Stage stage, Phase phase, std::string why, Instant now);
  void blame_node();  // InstanceStatus::cannot_start, until the next phase
  void ended(bool failed, const std::string& how, Instant now);
  void go_on(const workloads::AfterExit& next, const std::string& why, Instant now);
  void give_up(const std::string& why, Instant now);
  void serve(Instant now);  // it has started: from here on its probes say how it is

  // instance_waits.cpp
  void end_awaited();  // `exit_wait_` is over
  void tick_end(Instant now);
  [[nodiscard]] Instant end_deadline() const;
  [[nodiscard]] bool may_give_up_end() const;
  void kill_overdue(Ending& ending, Instant now);
  void note_kill(Duration after, Instant now);
  void follow_dependencies(Instant now);
  void start_stopped(Instant now);  // nobody else has started it since Progress::Stopped

  // instance_reactions.cpp
  void begin_probes(Instant now, bool adopted) { probes_.begin(started_at_, adopted, now); }
  void carry_out(std::vector<InstanceProbes::Action> actions, Instant now);
  void on_verdict(const InstanceProbes::Verdict& verdict, Instant now);
  void report_probes(Instant now);
  [[nodiscard]] std::string quotable(const std::string& output);  // without secrets
  void report_failures();
  void begin_hook(Hook hook, Instant by, Instant now) {
    hooks_.begin(hook, environment(), by, now);
  }
  void on_hook_ended(Hook hook, const std::string& failure, Instant now);  // empty: it succeeded
  void tick_hook(Instant now);
  void follow_hooks(Instant now);  // holds a group's check back while a hook runs
  [[nodiscard]] bool follows_files() const {
    return files_ && !over() && status_.phase != Phase::Stopping && !is_paused();
  }
  [[nodiscard]] InstanceFiles::Process process() const;
  [[nodiscard]] bool begin_with_files(Instant now);  // false: which ones is being stored first

  // instance_starts.cpp
  void launch(Instant now);
  [[nodiscard]] std::string why_not_yet(Instant now) const;  // it may be started; empty: it may
  void ask_to_begin(Instant now);
  void follow_permit(StartPermit permit);
  void follow_image(Instant now);  // restarts it if its revision runs another build

  // instance_stops.cpp
  [[nodiscard]] Duration stop_grace() const;
  // Of a stop that is planned, as opposed to one for a failure. `why`: as Ending::kill_reason.
  void begin_planned_stop(const std::string& why, Instant now);
  [[nodiscard]] Instant drain_ends(const Ending& ending) const;
  void tick_drain(Instant now);
  // Tells its process to end: when it has drained and its preStop has ended, if it has one. The
  // drain puts `kill_at` off. Pre: it is Ending.
  void terminate(Instant kill_at, Instant now);

  // instance_failover.cpp
  [[nodiscard]] std::string why_no_lease() const;
  [[nodiscard]] bool needs_masters_back() const {  // Pre: it has a lease
    return context_.masters_have_left && !lease_->is_unfenced();
  }
  [[nodiscard]] failover::WorkloadLease::Needs needs() const;
  void align(Instant now);
  void adopt_lease(const std::optional<failover::ResumedGuard>& guard, bool may_be_active,
                   Instant now);
  void make_lease();
  [[nodiscard]] bool is_paused() const { return lease_ && lease_->is_paused(); }
  [[nodiscard]] Duration pause_limit() const;  // 0: as it is now, it cannot be paused
  [[nodiscard]] bool pause(Instant now);       // false: it cannot be, or no longer
  void resume(Instant now);
  void fence(Instant now, const std::string& why = "its lease has run out");
  [[nodiscard]] bool is_stored_debt_outdated() const;
  void follow_role(Instant now);  // whether it shall be the active one
  void promote(Instant now);
  void start_promote_hook(const Status& saved, Instant now);  // if one waits for that save
  void demote(Instant now);
  void on_group_hook(Hook hook, const std::string& failure, Instant now);
  void unfit(const std::string& why, Instant now);

  InstanceContext& context_;
  rpc::Assignment assignment_;
  workloads::RestartPolicy policy_;
  InstanceStatus status_;
  std::uint64_t start_time_ = 0;
  std::uint64_t attempt_ = 0;
  Stage stage_;
  Progress progress_ = Progress::Up;  // of one that runs
  std::string remark_;                // on one that is up
  Instant launched_at_ = kNever;      // by this agent
  Instant started_at_{};
  bool served_ = false;  // its present process has been ready
  ExitWait exit_wait_;
  bool lacks_dependency_ = false;  // a service in `after` or `uses` has no ready endpoint
  Instant save_retry_at_ = kNever;
  int failed_starts_ = 0;  // in a row, for a fault of the machine
  int saves_ = 0;          // that are not answered
  InstanceProbes probes_{context_, assignment_};
  InstanceHooks hooks_{context_, assignment_};
  InstanceRole role_{context_, assignment_, status_};
  InstanceDrain drain_{context_, assignment_, status_};
  FailureRecord failures_{context_, status_};
  bool post_start_due_ = false;         // of its present process, and it has not ended well yet
  std::optional<InstanceLease> lease_;  // where lease_of() its spec is not 0
  std::optional<InstanceFiles> files_;  // where its spec is_configured()
};

}  // namespace muster::agent
