// Which instances are units of systemd, and what is to be said to it, and to the agent, about them?
//
// A core: the driver (agent/runtime/workloads/asio_units.h) carries its UnitOrders to systemd and
// its Events to the Node. What systemd signals is believed of a unit that lives; that one has ended
// is read first, because on the way to a restart units seem to have ended. While there is no
// connection nothing is said of any instance, and afterwards each is read again.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "agent/core/events.h"
#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/unit_state.h"
#include "base/error.h"

namespace muster::agent {

struct ReadUnit {  // answered by on_read() or on_unreadable()
  std::string unit;
};
struct StartUnit {  // answered by on_queued()
  std::string unit;
  Instant not_after = kNever;  // as in StartProcess
};
struct StartCommand {  // as a transient service; answered by on_queued()
  std::string unit;
  StartProcess order;
};
struct StopUnit {  // answered by on_unstoppable(), or by what becomes of the unit
  std::string unit;
};
struct KillUnit {  // SIGKILL for all that it runs; not answered
  std::string unit;
};
struct ForgetFailure {  // of a unit that has failed, and how often it was started; not answered
  std::string unit;
};
using UnitOrder =
    std::variant<ReadUnit, StartUnit, StartCommand, StopUnit, KillUnit, ForgetFailure>;

struct UnitRules {
  std::string cluster;
  std::uint64_t own_pid = 0;  // the agent's
  // Whether a process is there. It only decides which unit is read first.
  std::function<bool(std::int64_t pid)> exists = [](std::int64_t) { return true; };
};

class UnitInstances {
 public:
  explicit UnitInstances(UnitRules rules) : rules_(std::move(rules)) {}

  void start(const StartProcess& order);
  void watch(const WatchProcess& order);
  void signal(const SignalProcess& order);
  // After signal(), when its lease has run out: whatever time its own file gives it to stop.
  void kill(const SignalProcess& order);

  void on_connected();
  void on_lost();
  void on_reloaded();  // systemd has read all units again, and may have kept a change to itself
  // Where to write what a signal says of a unit, before on_signalled(); null: it is no instance.
  [[nodiscard]] UnitState* signalled(const std::string& unit);
  void on_signalled(const std::string& unit);
  void on_read(const std::string& unit, const UnitState& state);
  // systemd has answered, and refuses to tell. One that was to be started is refused. False: it is
  // none of those, and has to be read again on the next connection.
  [[nodiscard]] bool on_unreadable(const std::string& unit, const std::string& why);
  void on_queued(const std::string& unit, const Result<std::string>& job);
  void on_job_ended(const std::string& job, const std::string& result);
  void on_unstoppable(const std::string& unit);

  // Oldest first; both empty the queue.
  [[nodiscard]] std::vector<UnitOrder> take_orders();
  // ProcessStarted, ProcessNotStarted, ProcessChanged, ProcessExited; without start times.
  [[nodiscard]] std::vector<Event> take_events();
  // Transient services that are no instance any more.
  [[nodiscard]] std::vector<std::string> take_ended_commands();

 private:
  struct Copy {
    InstanceId instance = 0;
    bool command = false;                 // a transient service
    bool everywhere = false;              // one instance on every node is wanted
    bool leased = false;                  // it is exclusive, or may be the active one
    std::optional<StartProcess> order{};  // until it is said what came of it
    std::string job{};                    // that starts it; empty: none is under way
    std::string hindrance{};  // why that job did not start it; empty: it did, or the unit tells
    bool stopping = false;
    bool reading = false;  // an answer is to come, which is newer than all that is heard before it
    bool asked = false;    // systemd, to start it or to stop it, on this connection
    bool cleared = false;  // likewise, to stop a command that has ended and stays active
    std::int64_t pid = 0;  // this and the next two: as last said
    Progress progress = Progress::Up;
    std::string why{};
    std::optional<std::uint64_t> restarts{};  // that have been counted
    UnitState state{};
    std::optional<UnitState> last_end{};  // as it was signalled: systemd may forget it at once
  };
  using Copies = std::map<std::string, Copy>;

  void read(const std::string& unit);
  void review();
  void begin(Copies::iterator at);
  void refuse(Copies::iterator at, Error error);
  void say_started(Copies::iterator at);
  void end_job(Copies::iterator at, const std::string& result);
  void judge(Copies::iterator at, bool read_now);
  void clear(Copies::iterator at);
  void end(Copies::iterator at, const UnitAccount& account);
  void forget(Copies::iterator at);
  [[nodiscard]] std::string unit_of(const WorkloadSpec& spec, InstanceId instance) const;

  const UnitRules rules_;
  bool connected_ = false;
  Copies copies_;                      // by unit
  std::vector<StartProcess> waiting_;  // for a unit that another instance still has
  std::deque<std::string> to_review_;  // to be read, though nothing says that they have changed
  std::set<std::string> in_review_;    // of those, being read
  std::vector<UnitOrder> orders_;
  std::vector<Event> events_;
  std::vector<std::string> ended_commands_;
};

}  // namespace muster::agent
