// A model of systemd for installed services with one process each.
//
// Covers start and stop jobs, ActiveState and SubState, Restart=, the start limit and the stop
// timeout, as systemd 252 has them. It has no dependencies between units and no transient units.
// One object is one boot of one machine. It knows nothing about muster's agent.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "agent/runtime/units/unit_state.h"
#include "base/error.h"
#include "base/time.h"

namespace muster::sim {

// The defaults are systemd's.
struct UnitFile {
  std::string restart = "no";  // Restart=: "no", "on-failure" or "always"
  Duration restart_delay = std::chrono::milliseconds(100);  // RestartSec=
  unsigned start_limit_burst = 5;
  Duration start_limit_interval = std::chrono::seconds(10);
  Duration stop_timeout = std::chrono::seconds(90);  // TimeoutStopSec=
  // These two describe the program.
  Duration ready_after{};  // until it sends READY=1; 0 for Type=simple
  bool ignores_sigterm = false;
};

class Systemd {
 public:
  // No function may call this Systemd before it returns.
  struct Machine {
    std::function<Instant()> now;
    std::function<WallTime()> wall;
    std::function<void(Duration, std::function<void()>)> after;  // not after the machine's end
    std::function<std::optional<UnitFile>(const std::string& unit)> file_of;
    std::function<std::int64_t(const std::string& unit, const UnitFile&)> spawn;
    std::function<void(std::int64_t pid, bool is_sigkill)> signal;  // on_exit() may follow
    // The D-Bus signals PropertiesChanged and JobRemoved.
    std::function<void(const std::string& unit, const agent::UnitState&)> changed;
    std::function<void(const std::string& job, const std::string& result)> job_removed;
  };

  explicit Systemd(Machine machine) : machine_(std::move(machine)) {}

  [[nodiscard]] agent::UnitState read(const std::string& name) const;
  // These two queue a job, which replaces one of the other kind, and return its name. The job runs
  // after the call.
  Result<std::string> start(const std::string& name) { return enqueue(name, Job::Start); }
  Result<std::string> stop(const std::string& name) { return enqueue(name, Job::Stop); }
  void kill(const std::string& name);  // SIGKILL; Restart= applies unless a stop job is queued
  void reset_failed(const std::string& name);
  // `signal` is 0 if the process has exited with `status`.
  void on_exit(const std::string& name, unsigned signal, unsigned status);

 private:
  enum class Job { None, Start, Stop };
  struct Unit {
    UnitFile file;
    agent::UnitState state;
    Job job = Job::None;
    std::uint64_t step = 0;  // identifies the present SubState; a timer of an earlier one is void
    Instant first_start{};   // of the start limit's interval
    unsigned starts = 0;     // in that interval
  };

  Result<std::string> enqueue(const std::string& name, Job job);
  void run_job(const std::string& name);
  void end_job(Unit& unit, const char* result);
  void launch(Unit& unit);
  void become_active(Unit& unit);
  void terminate(Unit& unit);
  void enter(Unit& unit, const char* active, const char* sub);
  void set_timer(const Unit& unit, Duration delay, std::function<void(Unit&)> then);
  void run_job_soon(const std::string& name);
  [[nodiscard]] std::uint64_t monotonic_micros() const;

  Machine machine_;
  std::map<std::string, Unit> units_;  // those that are loaded
  std::uint64_t last_job_ = 0;
  std::uint64_t last_step_ = 0;
};

}  // namespace muster::sim
