#include "agent/runtime/units/unit_instances.h"

#include <algorithm>
#include <utility>

#include "base/model/legacy_texts.h"
#include "workloads/spec/unit_name.h"

namespace muster::agent {
namespace {

// systemd takes milliseconds to return a unit's properties, and answers in order. An urgent read
// must not wait behind a thousand routine reads.
constexpr std::size_t kInReviewMax = 2;
constexpr std::uint64_t kGoodRunMicros = 1'000'000;  // as in RestartPolicy

// Whether the command was executed: its start job may also fail because the command failed at once.
// systemd uses exit statuses 200 to 245 for a command that it could not execute: systemd.exec(5).
bool has_run(const UnitState& state) {
  if (state.exit_code == 0) return false;
  return ended_by_signal(state) || state.exit_status < 200 || state.exit_status > 245;
}

Error why_not_executed(const WorkloadSpec& spec, UnitState state) {
  state.job = 0;  // the job has ended
  if (state.exit_status == 200) {
    return {Code::NotFound, "cannot enter its working directory " + spec.working_dir};
  }
  if (state.exit_status == 203) {
    return {Code::NotFound,
            "there is no command " + spec.command.front() + ", or it cannot be run"};
  }
  if (state.exit_status == 217) return {Code::NotFound, "there is no user " + spec.user};
  return {Code::Internal, "systemd could not start it: " + summarize_unit(state).why};
}

// Explains the job results that leave no trace in the unit: org.freedesktop.systemd1(5).
std::string job_failure_of(const std::string& result) {
  if (result == "done" || result == "failed") return "";
  if (result == "dependency") return "not started: a unit that it requires has failed";
  if (result == "assert") return "not started: an assertion of its unit fails on this node";
  return "not started: systemd's job ended as " + result;
}

bool is_permanent(const WorkloadSpec& spec) {
  return !spec.unit.empty() && spec.restart.when == RestartWhen::Always;
}

Error unwanted() { return {Code::Internal, "it is not wanted any more"}; }

// A warning for the operator about a running unit, or empty.
std::string remark_on(const std::string& unit, bool everywhere, const UnitState& state) {
  if (state.sub == "exited" && !state.part.empty()) {
    return unit + " has no process, so a crash goes unnoticed: set unit to its part, " + state.part;
  }
  if (everywhere || !state.file.starts_with("enabled")) return "";
  if (state.file == "enabled-runtime") {
    return unit + " is enabled below /run, as by a generator: it may start whenever this node " +
           "does, also when its instances run elsewhere; its package's own settings end that";
  }
  return unit + " is enabled: it starts whenever this node does, also when its instances run " +
         "elsewhere; `systemctl disable " + unit + "` ends that";
}

}  // namespace

std::string UnitInstances::unit_of(const WorkloadSpec& spec, InstanceId instance) const {
  return workloads::unit_of(spec, rules_.cluster, instance);
}

void UnitInstances::read(const std::string& unit) {
  const auto at = entries_.find(unit);
  if (!connected_) return;
  if (at == entries_.end() ? strays_.state_of(unit) != nullptr
                           : !std::exchange(at->second.reading, true))
    orders_.emplace_back(ReadUnit{unit});
}

void UnitInstances::judge_stray(const std::string& unit, const UnitState& state) {
  UnitState* const known = strays_.state_of(unit);
  if (known == nullptr || (state.main_pid != 0 && state.main_pid == rules_.own_pid)) return;
  *known = state;
  std::string warning = strays_.judge(unit);
  if (warning.empty()) return;
  warnings_.push_back(std::move(warning));
  orders_.emplace_back(StopUnit{unit});
}

void UnitInstances::review() {
  for (; !to_review_.empty() && in_review_.size() < kInReviewMax; to_review_.pop_front()) {
    const auto at = entries_.find(to_review_.front());
    if (at == entries_.end() || at->second.reading) continue;
    in_review_.insert(at->first);
    read(at->first);
  }
}

// --- orders from the agent ---

void UnitInstances::start(const StartProcess& order) {
  const std::string unit = unit_of(order.spec, order.instance);
  const auto [at, fresh] = entries_.try_emplace(unit);
  if (!fresh) {
    waiting_.push_back(order);
    return;
  }
  strays_.on_instance(unit);
  at->second.instance = order.instance;
  at->second.command = order.spec.unit.empty();
  at->second.everywhere = order.spec.on_every_node;
  at->second.leased = lease_of(order.spec) != Duration{0};
  at->second.is_permanent = is_permanent(order.spec);
  at->second.order = order;
  read(unit);
}

void UnitInstances::watch(const WatchProcess& order) {
  const std::string unit = unit_of(order.spec, order.instance);
  strays_.on_instance(unit);
  Entry& entry = entries_[unit];
  entry.instance = order.instance;
  entry.command = order.spec.unit.empty();
  entry.everywhere = order.spec.on_every_node;
  entry.leased = lease_of(order.spec) != Duration{0};
  entry.is_permanent = is_permanent(order.spec);
  entry.pid = order.pid;
  read(unit);
}

void UnitInstances::watch_others(const WatchUnits& order) {
  for (const std::string& unit : strays_.watch(order.units)) {
    if (!entries_.contains(unit)) read(unit);
  }
}

void UnitInstances::signal(const SignalProcess& order) {
  const std::string unit = unit_of(order.spec, order.instance);
  const auto waits = std::find_if(waiting_.begin(), waiting_.end(), [&](const StartProcess& one) {
    return one.instance == order.instance;
  });
  if (waits != waiting_.end()) {
    events_.emplace_back(ProcessNotStarted{waits->instance, waits->attempt, unwanted()});
    waiting_.erase(waits);
    return;
  }
  const auto at = entries_.find(unit);
  if (at == entries_.end() || at->second.instance != order.instance) {
    events_.emplace_back(ProcessExited{order.instance, order.pid, true, {}});
    return;
  }
  if (order.signal == Signal::Release) {
    const std::optional<StartProcess>& start = at->second.order;
    start ? events_.emplace_back(ProcessNotStarted{start->instance, start->attempt, unwanted()})
          : events_.emplace_back(
                ProcessExited{order.instance, order.pid, false, "its unit keeps running"});
    return forget(at);
  }
  at->second.stopping = true;
  // Send no stop yet: the unit may be one that muster must not touch. Once the start is reported,
  // the agent repeats its request to stop.
  if (at->second.order && at->second.job.empty()) return;
  at->second.asked = connected_;
  if (!connected_) return;
  // A unit file sets its own stop timeout, so only commands are killed here.
  if (order.signal == Signal::Kill && at->second.command) {
    orders_.emplace_back(KillUnit{unit});
  } else {
    orders_.emplace_back(StopUnit{unit, at->second.command});
  }
  if (at->second.progress == Progress::Stopped) read(unit);  // its state will not change
}

void UnitInstances::kill(const SignalProcess& order) {
  const auto at = entries_.find(unit_of(order.spec, order.instance));
  if (!connected_ || at == entries_.end() || at->second.instance != order.instance) return;
  if (!at->second.order && !at->second.command) orders_.emplace_back(KillUnit{at->first});
}

// --- input from systemd ---

void UnitInstances::on_connected() {
  connected_ = true;
  on_reloaded();
}

void UnitInstances::on_reloaded() {
  to_review_.clear();
  for (const auto& [unit, entry] : entries_) {
    if (entry.progress == Progress::Up && !entry.stopping && entry.pid != 0 &&
        rules_.exists(entry.pid)) {
      to_review_.push_back(unit);
    } else {
      read(unit);
    }
  }
  for (const std::string& unit : strays_.names()) {
    if (!entries_.contains(unit)) read(unit);
  }
  review();
}

void UnitInstances::on_lost() {
  connected_ = false;
  strays_.on_lost();
  orders_.clear();
  to_review_.clear();
  in_review_.clear();
  for (auto& [unit, entry] : entries_) {  // the outcomes are read after the reconnect
    entry.asked = entry.cleared = entry.reading = false;
    entry.job.clear();
  }
}

UnitState* UnitInstances::signalled(const std::string& unit) {
  const auto at = entries_.find(unit);
  return at == entries_.end() ? strays_.state_of(unit) : &at->second.state;
}

void UnitInstances::on_signalled(const std::string& unit) {
  const auto at = entries_.find(unit);
  if (at == entries_.end()) {
    // Reading an inactive unit would load it, and cause further signals.
    const UnitState* const state = strays_.state_of(unit);
    if (state == nullptr) return;
    return StrayUnits::runs(*state) ? read(unit) : judge_stray(unit, UnitState(*state));
  }
  Entry& entry = at->second;
  if (entry.state.active != "inactive") {
    entry.last_end.reset();
  } else if (entry.state.tried_at != 0) {
    entry.last_end = entry.state;
    entry.last_end->job = 0;
  }
  evaluate(at, false);
}

void UnitInstances::on_read(const std::string& unit, const UnitState& state) {
  if (in_review_.erase(unit) != 0) review();
  const auto at = entries_.find(unit);
  if (at == entries_.end()) return judge_stray(unit, state);
  Entry& entry = at->second;
  entry.reading = false;
  if (!entry.command && state.stop_timeout != 0)
    events_.emplace_back(ProcessDescribed{entry.instance, stop_timeout_of(state)});
  entry.state = state;
  if (entry.order && !entry.asked) return begin(at);
  if (!entry.job.empty() && state.job == 0) {  // a reload can drop a job silently
    return end_job(at, state.active == "failed" ? "failed" : "done");
  }
  evaluate(at, true);
}

bool UnitInstances::on_unreadable(const std::string& unit, const std::string& why) {
  const auto at = entries_.find(unit);
  if (at == entries_.end() && strays_.state_of(unit) != nullptr) {
    warnings_.push_back(why);
    return true;
  }
  if (at == entries_.end() || !at->second.order || at->second.asked) return false;
  if (in_review_.erase(unit) != 0) review();
  refuse(at, {Code::InvalidArgument, why});
  return true;
}

void UnitInstances::begin(Entries::iterator at) {
  const std::string& unit = at->first;
  Entry& entry = at->second;
  const UnitState& state = entry.state;
  if (!entry.command) {
    if (std::string why = why_unit_is_unusable(unit, state); !why.empty()) {
      return refuse(at, {Code::InvalidArgument, std::move(why)});
    }
    if (state.main_pid != 0 && state.main_pid == rules_.own_pid) {
      return refuse(at, {Code::InvalidArgument, unit + " is this agent itself"});
    }
  }
  const std::optional<Progress> there = summarize_unit(state).progress;
  if (state.active == "active" || (there && there != Progress::Ending)) {
    report_started(at);
    return evaluate(at, true);
  }
  if (entry.stopping) return refuse(at, unwanted());
  entry.asked = true;
  if (state.active == "failed") orders_.emplace_back(ForgetFailure{unit});
  if (entry.command) {
    orders_.emplace_back(StartCommand{unit, *entry.order});
  } else {
    orders_.emplace_back(StartUnit{unit, entry.order->not_after});
  }
}

void UnitInstances::on_queued(const std::string& unit, const Result<std::string>& job) {
  const auto at = entries_.find(unit);
  if (at == entries_.end() || !at->second.order) return;
  // The unit already exists, because an order from the previous connection arrived late. The next
  // attempt adopts that unit.
  if (!job && job.error().code == Code::Conflict) {
    return refuse(at, {Code::Internal, job.error().text});
  }
  if (!job) return refuse(at, job.error());
  at->second.job = *job;
  // An installed unit may take any time to start, and must be stoppable meanwhile, so report its
  // start now. For a command, wait: it is soon known whether it can be executed.
  if (at->second.command) return;
  start_dependents(unit);
  report_started(at);
}

void UnitInstances::on_stopped_too(const std::string& unit, const std::string& dependent,
                                   Instant now) {
  const auto at = entries_.find(dependent);
  dependents_[unit][dependent] = {at == entries_.end() ? 0 : at->second.instance, now};
}

void UnitInstances::start_dependents(const std::string& unit) {
  constexpr std::chrono::minutes kRestartsWithin{5};
  for (const auto& [dependent, was] : dependents_[unit]) {
    const auto at = entries_.find(dependent);
    const bool is_wanted = at == entries_.end()
                               ? was.instance == 0 && strays_.state_of(dependent) == nullptr
                               : at->second.instance == was.instance && !at->second.stopping;
    if (is_wanted)
      orders_.emplace_back(StartDependent{dependent, was.stopped_at + kRestartsWithin});
  }
  dependents_.erase(unit);
}

void UnitInstances::on_job_ended(const std::string& job, const std::string& result) {
  const auto at = std::find_if(entries_.begin(), entries_.end(),
                               [&](const auto& entry) { return entry.second.job == job; });
  if (at != entries_.end()) end_job(at, result);
}

void UnitInstances::end_job(Entries::iterator at, const std::string& result) {
  Entry& entry = at->second;
  entry.job.clear();
  if (!entry.stopping) entry.job_failure = job_failure_of(result);
  if (entry.order && result != "done" && !(result == "failed" && has_run(entry.state))) {
    return refuse(at, why_not_executed(entry.order->spec, entry.state));
  }
  if (entry.order) report_started(at);
  read(at->first);
}

void UnitInstances::on_unstoppable(const std::string& unit) { read(unit); }

// --- events for the agent ---

void UnitInstances::refuse(Entries::iterator at, Error error) {
  const Entry& entry = at->second;
  events_.emplace_back(ProcessNotStarted{entry.instance, entry.order->attempt, std::move(error)});
  forget(at);
}

void UnitInstances::report_started(Entries::iterator at) {
  Entry& entry = at->second;
  const UnitSummary summary = summarize_unit(entry.state);
  entry.pid = static_cast<std::int64_t>(entry.state.main_pid);
  // If there is a warning (remark_on()), leave it to evaluate() to report Up together with the
  // warning, so that the instance is never seen as up without it.
  const bool remarked = !remark_on(at->first, entry.everywhere, entry.state).empty();
  entry.progress = remarked ? Progress::Starting : summary.progress.value_or(Progress::Starting);
  entry.restarts = entry.state.restarts;
  entry.why = summary.progress == Progress::Up ? "" : summary.why;
  events_.emplace_back(
      ProcessStarted{entry.instance, entry.order->attempt, entry.pid, 0, entry.progress,
                     !entry.command && (!entry.asked || entry.state.file == "enabled")});
  entry.order.reset();
  entry.stopping = false;  // the agent repeats the stop after preStop has run
}

// systemd shows why a unit ends only while it ends. A unit that is up and exits by itself has
// no job.
void UnitInstances::note_cause_of_end(Entry& entry) {
  const UnitState& state = entry.state;
  const bool is_well = state.result == "success";
  if (state.active == "active" || state.active == "activating") entry.is_stopped_by_others = false;
  if (entry.is_permanent && entry.progress == Progress::Up && state.active == "deactivating" &&
      state.job != 0 && is_well && state.bound_to.empty())
    entry.is_stopped_by_others = true;
  if (summarize_unit(state).progress == Progress::Restarting &&
      entry.progress != Progress::Restarting)
    entry.has_exited_well = is_well && !ended_by_signal(state) &&
                            state.active_until >= state.active_from + kGoodRunMicros;
}

void UnitInstances::evaluate(Entries::iterator at, bool read_now) {
  Entry& entry = at->second;
  if (entry.order) return;
  note_cause_of_end(entry);
  if (entry.command && entry.state.active == "active" && entry.state.sub == "exited")
    return clear(at);
  const bool unloaded =
      entry.state.active == "inactive" && entry.state.tried_at == 0 && entry.state.job == 0;
  const UnitState& known = unloaded && entry.last_end ? *entry.last_end : entry.state;
  UnitSummary summary = summarize_unit(known);
  // A leased unit that has exited but stays active counts as up. What it has set up lasts until the
  // unit is stopped, and must not outlast the lease. The same holds while its parts run.
  const bool lasts = entry.leased || (entry.is_permanent && !known.part.empty());
  if (lasts && summary.next == ProcessExited::Next::Nothing) summary = {Progress::Up};
  // Count a signal as a failure, as for a process. systemd treats SIGTERM, SIGINT, SIGHUP and
  // SIGPIPE as success.
  if (entry.command && ended_by_signal(known)) summary.failed = true;
  if (entry.stopping && entry.state.active == "active") summary.progress = Progress::Ending;
  if (!summary.progress && !entry.job.empty()) return;  // the start is still pending
  if (entry.state.active == "active") entry.job_failure.clear();
  if (!summary.progress && !entry.job_failure.empty()) {
    summary = {std::nullopt, true, ProcessExited::Next::Policy, entry.job_failure};
  }
  // A package upgrade, a backup or a certificate renewal must not get the unit back in its midst.
  if (!summary.progress && entry.is_stopped_by_others && !entry.stopping) {
    if (entry.progress == Progress::Stopped) return;
    summary = {Progress::Stopped, false, ProcessExited::Next::Policy,
               std::string(kUnitWasStopped) +
                   " by others, or with a unit that it requires; `systemctl start " + at->first +
                   "` starts it now"};
  }
  // Only the agent restarts a command, so its failure needs no confirming read.
  const bool certain = read_now || (entry.command && entry.state.active == "failed");
  if (!summary.progress) return certain ? end(at, summary) : read(at->first);
  if (entry.stopping) {  // the order may have been lost with the connection
    if (!std::exchange(entry.asked, true)) orders_.emplace_back(StopUnit{at->first, entry.command});
    return;
  }
  const bool queued = entry.state.active == "inactive" || entry.state.active == "failed";
  if (queued && entry.progress == Progress::Starting && summary.progress == Progress::Starting)
    return;                                         // already reported
  if (queued && !read_now) return read(at->first);  // the pending job may be a stop job
  if (summary.progress == Progress::Up) {
    summary.why = remark_on(at->first, entry.everywhere, entry.state);
  }
  const std::uint64_t counted = entry.restarts.value_or(entry.state.restarts);
  const auto pid = static_cast<std::int64_t>(entry.state.main_pid);
  const std::uint64_t more =
      entry.has_exited_well ? 0 : entry.state.restarts - std::min(counted, entry.state.restarts);
  entry.restarts = entry.state.restarts;
  const bool same =
      pid == entry.pid && *summary.progress == entry.progress && summary.why == entry.why;
  if (same && more == 0) return;
  entry.pid = pid;
  entry.progress = *summary.progress;
  entry.why = summary.why;
  events_.emplace_back(ProcessChanged{entry.instance, pid, 0, entry.progress,
                                      static_cast<std::uint32_t>(more), entry.why});
}

// Stops the unit of a command that has exited but stays active (RemainAfterExit=). The instance has
// ended only when its leftover processes are gone, and the unit's name is free for the next
// attempt.
void UnitInstances::clear(Entries::iterator at) {
  Entry& entry = at->second;
  entry.last_end = entry.state;
  entry.last_end->active = "inactive";
  entry.last_end->job = 0;
  if (!std::exchange(entry.cleared, true)) orders_.emplace_back(StopUnit{at->first, entry.command});
}

void UnitInstances::end(Entries::iterator at, const UnitSummary& summary) {
  const Entry& entry = at->second;
  const bool is_killed = entry.stopping && !entry.command && entry.state.result == "timeout";
  events_.emplace_back(ProcessExited{entry.instance, entry.pid, summary.failed, summary.why,
                                     summary.next,
                                     is_killed ? stop_timeout_of(entry.state) : Duration{0}});
  forget(at);
}

void UnitInstances::forget(Entries::iterator at) {
  const std::string unit = at->first;
  if (at->second.command && at->second.state.active == "failed") {
    orders_.emplace_back(ForgetFailure{unit});
  }
  if (at->second.command) ended_commands_.push_back(unit);
  entries_.erase(at);
  const auto next = std::find_if(waiting_.begin(), waiting_.end(), [&](const StartProcess& order) {
    return unit_of(order.spec, order.instance) == unit;
  });
  if (next == waiting_.end()) return read(unit);  // it may be watched
  const StartProcess order = std::move(*next);
  waiting_.erase(next);
  start(order);
}

std::vector<UnitOrder> UnitInstances::take_orders() { return std::exchange(orders_, {}); }
std::vector<Event> UnitInstances::take_events() {
  if (std::optional<ComponentChanged> change = strays_.take_change())
    events_.emplace_back(std::move(*change));
  return std::exchange(events_, {});
}
std::vector<std::string> UnitInstances::take_ended_commands() {
  return std::exchange(ended_commands_, {});
}

}  // namespace muster::agent
