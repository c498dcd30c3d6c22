#include "agent/runtime/workloads/unit_instances.h"

#include <algorithm>
#include <utility>

#include "workloads/spec/unit_name.h"

namespace muster::agent {
namespace {

// systemd takes milliseconds to tell all of a unit, and answers in order: a verdict must not wait
// behind a thousand questions.
constexpr std::size_t kInReviewMax = 2;

// The job of a command that fails at once may fail with it. Exit statuses from 200 to 245 are
// systemd's own, of a command that it could not execute: systemd.exec(5).
bool has_run(const UnitState& state) {
  if (state.exit_code == 0) return false;
  return ended_by_signal(state) || state.exit_status < 200 || state.exit_status > 245;
}

Error why_not_executed(const WorkloadSpec& spec, UnitState state) {
  state.job = 0;  // it has ended
  if (state.exit_status == 200) {
    return {Code::NotFound, "cannot enter its working directory " + spec.working_dir};
  }
  if (state.exit_status == 203) {
    return {Code::NotFound,
            "there is no command " + spec.command.front() + ", or it cannot be run"};
  }
  if (state.exit_status == 217) return {Code::NotFound, "there is no user " + spec.user};
  return {Code::Internal, "systemd could not start it: " + account_of(state).why};
}

// Of the results of a job, those that leave no trace in its unit: org.freedesktop.systemd1(5).
std::string hindrance_of(const std::string& result) {
  if (result == "done" || result == "failed") return "";
  if (result == "dependency") return "not started: a unit that it requires has failed";
  if (result == "assert") return "not started: an assertion of its unit fails on this node";
  return "not started: systemd's job ended as " + result;
}

Error unwanted() { return {Code::Internal, "it is not wanted any more"}; }

// What an operator should know of a unit that is up.
std::string remark_on(const std::string& unit, bool everywhere, const UnitState& state) {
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
  const auto at = copies_.find(unit);
  if (!connected_ || at == copies_.end() || std::exchange(at->second.reading, true)) return;
  orders_.emplace_back(ReadUnit{unit});
}

void UnitInstances::review() {
  for (; !to_review_.empty() && in_review_.size() < kInReviewMax; to_review_.pop_front()) {
    const auto at = copies_.find(to_review_.front());
    if (at == copies_.end() || at->second.reading) continue;
    in_review_.insert(at->first);
    read(at->first);
  }
}

// --- what the agent orders ---

void UnitInstances::start(const StartProcess& order) {
  const std::string unit = unit_of(order.spec, order.instance);
  const auto [at, fresh] = copies_.try_emplace(unit);
  if (!fresh) {
    waiting_.push_back(order);
    return;
  }
  at->second.instance = order.instance;
  at->second.command = order.spec.unit.empty();
  at->second.everywhere = order.spec.on_every_node;
  at->second.leased = lease_of(order.spec) != Duration{0};
  at->second.order = order;
  read(unit);
}

void UnitInstances::watch(const WatchProcess& order) {
  const std::string unit = unit_of(order.spec, order.instance);
  Copy& copy = copies_[unit];
  copy.instance = order.instance;
  copy.command = order.spec.unit.empty();
  copy.everywhere = order.spec.on_every_node;
  copy.leased = lease_of(order.spec) != Duration{0};
  copy.pid = order.pid;
  read(unit);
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
  const auto at = copies_.find(unit);
  if (at == copies_.end() || at->second.instance != order.instance) {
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
  // The unit may be none that an instance may have. Of one that has started, the agent asks it
  // again.
  if (at->second.order && at->second.job.empty()) return;
  at->second.asked = connected_;
  if (!connected_) return;
  // How long a unit may take to stop, its own file says: only commands are killed from here.
  if (order.signal == Signal::Kill && at->second.command) {
    orders_.emplace_back(KillUnit{unit});
  } else {
    orders_.emplace_back(StopUnit{unit});
  }
}

void UnitInstances::kill(const SignalProcess& order) {
  const auto at = copies_.find(unit_of(order.spec, order.instance));
  if (!connected_ || at == copies_.end() || at->second.instance != order.instance) return;
  if (!at->second.order && !at->second.command) orders_.emplace_back(KillUnit{at->first});
}

// --- what systemd says ---

void UnitInstances::on_connected() {
  connected_ = true;
  on_reloaded();
}

void UnitInstances::on_reloaded() {
  to_review_.clear();
  for (const auto& [unit, copy] : copies_) {
    if (copy.progress == Progress::Up && !copy.stopping && copy.pid != 0 &&
        rules_.exists(copy.pid)) {
      to_review_.push_back(unit);
    } else {
      read(unit);
    }
  }
  review();
}

void UnitInstances::on_lost() {
  connected_ = false;
  orders_.clear();
  to_review_.clear();
  in_review_.clear();
  for (auto& [unit, copy] : copies_) {  // what came of it is read
    copy.asked = copy.cleared = copy.reading = false;
    copy.job.clear();
  }
}

UnitState* UnitInstances::signalled(const std::string& unit) {
  const auto at = copies_.find(unit);
  return at == copies_.end() ? nullptr : &at->second.state;
}

void UnitInstances::on_signalled(const std::string& unit) {
  const auto at = copies_.find(unit);
  if (at == copies_.end()) return;
  Copy& copy = at->second;
  if (copy.state.active != "inactive") {
    copy.last_end.reset();
  } else if (copy.state.tried_at != 0) {
    copy.last_end = copy.state;
    copy.last_end->job = 0;
  }
  judge(at, false);
}

void UnitInstances::on_read(const std::string& unit, const UnitState& state) {
  if (in_review_.erase(unit) != 0) review();
  const auto at = copies_.find(unit);
  if (at == copies_.end()) return;
  Copy& copy = at->second;
  copy.reading = false;
  copy.state = state;
  if (copy.order && !copy.asked) return begin(at);
  if (!copy.job.empty() && state.job == 0) {  // a reload can drop a job without a word
    return end_job(at, state.active == "failed" ? "failed" : "done");
  }
  judge(at, true);
}

bool UnitInstances::on_unreadable(const std::string& unit, const std::string& why) {
  const auto at = copies_.find(unit);
  if (at == copies_.end() || !at->second.order || at->second.asked) return false;
  if (in_review_.erase(unit) != 0) review();
  refuse(at, {Code::InvalidArgument, why});
  return true;
}

void UnitInstances::begin(Copies::iterator at) {
  const std::string& unit = at->first;
  Copy& copy = at->second;
  const UnitState& state = copy.state;
  if (!copy.command) {
    if (std::string why = objection_to(unit, state); !why.empty()) {
      return refuse(at, {Code::InvalidArgument, std::move(why)});
    }
    if (state.main_pid != 0 && state.main_pid == rules_.own_pid) {
      return refuse(at, {Code::InvalidArgument, unit + " is this agent itself"});
    }
  }
  const std::optional<Progress> there = account_of(state).progress;
  if (state.active == "active" || (there && there != Progress::Ending)) {
    say_started(at);
    return judge(at, true);
  }
  if (copy.stopping) return refuse(at, unwanted());
  copy.asked = true;
  if (state.active == "failed") orders_.emplace_back(ForgetFailure{unit});
  if (copy.command) {
    orders_.emplace_back(StartCommand{unit, *copy.order});
  } else {
    orders_.emplace_back(StartUnit{unit, copy.order->not_after});
  }
}

void UnitInstances::on_queued(const std::string& unit, const Result<std::string>& job) {
  const auto at = copies_.find(unit);
  if (at == copies_.end() || !at->second.order) return;
  // An order of the connection before has come through late: the next attempt takes that over.
  if (!job && job.error().code == Code::Conflict) {
    return refuse(at, {Code::Internal, job.error().text});
  }
  if (!job) return refuse(at, job.error());
  at->second.job = *job;
  // A unit may take as long as it wants to start, and be stopped meanwhile. Of a command it is
  // soon known whether it can be executed at all.
  if (!at->second.command) say_started(at);
}

void UnitInstances::on_job_ended(const std::string& job, const std::string& result) {
  const auto at = std::find_if(copies_.begin(), copies_.end(),
                               [&](const auto& entry) { return entry.second.job == job; });
  if (at != copies_.end()) end_job(at, result);
}

void UnitInstances::end_job(Copies::iterator at, const std::string& result) {
  Copy& copy = at->second;
  copy.job.clear();
  if (!copy.stopping) copy.hindrance = hindrance_of(result);
  if (copy.order && result != "done" && !(result == "failed" && has_run(copy.state))) {
    return refuse(at, why_not_executed(copy.order->spec, copy.state));
  }
  if (copy.order) say_started(at);
  read(at->first);
}

void UnitInstances::on_unstoppable(const std::string& unit) { read(unit); }

// --- what the agent hears ---

void UnitInstances::refuse(Copies::iterator at, Error error) {
  const Copy& copy = at->second;
  events_.emplace_back(ProcessNotStarted{copy.instance, copy.order->attempt, std::move(error)});
  forget(at);
}

void UnitInstances::say_started(Copies::iterator at) {
  Copy& copy = at->second;
  const UnitAccount account = account_of(copy.state);
  copy.pid = static_cast<std::int64_t>(copy.state.main_pid);
  // It is up together with its remark, which judge() says: whoever waits for it misses none.
  const bool remarked = !remark_on(at->first, copy.everywhere, copy.state).empty();
  copy.progress = remarked ? Progress::Starting : account.progress.value_or(Progress::Starting);
  copy.restarts = copy.state.restarts;
  copy.why = account.progress == Progress::Up ? "" : account.why;
  events_.emplace_back(
      ProcessStarted{copy.instance, copy.order->attempt, copy.pid, 0, copy.progress});
  copy.order.reset();
  copy.stopping = false;  // until its preStop has run
}

void UnitInstances::judge(Copies::iterator at, bool read_now) {
  Copy& copy = at->second;
  if (copy.order) return;
  if (copy.command && copy.state.active == "active" && copy.state.sub == "exited") return clear(at);
  const bool unloaded =
      copy.state.active == "inactive" && copy.state.tried_at == 0 && copy.state.job == 0;
  const UnitState& known = unloaded && copy.last_end ? *copy.last_end : copy.state;
  UnitAccount account = account_of(known);
  // What it has set up lasts until it is stopped, and must not outlast the lease.
  if (copy.leased && account.next == ProcessExited::Next::Nothing) account = {Progress::Up};
  // As for a process. To systemd an end by SIGTERM, SIGINT, SIGHUP or SIGPIPE is a success.
  if (copy.command && ended_by_signal(known)) account.failed = true;
  if (copy.stopping && copy.state.active == "active") account.progress = Progress::Ending;
  if (!account.progress && !copy.job.empty()) return;  // its start is yet to come
  if (copy.state.active == "active") copy.hindrance.clear();
  if (!account.progress && !copy.hindrance.empty()) {
    account = {std::nullopt, true, ProcessExited::Next::Policy, copy.hindrance};
  }
  // Nobody but the agent starts a command again, so its failure needs no second look.
  const bool certain = read_now || (copy.command && copy.state.active == "failed");
  if (!account.progress) return certain ? end(at, account) : read(at->first);
  if (copy.stopping) {  // the order may have been lost with the connection
    if (!std::exchange(copy.asked, true)) orders_.emplace_back(StopUnit{at->first});
    return;
  }
  const bool queued = copy.state.active == "inactive" || copy.state.active == "failed";
  if (queued && copy.progress == Progress::Starting) return;  // as it was said to be
  if (queued && !read_now) return read(at->first);  // the job may be the one that has stopped it
  if (account.progress == Progress::Up) {
    account.why = remark_on(at->first, copy.everywhere, copy.state);
  }
  const std::uint64_t counted = copy.restarts.value_or(copy.state.restarts);
  const auto pid = static_cast<std::int64_t>(copy.state.main_pid);
  const std::uint64_t more = copy.state.restarts - std::min(counted, copy.state.restarts);
  copy.restarts = copy.state.restarts;
  const bool same =
      pid == copy.pid && *account.progress == copy.progress && account.why == copy.why;
  if (same && more == 0) return;
  copy.pid = pid;
  copy.progress = *account.progress;
  copy.why = account.why;
  events_.emplace_back(ProcessChanged{copy.instance, pid, 0, copy.progress,
                                      static_cast<std::uint32_t>(more), copy.why});
}

// A job has ended when what it left behind has, too, and its name is free for the next attempt.
void UnitInstances::clear(Copies::iterator at) {
  Copy& copy = at->second;
  copy.last_end = copy.state;
  copy.last_end->active = "inactive";
  copy.last_end->job = 0;
  if (!std::exchange(copy.cleared, true)) orders_.emplace_back(StopUnit{at->first});
}

void UnitInstances::end(Copies::iterator at, const UnitAccount& account) {
  const Copy& copy = at->second;
  events_.emplace_back(
      ProcessExited{copy.instance, copy.pid, account.failed, account.why, account.next});
  forget(at);
}

void UnitInstances::forget(Copies::iterator at) {
  const std::string unit = at->first;
  if (at->second.command && at->second.state.active == "failed") {
    orders_.emplace_back(ForgetFailure{unit});
  }
  if (at->second.command) ended_commands_.push_back(unit);
  copies_.erase(at);
  const auto next = std::find_if(waiting_.begin(), waiting_.end(), [&](const StartProcess& order) {
    return unit_of(order.spec, order.instance) == unit;
  });
  if (next == waiting_.end()) return;
  const StartProcess order = std::move(*next);
  waiting_.erase(next);
  start(order);
}

std::vector<UnitOrder> UnitInstances::take_orders() { return std::exchange(orders_, {}); }
std::vector<Event> UnitInstances::take_events() { return std::exchange(events_, {}); }
std::vector<std::string> UnitInstances::take_ended_commands() {
  return std::exchange(ended_commands_, {});
}

}  // namespace muster::agent
