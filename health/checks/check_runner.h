// Runs the checks that are assigned to this node. It schedules their runs, derives a state from the
// results, starts their onFailure actions, and reports to the coordinator.
//
// A core; owned by Node. It keeps working without a coordinator, also after an agent restart.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/cow_map.h"
#include "base/model/check.h"
#include "health/checks/check_action.h"
#include "health/checks/run_history.h"
#include "health/checks/run_slots.h"
#include "health/probes/probe_result.h"
#include "health/probes/quoted_answer.h"

namespace muster::health {

using SharedOrder = std::shared_ptr<const CheckOrder>;  // never null

struct RunCheck {  // answered by one CheckEnded
  SharedOrder order;
  std::uint64_t run = 0;
};
struct RunAction {  // answered by one ActionEnded
  SharedOrder order;
  std::uint64_t run = 0;
  std::string message;        // the message of the check's failure
  Duration start_time{};      // as in UnitRestart
  bool only_if_dead = false;  // likewise
};
struct SavedCheck {
  SharedOrder order;
  std::vector<ActionAttempt> attempts{};  // the attempts within the action's interval
  bool has_passed = false;                // on this node
  std::vector<HourOfRuns> runs{};
  TimeSpans unreported{};  // as in CheckReport
};
using SavedChecks = CowMap<std::string, SavedCheck>;  // by check name
// Replaces the stored checks, which the agent loads after a restart. It has no answer, and precedes
// each RunAction.
struct SaveChecks {
  SavedChecks checks;
};
using CheckEffect = std::variant<RunCheck, RunAction, SaveChecks>;

struct CheckEnded {
  std::string check;
  std::uint64_t run = 0;
  ProbeResult result;
};

struct TtlUpdated {  // a client has updated a TTL check
  std::string check;
  CheckState state = CheckState::Passing;
  std::string output{};
};

struct LastRun {
  SharedOrder order;
  ProbeResult result;
  std::optional<CheckState> state{};  // the state derived from all results so far
};
using LastRuns = CowMap<std::string, LastRun>;  // by check name

class CheckRunner {
 public:
  static constexpr std::size_t kProgramsAtOnce = 256;
  static constexpr std::size_t kProbesAtOnceMax = 4096;

  // `probes_at_once` applies to network probes and to local probes separately. Further runs wait
  // for their turn, as programs do. Pre: `wall` outlives this object.
  explicit CheckRunner(const WallAnchor& wall, std::size_t probes_at_once = kProbesAtOnceMax)
      : wall_(wall), network_probes_(probes_at_once), local_probes_(probes_at_once) {}

  void set_rights(ProgramRights rights) { rights_ = rights; }
  // Loads the checks that were stored before the agent restarted. They start to run after a short
  // delay, unless the agent registers with a coordinator first.
  void restore(std::vector<StoredCheck> stored, Instant now);
  void on_orders(const CheckOrders& orders, Instant now);
  // reports all checks again, because the coordinator does not know their states
  void on_registered(Instant now);
  void on_coordinator_lost(Instant now);
  void on(const CheckEnded& event, Instant now);
  void on(const ActionEnded& event, Instant now);
  // ignored unless it names a TTL check of this node
  void on(const TtlUpdated& event, Instant now);
  void tick(Instant now);

  // `connected` is true if there is a coordinator, so that reports can be sent.
  [[nodiscard]] Instant deadline(bool connected) const;
  [[nodiscard]] std::vector<CheckEffect> take_effects() { return std::exchange(effects_, {}); }
  [[nodiscard]] std::vector<CheckReports> take_reports(Instant now);
  [[nodiscard]] const LastRuns& last_runs() const { return last_runs_; }
  [[nodiscard]] const SavedChecks& kept() const { return saved_; }
  // A counter that increases when kept() changes, or the state or output of a TTL check changes.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

 private:
  struct Streak {  // the latest consecutive runs that were all failures, successes or unknown
    std::optional<CheckState> kind{};
    Instant since{};
  };
  struct Check {
    SharedOrder order;
    Instant due{};
    std::uint64_t first_run = 0;    // earlier runs used another spec, so their results are ignored
    std::uint64_t counted_run = 0;  // the newest run that has ended
    std::uint32_t running = 0;
    Instant started_at{};    // start of the newest run
    bool is_late = false;    // a run was due while too many were running
    bool is_queued = false;  // the check waits for a slot
    bool is_quick = false;   // the last run was shorter than kQuickRunMax
    Duration advance{};  // moves one run earlier by this much, to the check's offset in the period
    bool unreported = false;  // the check is in unreported_
    // Indexed by CheckState: how many consecutive results were that bad or worse.
    std::array<int, 4> bad_in_row{};
    int better_in_row = 0;   // consecutive results that were better than the check's state
    Duration retry_after{};  // the last delay between runs, while the check does not pass
    IntermittentFailure intermittent{};
    Instant first_failure_at{};  // of those that `intermittent` counts
    Streak streak{};
    Instant state_since{};       // the first of the runs that led to the state
    std::string last_failure{};  // the message of the last failed run
    QuotedAnswer answer{};
    std::vector<HourOfRuns> runs{};
    CheckReport report{};  // the name is filled in when the report is sent
    RestartLoop restarts{};
    ActionState action{};
  };
  using Checks = std::map<std::string, Check>;

  void put(const CheckOrder& order, Instant now);
  void stop(const std::string& name, Instant now);
  void follow_restored(Instant now);
  void schedule(Check& check, Instant due);
  void start(Check& check, Instant now);
  void start_queued(RunSlots& slots, Instant now);
  [[nodiscard]] RunSlots& slots_for(ProbeKind kind);
  void apply_result(Check& check, ProbeResult result, Instant now);
  void record_run(Check& check, const ProbeResult& result, Instant now);
  [[nodiscard]] static Instant start_of_state(const Check& check, Instant now);
  void schedule_retry(Check& check, CheckState seen, Instant now);
  // true if the state changed
  [[nodiscard]] static bool advance_state(Check& check, CheckState seen);
  void note_change(Check& check, bool has_failed, Instant now);
  void save_history(const Check& check, Instant now);
  void note_pass(Check& check, Instant now);
  void ask_for_repair(Check& check, Instant now);
  void on_turn(const std::string& name, bool only_if_dead, Instant now);
  void start_action(Check& check, bool only_if_dead, Instant now);
  void report_action(Check& check, Instant now);
  void report(Check& check, Instant by);
  void save_soon(Instant now);
  void save();

  const WallAnchor& wall_;
  ProgramRights rights_;
  Checks checks_;
  std::set<std::pair<Instant, std::string_view>> due_times_;  // the names point into the orders
  Instant next_first_run_{};
  std::uint64_t last_run_ = 0;
  RunSlots programs_{kProgramsAtOnce};
  RunSlots network_probes_;
  RunSlots local_probes_;
  std::vector<std::string> unreported_;
  Instant report_at_ = kNever;
  LastRuns last_runs_;
  std::uint64_t changes_ = 0;
  SavedChecks saved_;  // everything in checks_, plus restored checks that do not run yet
  Instant save_at_ = kNever;
  Instant registered_at_ = kNever;  // kNever while there is no coordinator
  Instant run_restored_at_ = kNever;
  Instant drop_restored_at_ = kNever;
  std::set<std::string> restored_;  // restored checks that no coordinator has confirmed
  std::vector<CheckEffect> effects_;
};

}  // namespace muster::health
