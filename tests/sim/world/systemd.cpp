#include "systemd.h"

namespace muster::sim {
namespace {

constexpr std::uint64_t kCldExited = 1;
constexpr std::uint64_t kCldKilled = 2;

std::uint64_t micros_of(Duration time) {
  return static_cast<std::uint64_t>(std::chrono::floor<std::chrono::microseconds>(time).count());
}

std::string job_path(std::uint64_t id) {
  return "/org/freedesktop/systemd1/job/" + std::to_string(id);
}

agent::UnitState state_when_loaded(const std::string& name, const std::optional<UnitFile>& file) {
  agent::UnitState state;
  state.id = name;
  state.load = file ? "loaded" : "not-found";
  state.active = "inactive";
  state.sub = "dead";
  state.result = "success";
  state.file = file ? "disabled" : "";
  state.restart = file.value_or(UnitFile{}).restart;
  state.stop_timeout = micros_of(file.value_or(UnitFile{}).stop_timeout);
  return state;
}

// The first failure of a run is its result.
void note_result(agent::UnitState& state, const char* result) {
  if (state.result == "success") state.result = result;
}

}  // namespace

std::uint64_t Systemd::monotonic_micros() const {
  return micros_of(machine_.now().time_since_epoch());
}

agent::UnitState Systemd::read(const std::string& name) const {
  const auto found = units_.find(name);
  return found != units_.end() ? found->second.state
                               : state_when_loaded(name, machine_.file_of(name));
}

// --- jobs ---

Result<std::string> Systemd::enqueue(const std::string& name, Job job) {
  if (!units_.contains(name)) {
    const std::optional<UnitFile> file = machine_.file_of(name);
    if (!file) return fail(Code::NotFound, "Unit " + name + " not found.");
    units_.emplace(name, Unit{*file, state_when_loaded(name, file)});
  }
  Unit& unit = units_.at(name);
  if (unit.job != job) {
    end_job(unit, "canceled");
    unit.job = job;
    unit.state.job = ++last_job_;
    run_job_soon(name);
  }
  return job_path(unit.state.job);
}

void Systemd::run_job_soon(const std::string& name) {
  machine_.after(Duration{0}, [this, name] { run_job(name); });
}

// Also unloads an inactive unit without a job. systemd then forgets how that unit has ended.
void Systemd::run_job(const std::string& name) {
  const auto found = units_.find(name);
  if (found == units_.end()) return;
  Unit& unit = found->second;
  const agent::UnitState& state = unit.state;
  const bool is_down = state.active == "inactive" || state.active == "failed";
  if (unit.job == Job::Start) {
    if (state.active == "active") return end_job(unit, "done");
    if (!is_down) return;  // the job waits for the stop, the restart or READY=1
    unit.state.restarts = 0;
    return launch(unit);
  }
  if (unit.job == Job::Stop && state.main_pid != 0) return terminate(unit);
  if (unit.job == Job::Stop) {
    if (!is_down) enter(unit, "inactive", "dead");
    end_job(unit, "done");
  }
  if (state.active == "inactive") units_.erase(found);
}

void Systemd::end_job(Unit& unit, const char* result) {
  if (std::exchange(unit.job, Job::None) == Job::None) return;
  machine_.job_removed(job_path(std::exchange(unit.state.job, 0)), result);
  machine_.changed(unit.state.id, unit.state);  // its property Job
}

// --- the life of a service ---

void Systemd::enter(Unit& unit, const char* active, const char* sub) {
  agent::UnitState& state = unit.state;
  const bool was_active = std::exchange(state.active, active) == "active";
  if (was_active) state.active_until = monotonic_micros();
  if (state.active == "active") state.active_from = monotonic_micros();
  state.sub = sub;
  unit.step = ++last_step_;
  machine_.changed(state.id, state);
}

void Systemd::set_timer(const Unit& unit, Duration delay, std::function<void(Unit&)> then) {
  machine_.after(delay, [this, name = unit.state.id, step = unit.step, then = std::move(then)] {
    const auto found = units_.find(name);
    if (found != units_.end() && found->second.step == step) then(found->second);
  });
}

void Systemd::launch(Unit& unit) {
  agent::UnitState& state = unit.state;
  state.tried_at = monotonic_micros();
  if (unit.starts == 0 || machine_.now() - unit.first_start > unit.file.start_limit_interval) {
    unit.first_start = machine_.now();
    unit.starts = 0;
  }
  if (++unit.starts > unit.file.start_limit_burst) {
    note_result(state, "start-limit-hit");
    enter(unit, "failed", "failed");
    return end_job(unit, "failed");
  }
  state.result = "success";
  state.exit_code = state.exit_status = 0;
  state.started_at = micros_of(machine_.wall().time_since_epoch());
  state.main_pid = static_cast<std::uint64_t>(machine_.spawn(state.id, unit.file));
  if (unit.file.ready_after == Duration{0}) return become_active(unit);
  enter(unit, "activating", "start");
  set_timer(unit, unit.file.ready_after, [this](Unit& same) { become_active(same); });
}

void Systemd::become_active(Unit& unit) {
  enter(unit, "active", "running");
  if (unit.job == Job::Start) end_job(unit, "done");
}

void Systemd::terminate(Unit& unit) {
  if (unit.state.active == "deactivating") return;
  enter(unit, "deactivating", "stop-sigterm");
  machine_.signal(static_cast<std::int64_t>(unit.state.main_pid), false);
  set_timer(unit, unit.file.stop_timeout, [this](Unit& same) {
    note_result(same.state, "timeout");
    enter(same, "deactivating", "stop-sigkill");
    kill(same.state.id);
  });
}

void Systemd::kill(const std::string& name) {
  const std::uint64_t pid = read(name).main_pid;
  if (pid != 0) machine_.signal(static_cast<std::int64_t>(pid), true);
}

void Systemd::reset_failed(const std::string& name) {
  const auto found = units_.find(name);
  if (found == units_.end()) return;
  Unit& unit = found->second;
  unit.starts = 0;
  if (unit.state.active != "failed") return;
  unit.state.result = "success";
  enter(unit, "inactive", "dead");
  run_job_soon(name);
}

void Systemd::on_exit(const std::string& name, unsigned signal, unsigned status) {
  Unit& unit = units_.at(name);
  agent::UnitState& state = unit.state;
  const bool was_stopped = state.active == "deactivating" || unit.job == Job::Stop;
  state.main_pid = 0;
  state.exit_code = signal != 0 ? kCldKilled : kCldExited;
  state.exit_status = signal != 0 ? signal : status;
  if (state.exit_status != 0) note_result(state, signal != 0 ? "signal" : "exit-code");
  const bool has_failed = state.result != "success";
  // A unit that is about to be restarted passes through this state too.
  enter(unit, has_failed ? "failed" : "inactive", has_failed ? "failed" : "dead");
  if (unit.job == Job::Start && !was_stopped) end_job(unit, "failed");
  if (unit.job == Job::Stop) end_job(unit, "done");
  const bool restarts = state.restart == "always" || (state.restart == "on-failure" && has_failed);
  if (was_stopped || !restarts) return run_job_soon(name);
  enter(unit, "activating", "auto-restart");
  set_timer(unit, unit.file.restart_delay, [this](Unit& same) {
    if (same.job == Job::Stop) return;
    ++same.state.restarts;
    launch(same);
  });
}

}  // namespace muster::sim
