// Tracks the instances that run as systemd units, and decides which orders to send to systemd and
// which Events to report to the agent.
//
// A core: the driver (agent/runtime/workloads/asio_units.h) carries its UnitOrders to systemd and
// its Events to the Node. D-Bus signals about a running unit are trusted. A signal that a unit has
// stopped is confirmed by reading the unit's properties, because a restarting unit briefly looks
// stopped. Nothing is reported without a connection, and every unit is read again after a
// reconnect.
//
// A "command" is a workload without a unit file, which runs as a transient service.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/core/instance/instance.h"
#include "agent/runtime/units/stray_units.h"
#include "agent/runtime/units/unit_state.h"
#include "base/error.h"

namespace muster::agent {

struct ReadUnit {  // answered by on_read() or on_unreadable()
  std::string unit;
};
struct StartUnit {  // answered by on_queued()
  std::string unit;
  Instant not_after = kNever;  // as in StartProcess
};
struct StartDependent {  // not answered
  std::string unit;
  Instant not_after = kNever;
};
struct StartCommand {  // as a transient service; answered by on_queued()
  std::string unit;
  StartProcess order;
};
struct StopUnit {  // answered by on_unstoppable(), or by the unit's state change
  std::string unit;
  bool is_command = false;  // its stop must not wait for that of muster.service
};
struct KillUnit {  // SIGKILL for all its processes; not answered
  std::string unit;
};
struct ForgetFailure {  // resets a unit's failed state and start count; not answered
  std::string unit;
};
using UnitOrder = std::variant<ReadUnit, StartUnit, StartDependent, StartCommand, StopUnit,
                               KillUnit, ForgetFailure>;

struct UnitRules {
  std::string cluster;
  std::uint64_t own_pid = 0;  // the agent's
  // Whether a process exists. This only decides which unit is read first.
  std::function<bool(std::int64_t pid)> exists = [](std::int64_t) { return true; };
};

class UnitInstances {
 public:
  explicit UnitInstances(UnitRules rules) : rules_(std::move(rules)) {}

  void start(const StartProcess& order);
  void watch(const WatchProcess& order);
  void watch_others(const WatchUnits& order);  // see StrayUnits
  void signal(const SignalProcess& order);
  // Called after signal() when the lease has expired. Ignores the stop timeout of the unit file.
  void kill(const SignalProcess& order);

  void on_connected();
  void on_lost();
  void on_reloaded();  // systemd has reloaded all units, and may not have signalled a change
  // The state into which a signal about the unit is written, before on_signalled(). Null if the
  // unit is neither an instance nor watched.
  [[nodiscard]] UnitState* signalled(const std::string& unit);
  void on_signalled(const std::string& unit);
  void on_read(const std::string& unit, const UnitState& state);
  // systemd has answered a read with an error. If the unit was about to be started, the start is
  // refused. Otherwise returns false, and the unit has to be read again on the next connection.
  [[nodiscard]] bool on_unreadable(const std::string& unit, const std::string& why);
  void on_queued(const std::string& unit, const Result<std::string>& job);
  void on_job_ended(const std::string& job, const std::string& result);
  void on_unstoppable(const std::string& unit);
  // The stop of `unit` also stops `dependent`, as through Requires=. systemd passes no start on, so
  // a start of `unit` in the next five minutes is followed by one of `dependent`.
  void on_stopped_too(const std::string& unit, const std::string& dependent, Instant now);

  // Oldest first. Each take function empties its queue.
  [[nodiscard]] std::vector<UnitOrder> take_orders();
  // ProcessStarted, ProcessNotStarted, ProcessChanged, ProcessExited, without start times;
  // ProcessDescribed and ComponentChanged.
  [[nodiscard]] std::vector<Event> take_events();
  [[nodiscard]] std::vector<std::string> take_warnings() { return std::exchange(warnings_, {}); }
  // Transient services that are no longer instances.
  [[nodiscard]] std::vector<std::string> take_ended_commands();

 private:
  struct Entry {
    InstanceId instance = 0;
    bool command = false;                 // a transient service
    bool everywhere = false;              // the workload runs on every node
    bool leased = false;                  // exclusive, or may be the active member
    bool is_permanent = false;            // an installed unit with `restart.policy: always`
    std::optional<StartProcess> order{};  // kept until the outcome is reported
    std::string job{};                    // the pending start job; empty if none
    std::string job_failure{};  // why the job did not start the unit, unless the unit shows it
    bool stopping = false;
    bool is_stopped_by_others = false;  // as by `systemctl stop`, and not started since
    bool has_exited_well = false;       // before systemd's last restart
    bool reading = false;  // a read is pending; its answer is newer than earlier signals
    bool asked = false;    // a start or stop was requested on this connection
    bool cleared = false;  // like `asked`, for the stop that clear() requests
    std::int64_t pid = 0;  // this and the next two: as last reported
    Progress progress = Progress::Up;
    std::string why{};
    std::optional<std::uint64_t> restarts{};  // systemd's restarts that were already counted
    UnitState state{};
    std::optional<UnitState> last_end{};  // as signalled; systemd may forget it at once
  };
  struct Dependent {
    InstanceId instance = 0;  // 0: it was none
    Instant stopped_at{};
  };
  using Entries = std::map<std::string, Entry>;

  void read(const std::string& unit);
  void review();
  void judge_stray(const std::string& unit, const UnitState& state);
  void begin(Entries::iterator at);
  void start_dependents(const std::string& unit);
  void refuse(Entries::iterator at, Error error);
  void report_started(Entries::iterator at);
  void end_job(Entries::iterator at, const std::string& result);
  void evaluate(Entries::iterator at, bool read_now);
  static void note_cause_of_end(Entry& entry);
  void clear(Entries::iterator at);
  void end(Entries::iterator at, const UnitSummary& summary);
  void forget(Entries::iterator at);
  [[nodiscard]] std::string unit_of(const WorkloadSpec& spec, InstanceId instance) const;

  const UnitRules rules_;
  bool connected_ = false;
  Entries entries_;                    // by unit
  std::vector<StartProcess> waiting_;  // for a unit that another instance still has
  std::deque<std::string> to_review_;  // to be read, though no change was signalled
  std::set<std::string> in_review_;    // taken from to_review_, and being read
  StrayUnits strays_;
  // By the unit whose stop has stopped them.
  std::map<std::string, std::map<std::string, Dependent>> dependents_;
  std::vector<std::string> warnings_;
  std::vector<UnitOrder> orders_;
  std::vector<Event> events_;
  std::vector<std::string> ended_commands_;
};

}  // namespace muster::agent
