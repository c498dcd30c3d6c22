// Runs the checks that this node was given: when each is due, which state its results add up to,
// when its action runs, and what the coordinator is told.
//
// A core; owned by Node. It goes on without a coordinator, also after a restart of the agent.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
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
#include "health/checks/run_history.h"
#include "health/probes/probe_result.h"

namespace muster::health {

using SharedOrder = std::shared_ptr<const CheckOrder>;  // never null

struct RunCheck {  // answered by one CheckEnded
  SharedOrder order;
  std::uint64_t run = 0;
};
struct RunAction {  // answered by one ActionEnded
  SharedOrder order;
  std::uint64_t run = 0;
  std::string message;  // of the failure
};
struct KeptCheck {
  SharedOrder order;
  std::vector<ActionAttempt> attempts{};  // within the action's interval
};
using KeptChecks = CowMap<std::string, KeptCheck>;  // by check
struct KeepChecks {  // these alone, for the next agent; not answered. Precedes each RunAction
  KeptChecks checks;
};
using CheckEffect = std::variant<RunCheck, RunAction, KeepChecks>;

struct CheckEnded {
  std::string check;
  std::uint64_t run = 0;
  ProbeResult result;
};
struct ActionEnded {
  std::string check;
  std::uint64_t run = 0;
  std::string failure;  // empty: it has succeeded
};

struct TtlUpdated {  // by a client
  std::string check;
  CheckState state = CheckState::Passing;
  std::string output{};
};

struct LastRun {
  SharedOrder order;
  ProbeResult result;
  std::optional<CheckState> state{};  // that the results so far add up to
};
using LastRuns = CowMap<std::string, LastRun>;  // by check

// Outside text as one line of at most kCheckMessageBytesMax bytes of UTF-8.
[[nodiscard]] std::string check_message(std::string_view text);
// The same for the result of a check that was given these secrets, which are hidden.
[[nodiscard]] std::string shown_message(const std::string& text,
                                        const std::map<std::string, std::string>& secrets);

class CheckRunner {
 public:
  static constexpr std::size_t kProgramsAtOnce = 256;  // further ones wait for their turn

  // Pre: `wall` outlives it.
  explicit CheckRunner(const WallAnchor& wall) : wall_(wall) {}

  void set_rights(ProgramRights rights) { rights_ = rights; }
  // What the last agent kept. It runs unless a coordinator soon says what does.
  void restore(std::vector<StoredCheck> stored, Instant now);
  void on_orders(const CheckOrders& orders, Instant now);
  void on_registered(Instant now);  // a coordinator knows nothing of them
  void on_coordinator_lost(Instant now);
  void on(const CheckEnded& event, Instant now);
  void on(const ActionEnded& event, Instant now);
  void on(const TtlUpdated& event, Instant now);  // ignored unless it is a TTL check of this node
  void tick(Instant now);

  // `connected`: reports can be sent.
  [[nodiscard]] Instant deadline(bool connected) const;
  [[nodiscard]] std::vector<CheckEffect> take_effects() { return std::exchange(effects_, {}); }
  [[nodiscard]] std::vector<CheckReports> take_reports(Instant now);
  [[nodiscard]] const LastRuns& last_runs() const { return last_runs_; }
  [[nodiscard]] const KeptChecks& kept() const { return kept_; }
  // Rises when kept() changes, and when the state or output of a TTL check does.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

 private:
  struct Check {
    SharedOrder order;
    Instant due{};
    std::uint64_t first_run = 0;    // results of earlier runs are about another spec
    std::uint64_t counted_run = 0;  // the newest that has ended
    std::uint32_t running = 0;
    Instant started_at{};     // of the newest run
    bool is_late = false;     // a run was due while too many were running
    bool is_queued = false;   // it is in queued_
    bool is_quick = false;    // its last run was
    Duration advance{};       // its second run comes so much early, to find its place in the period
    bool unreported = false;  // it is in unreported_
    // By CheckState: how many results in a row were that bad or worse.
    std::array<int, 4> bad_in_row{};
    int better_in_row = 0;   // than its state
    Duration retry_after{};  // the last pause between runs, while it does not pass
    IntermittentFailure intermittent{};
    std::string last_failure{};  // its message
    RunCounts counts{};
    CheckReport report{};          // without its name
    std::uint64_t action_run = 0;  // 0: none is under way
    int failures_since_action = 0;
  };
  using Checks = std::map<std::string, Check>;

  void put(const CheckOrder& order, Instant now);
  void stop(const std::string& name, Instant now);
  void follow_restored(Instant now);
  void schedule(Check& check, Instant due);
  void start(Check& check, Instant now);
  void start_queued(Instant now);
  void count(Check& check, ProbeResult result, Instant now);
  void remember(Check& check, const ProbeResult& result, Instant now) const;
  void hurry(Check& check, CheckState seen, Instant now);
  [[nodiscard]] static bool advance_state(Check& check, CheckState seen);  // true: it has changed
  void act(Check& check, Instant now);
  void report(Check& check, Instant by);
  void keep_soon(Instant now);
  void keep();

  const WallAnchor& wall_;
  ProgramRights rights_;
  Checks checks_;
  std::set<std::pair<Instant, std::string_view>> agenda_;  // the names lie in the orders
  Instant next_first_run_{};
  std::uint64_t last_run_ = 0;
  std::set<std::uint64_t> program_runs_;  // that have not ended
  // Checks whose programs wait, by Check::is_quick. The two queues take turns, so programs that
  // hang delay a quick one only until the next few of them end.
  std::array<std::deque<std::string>, 2> queued_;
  std::size_t next_queue_ = 0;
  std::vector<std::string> unreported_;
  Instant report_at_ = kNever;
  LastRuns last_runs_;
  std::uint64_t changes_ = 0;
  KeptChecks kept_;  // checks_, and restored ones that wait
  Instant keep_at_ = kNever;
  Instant run_restored_at_ = kNever;
  Instant drop_restored_at_ = kNever;
  std::set<std::string> restored_;  // that no coordinator has confirmed
  std::vector<CheckEffect> effects_;
};

}  // namespace muster::health
