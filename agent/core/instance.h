// How does one placed copy of a workload live on this node?
//
// A core; owned by Supervisor. It decides when the process is started, signalled and started again
// from what happened to it and from its probes; the runtime does it. Effects go into one queue that
// all instances share, so their order is the order of the decisions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "agent/api/view.h"
#include "agent/core/events.h"
#include "agent/core/tenure.h"
#include "base/cluster_state.h"
#include "base/rng.h"
#include "base/time.h"
#include "configuration/copy_files.h"
#include "configuration/gathering.h"
#include "discovery/service_list.h"
#include "health/probes/probe.h"
#include "health/probes/strain.h"
#include "workloads/restart_policy.h"
#include "workloads/stored_instance.h"

namespace muster::agent {

struct SaveInstance {  // answered by one InstanceSaved
  workloads::StoredInstance stored;
};
struct ForgetStored {  // not answered
  InstanceId instance = 0;
};
struct StartProcess {  // answered by ProcessStarted or ProcessNotStarted with the same attempt
  InstanceId instance = 0;
  std::uint64_t attempt = 0;
  WorkloadSpec spec;
  std::map<std::string, std::string> env;  // spec.env and MUSTER_*
  // Of a leased copy: later its program must not begin, and ProcessNotStarted has Code::Timeout.
  Instant not_after = kNever;
};
enum class Signal { Terminate, Kill };
// The spec comes with every order: it says which driver is meant, and what that has to know.
// Without a pid, to one that is being started: its start may be broken off, and is answered as
// ever.
struct SignalProcess {  // all that the copy runs; ProcessExited follows when it has worked
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  Signal signal = Signal::Terminate;
  WorkloadSpec spec;
};
struct WatchProcess {  // adopted: ProcessExited must follow when it ends
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  WorkloadSpec spec;
};
struct RunCheck {  // answered by CheckEnded; an answer after give_up_at does no harm
  InstanceId instance = 0;
  health::ProbeRole role = health::ProbeRole::Liveness;
  std::uint64_t id = 0;
  Duration timeout{};
  ProbeSpec probe;  // host and port filled in
  // Exec only: user and working directory of the workload, and its variables.
  WorkloadSpec spec;
  std::map<std::string, std::string> env;
};
enum class Hook { PostStart, PreStop, Promote, Demote };
[[nodiscard]] std::string_view to_text(Hook hook);  // "postStart", "promote", ...: their keys
// Empty: it has none.
[[nodiscard]] const std::vector<std::string>& command_of(const WorkloadSpec& spec, Hook hook);
struct RunHook {  // a program beside the copy: answered by HookEnded
  InstanceId instance = 0;
  std::uint64_t id = 0;
  Hook hook = Hook::PostStart;
  Duration timeout{};
  WorkloadSpec spec;
  std::map<std::string, std::string> env;
};
struct EndHook {  // nobody waits for its answer any more: it is killed
  InstanceId instance = 0;
  std::uint64_t id = 0;
};
struct WriteFiles {  // answered by one FilesWritten; they go with ForgetStored
  InstanceId instance = 0;
  WorkloadSpec spec;
  Pins pins;
  configuration::Stock stock;
};
struct NudgeProcess {  // a signal to its main process alone; not answered
  InstanceId instance = 0;
  std::int64_t pid = 0;
  std::uint64_t start_time = 0;
  std::string signal;  // of workloads::kFileSignals
};
struct FilesTold {  // status.files is another one
  InstanceStatus status;
  std::string workload;
  FilesStatus before;
  Code failure = Code::Internal;  // of status.files.kept
  WallTime caused_at{};           // what has changed them; 0: nobody knows
};
struct StatusChanged {
  InstanceStatus status;
  std::string workload{};  // empty: nothing is known of it here
};
struct ProbeCounted {  // for metrics
  std::string workload;
  health::ProbeRole role = health::ProbeRole::Liveness;
  health::CheckResult result = health::CheckResult::NotMade;
  Duration took{};  // from the order to the answer
};
using InstanceEffect =
    std::variant<SaveInstance, ForgetStored, StartProcess, SignalProcess, WatchProcess, RunCheck,
                 RunHook, EndHook, StatusChanged, ProbeCounted, WantLease, Guard, Unguard,
                 HoldAddress, DropAddress, WriteFiles, NudgeProcess, FilesTold>;

// What all instances of an agent share. Referenced, never copied.
struct InstanceContext {
  std::string cluster;
  NodeName node;
  std::string address;     // of the node: probes go there, services listen there
  const WallAnchor& wall;  // kept up to date by Node
  Rng& rng;
  std::vector<InstanceEffect>& effects;
  health::Busy busy{};  // this machine
  configuration::Stock stock{};
  discovery::Naming naming{};
  std::string files_dir{};  // has a directory for each copy with files
};

// From the moment when a copy is no longer ready, or is to be stopped, to its preStop or SIGTERM:
// ServiceSpec::drain after the coordinator has told all agents.
[[nodiscard]] Duration drain_of(const WorkloadSpec& spec);

class Instance {
 public:
  // A new copy: it is stored first and started when it is.
  Instance(InstanceContext& context, rpc::Assignment assignment, std::uint32_t restarts,
           Instant now);
  // A process that ran before this agent did.
  // `age`: for how long it has run. `guarded_until`: as RecoveredInstance.
  Instance(InstanceContext& context, const workloads::StoredInstance& running, Duration age,
           std::optional<Instant> guarded_until, Instant now);
  // One that ran before this agent did, has ended since and is never to be started again.
  struct Ended {};
  Instance(InstanceContext& context, const workloads::StoredInstance& stored, Ended ended,
           Instant now);

  // Ends it: preStop, SIGTERM, and SIGKILL after the grace of its spec. Repeats do nothing.
  void stop(Instant now);
  // Takes what may change of its assignment.
  void reassign(const rpc::Assignment& assignment, Instant now);
  // Does what its lease asks for now. Before and after everything else that it is told.
  void heed_lease(Instant now);
  void on_lease(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now);
  void doubt_lease(Instant now);  // as Tenure::doubt()
  // InstanceContext::stock may have changed, by something that happened `at`.
  void on_stock(WallTime at, Instant now);
  void heed_files(Instant now);  // does what they ask for now; after everything that it is told
  void on(const FilesWritten& event, Instant now);

  void on(const InstanceSaved& event, Instant now);
  void on(const ProcessStarted& event, Instant now);
  void on(const ProcessNotStarted& event, Instant now);
  void on(const ProcessChanged& event, Instant now);
  void on(const ProcessExited& event, Instant now);
  // `late`: this agent was stalled, so an overdue check says nothing about the process.
  void on(const CheckEnded& event, bool late, Instant now);
  void on(const HookEnded& event, Instant now);
  void on(const AddressChanged& event, Instant now);
  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] const InstanceStatus& status() const { return status_; }
  [[nodiscard]] const WorkloadSpec& spec() const { return assignment_.spec; }
  [[nodiscard]] std::uint64_t start_time() const { return start_time_; }  // of status().pid
  [[nodiscard]] const Pins& pins() const { return assignment_.pins; }
  [[nodiscard]] std::shared_ptr<const ShownFiles> shown_files() const {
    return files_ ? files_->shown : nullptr;
  }
  [[nodiscard]] std::optional<Probed> probed() const;  // nothing: no probe has had an answer
  // Nothing of it runs and nothing of it will.
  [[nodiscard]] bool over() const { return std::holds_alternative<Over>(stage_); }
  // Its state could not be written and is written again later.
  [[nodiscard]] bool unsaved() const { return save_retry_at_ != kNever; }

 private:
  // Where it is in its life. Its phase is what others are told of that.
  struct Saving {  // nothing starts before it is stored
    bool unwanted;
  };
  struct Awaiting {};  // its lease, its address, or being managed again
  struct Launching {   // a StartProcess is on its way
    bool unwanted;
  };
  struct Up {};    // it runs, or its driver sees to that
  struct Ending {  // its process was told to end
    Instant kill_at;
    std::string doom;       // what it failed: it is started again; empty: it was stopped for good
    std::string remark{};   // what went wrong with its preStop
    bool fenced = false;    // its lease has run out: that is no failure of its own
    bool planned = false;   // to make it a standby: nor is that
    bool draining = false;  // it is not told yet: clients may still come
  };
  struct Waiting {
    Instant restart_at;
  };
  struct Over {};
  using Stage = std::variant<Saving, Awaiting, Launching, Up, Ending, Waiting, Over>;

  struct Check {
    health::Probe probe;
    ProbeSpec resolved;
    std::uint64_t running = 0;  // the last check started, by the probe's count
    std::uint64_t asked = 0;    // ... and by this instance's
    Instant asked_at{};
    Instant answered{};    // when the last one that has an answer was asked
    std::string answer{};  // the last one, for people; empty: it passed, without a warning
    health::CheckResult result = health::CheckResult::Passed;  // the last one
    std::string_view excuse{};       // why its failure does not count; empty: it does
    std::optional<Probed> probed{};  // by the last one that was made
  };

  [[nodiscard]] bool runs() const;       // something of it may be there
  [[nodiscard]] bool starting() const;   // as its startup probe sees it
  [[nodiscard]] Phase phase_up() const;  // of a process that runs, before any answer
  [[nodiscard]] std::optional<Check>& check_of(health::ProbeRole role);
  void make_check(const ProbeSpec& spec, health::ProbeRole role, Instant since,
                  bool spread = false);
  void make_checks(Instant now, bool adopted);
  void begin_checks(Instant now, bool adopted);  // those that wait for its start
  void drop_checks();
  void follow(Progress progress, const std::string& why, Instant now);
  void doom(health::ProbeRole role, const std::string& answer, Instant now);
  void doom(Duration grace, const std::string& why, Instant now);
  void tick_check(std::optional<Check>& check, health::ProbeRole role, Instant now);
  void take_check_effects(std::optional<Check>& check, health::ProbeRole role, Instant now);
  void on_verdict(health::ProbeRole role, bool passing, const std::string& answer, Instant now);
  // What checks say is replicated: when it changes, and less and less often while it keeps
  // changing.
  void tell_checks(Instant now);
  [[nodiscard]] std::string unready() const;  // what keeps it from being ready
  // Why nobody knows whether it is alive, or why its failures do not count.
  [[nodiscard]] std::string unasked() const;
  void save();
  void launch(Instant now);
  void signal(Signal signal);
  void enter(Stage stage, Phase phase, std::string why, Instant now);
  void ended(bool failed, const std::string& how, Instant now);
  void go_on(const workloads::AfterExit& next, const std::string& why, Instant now);
  void give_up(const std::string& why, Instant now);
  void serve(Instant now);  // it has started: from here on its probes say how it is

  // instance_hooks.cpp
  void begin_hook(Hook hook, Instant by, Instant now);
  void drop_hook();
  void tick_hook(Instant now);
  void note_listed(Instant now);  // its phase or standing may have changed
  // Tells its process to end: when it has drained and its preStop has ended, if it has one. The
  // drain puts `kill_at` off. Pre: it is Ending.
  void terminate(Instant kill_at, Instant now);
  [[nodiscard]] std::map<std::string, std::string> environment() const;

  // instance_files.cpp
  struct Files {
    configuration::Gathering gathering{};
    std::optional<std::uint64_t> stamp{};  // configuration::stamp_of() what is, or will be, written
    bool writing = false;
    bool written = false;   // by this agent
    bool complete = false;  // all are there
    bool touched = false;   // a process has had them, and may have changed them
    bool storing = false;   // a start waits for the saves that are not answered
    std::uint64_t digest = 0;
    Instant retry_at = kNever;
    Instant look_at = kNever;  // time alone lets it go on
    Instant taken_at{};        // by its process: at its start, or later
    bool restarted = false;    // in this turn
    bool renewed = false;      // it has other pins than at its last start
    Code failure = Code::Internal;
    WallTime caused_at{};
    FilesStatus told{};
    std::shared_ptr<const ShownFiles> shown{};
  };
  [[nodiscard]] std::string directory() const;
  [[nodiscard]] std::string why_no_files() const;  // as why_not_yet()
  void add_files(std::map<std::string, std::string>& env) const;
  void take_pins(const rpc::Assignment& assignment, Instant now);
  [[nodiscard]] bool begin_with_files(Instant now);  // false: which ones is being stored first
  void react(Instant now);
  void end_turn(Instant now);
  [[nodiscard]] bool has_come(Instant moment, Instant now);  // else it looks again then
  [[nodiscard]] Instant files_deadline() const;

  // instance_leases.cpp
  [[nodiscard]] std::string why_not_yet(Instant now) const;  // it may be started; empty: it may
  [[nodiscard]] std::string why_no_lease() const;
  [[nodiscard]] Tenure::Needs needs() const;
  void align(Instant now);
  void align(const Tenure::Needs& wanted, Instant now);
  void adopt_lease(std::optional<Instant> guarded_until, bool may_be_active, Instant now);
  void fence(Instant now);
  void heed_turn(Instant now);  // whether it shall be the active one
  void promote(Instant now);
  void start_promote_hook(const Status& saved, Instant now);  // if one waits for that save
  void demote(Instant now);
  void on_group_hook(Hook hook, const std::string& failure, Instant now);
  void unfit(const std::string& why, Instant now);
  void stand(Standing standing, const std::string& why);
  void step_back();  // its process has ended, and with it what it was promoted to

  InstanceContext& context_;
  rpc::Assignment assignment_;
  workloads::RestartPolicy policy_;
  InstanceStatus status_;
  std::uint64_t start_time_ = 0;
  std::uint64_t attempt_ = 0;
  Stage stage_;
  Progress progress_ = Progress::Up;  // of one that runs
  std::string remark_;                // on one that is up
  Instant started_at_{};
  Instant save_retry_at_ = kNever;
  int saves_ = 0;                 // that are not answered
  std::optional<Check> startup_;  // the other two are made when it has passed
  std::optional<Check> liveness_;
  std::optional<Check> readiness_;
  struct RunningHook {
    Hook hook;
    std::uint64_t id;
    Instant overdue_at;  // its driver should have answered by now
    bool started =
        true;  // false: a promote that waits until StoredInstance::may_be_active is stored
  };
  std::optional<RunningHook> hook_;
  std::uint64_t last_hook_ = 0;
  bool post_start_due_ = false;  // of its present process, and it has not ended well yet
  bool started_ = false;         // its present process has passed its startup probe
  std::string unasked_;          // as status_.why says it
  Instant tell_at_ = kNever;     // something has changed and waits to be told
  Instant tell_not_before_{};
  Duration tell_gap_{};
  std::uint64_t last_check_ = 0;  // over all its processes: an answer about an old one is known
  std::optional<Tenure> tenure_;  // where lease_of() its spec is not 0
  // It was promoted, or may have been, and is no standby before it is demoted or has ended.
  bool promoted_ = false;
  Instant fit_at_ = kNever;              // of one that is Unfit
  bool listed_ = false;                  // agents may take it for ready
  Instant drained_at_ = Instant::min();  // since it last was
  std::optional<Files> files_;           // where its spec is_configured()
};

}  // namespace muster::agent
