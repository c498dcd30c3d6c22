// The workloads of the world: processes that start, end and are looked at.
#include <algorithm>
#include <utility>

#include "world.h"

namespace muster::sim {
namespace {

constexpr Duration kCheck = std::chrono::microseconds(300);
constexpr Duration kLookAgain = std::chrono::milliseconds(50);

}  // namespace

void World::act(HostId id, Host& host, agent::StartProcess& effect) {
  if (effect.only_downloads)
    return post(id, host.life, options_.exec,
                agent::ProcessNotStarted{effect.instance, effect.attempt, {}, true});
  if (!effect.spec.unit.empty()) return start_unit(id, effect);
  // Whether a process has read what changes from now on, nobody can tell.
  std::string files = is_configured(effect.spec) ? files_text(host.files[effect.instance]) : "";
  spawn(id, host.life, std::move(effect), std::move(files));
}

// The process begins some time before its agent hears of it; an agent may die in between.
void World::spawn(HostId id, std::uint64_t life, agent::StartProcess order, std::string files) {
  const Duration wait = options_.exec / 2;
  at(now() + wait,
     [this, id, life, wait, order = std::move(order), files = std::move(files)]() mutable {
       Host& host = hosts_[id];
       if (host.life != life) return;
       if (host.frozen) {  // so is the thread that starts processes
         return at(now() + kLookAgain, [this, id, life, files, later = std::move(order)]() mutable {
           spawn(id, life, std::move(later), files);
         });
       }
       if (local(host, now()) > order.not_after) {
         return post(
             id, life, wait,
             agent::ProcessNotStarted{order.instance, order.attempt, {Code::Timeout, "too late"}});
       }
       if (host.exhausted) {
         return post(id, life, wait,
                     agent::ProcessNotStarted{
                         order.instance, order.attempt, {Code::Exhausted, "cannot fork"}});
       }
       if (refuses && refuses(names_[id], order.spec)) {
         return post(id, life, wait,
                     agent::ProcessNotStarted{
                         order.instance, order.attempt, {Code::NotFound, "no such file"}});
       }
       const std::int64_t pid = create_process(id, order, files).pid;
       post(id, life, options_.exec - options_.exec / 2,
            agent::ProcessStarted{order.instance, order.attempt, pid,
                                  static_cast<std::uint64_t>(pid)});
     });
}

Process& World::create_process(HostId id, const agent::StartProcess& order,
                               const std::string& files) {
  const std::int64_t pid = ++last_pid_;
  check_alone(id, order.instance, pid);
  const std::uint64_t token = std::stoull(order.env.at("MUSTER_TOKEN"));
  Process process{pid, order.instance, token, order.spec.name, now(), order.spec.exclusive};
  process.leased = lease_of(order.spec) != Duration{0};
  process.never_ready = is_never_ready && is_never_ready(order.spec);
  if (listens_after) process.listens_at = now() + listens_after(order.spec);
  process.stubborn = order.spec.command == std::vector<std::string>{"stubborn"};
  if (process.exclusive) check_sole_holder(id, process, token);
  if (is_configured(order.spec)) {
    process.files = files;
    configs_.started(id, order.instance, process.files, now());
  }
  if (const auto end = lasts ? lasts(order.spec) : std::nullopt)
    end_process(id, pid, options_.exec + end->first, end->second ? "exit 1" : "exit 0");
  if (crashes_on && crashes_on(names_[id], order.spec))
    end_process(id, pid, 2 * options_.exec, "exit 127");
  return hosts_[id].processes[pid] = process;
}

void World::check_alone(HostId id, InstanceId instance, std::int64_t pid) {
  for (const auto& [other, process] : hosts_[id].processes) {
    if (process.instance != instance) continue;
    std::string text = "instance " + std::to_string(instance) + " was started as process ";
    text += std::to_string(pid) + " while process " + std::to_string(other) +
            " of the same copy runs on " + names_[id];
    violations_.add({now(), "no copy runs twice", std::move(text), {names_[id]}});
  }
}

void World::kill_process(const NodeName& node, std::int64_t pid) {
  CHECK(host(node).processes.contains(pid));
  remove_process(id_of(node), pid, "signal 9");
}

void World::end_process(HostId id, std::int64_t pid, Duration after, const std::string& how) {
  at(now() + after, [this, id, pid, how] { remove_process(id, pid, how); });
}

void World::remove_process(HostId id, std::int64_t pid, const std::string& how) {
  const auto ended = hosts_[id].processes.extract(pid);
  if (!ended) return;
  if (!ended.mapped().unit.empty()) return on_unit_exit(id, ended.mapped(), how);
  post(id, hosts_[id].life, options_.exec,
       agent::ProcessExited{ended.mapped().instance, pid, how != "exit 0", how});
}

void World::act(HostId id, Host& host, agent::SignalProcess& effect) {
  const bool is_unit = !effect.spec.unit.empty();
  if (effect.signal == agent::Signal::Kill && !is_unit)
    post(id, host.life, kEndTakes, agent::ProcessKilled{effect.instance, effect.pid});
  // Who leaves without being heard cannot wait for lists, nor who has lost a lease.
  const bool drains = effect.spec.service && effect.pid != 0 && !host.leaving &&
                      lease_of(effect.spec) == Duration{0};
  if (const NodeName leader = drains ? coordinator() : ""; !leader.empty()) {
    services_.terminated(id, effect, id_of(leader), hosts_[id_of(leader)].well_since, now());
  }
  if (is_unit) return signal_unit(id, effect);
  if (const auto found = host.processes.find(effect.pid); found != host.processes.end())
    check_end(id, found->second, effect.signal);
  if (const auto found = host.processes.find(effect.pid); found != host.processes.end()) {
    if (on_sigkill && effect.signal == agent::Signal::Kill) on_sigkill(found->second);
    if (exits_after && effect.signal == agent::Signal::Terminate)
      return end_process(id, effect.pid, exits_after(effect.spec), "exit 0");
  }
  if (const auto found = host.processes.find(effect.pid);
      found != host.processes.end() && found->second.leased) {
    const bool kill = effect.signal == agent::Signal::Kill;
    if (!kill && (found->second.stubborn || found->second.paused_since != kNever)) return;
    found->second.killed = true;
    if (on_signalled) on_signalled();
    return end_process(id, effect.pid, rng_.below(kEndTakes), kill ? "signal 9" : "exit 0");
  }
  if (const auto found = host.processes.find(effect.pid); found != host.processes.end()) {
    const auto& instances = host.node->supervisor().instances();
    const auto copy = instances.find(effect.instance);
    const bool goes_on = copy != instances.end() && copy->second.status().phase == Phase::Running;
    if (goes_on && is_configured(effect.spec))
      configs_.restarts(effect.instance, found->second.files);
  }
  const bool ran = host.processes.erase(effect.pid) > 0;
  post(id, host.life, options_.exec,
       agent::ProcessExited{effect.instance, effect.pid, !ran, ran ? "exit 0" : ""});
}

void World::act(HostId id, Host& host, agent::WatchProcess& effect) {
  if (!effect.spec.unit.empty()) return watch_unit(id, effect);
  if (host.processes.contains(effect.pid)) return;
  post(id, host.life, options_.exec, agent::ProcessExited{effect.instance, effect.pid, true, ""});
}

void World::act(HostId id, Host& host, agent::RunProbe& effect) {
  const bool runs =
      std::any_of(host.processes.begin(), host.processes.end(), [&](const auto& entry) {
        return entry.second.instance == effect.instance && answers(names_[id], entry.second);
      });
  for (auto& [pid, process] : host.processes) {
    if (process.instance == effect.instance && effect.role == health::ProbeRole::Liveness)
      process.liveness_failures = runs ? 0 : process.liveness_failures + 1;
  }
  const auto result = runs ? health::CheckResult::Passed : health::CheckResult::Failed;
  post(id, host.life, kCheck,
       agent::ProbeEnded{effect.instance, effect.role, effect.id, result, ""});
}

// A hook succeeds, if its agent lives. One that is called "flaky" fails one time in four, and
// "fails-on-n2" always fails there.
void World::act(HostId id, Host& host, agent::RunHook& effect) {
  const std::string& program = agent::command_of(effect.spec, effect.hook).front();
  std::optional<bool> result = program != "fails-on-" + names_[id];
  if (runs_hook) {
    result = runs_hook(names_[id], effect);
  } else if (program == "flaky" && !rng_.chance(75)) {
    result = false;
  }
  const bool passes = result.value_or(false);
  for (auto& [pid, process] : host.processes) {
    if (process.instance != effect.instance) continue;
    process.hook_failed = process.hook_failed || !passes;
    process.hook_ran = now();
    if (effect.hook == agent::Hook::Demote && passes) process.promoted = false;
    if (effect.hook != agent::Hook::Promote) continue;
    check_sole_holder(id, process, std::stoull(effect.env.at("MUSTER_FENCING_TOKEN")));
    process.promoted = true;  // also when it fails: nobody knows how far it came
  }
  if (!result) return;
  post(id, host.life, options_.exec,
       agent::HookEnded{effect.instance, effect.id, passes, passes ? "" : "exit 1"});
}
void World::act(HostId /*id*/, Host& /*host*/, agent::EndHook& /*effect*/) {}

}  // namespace muster::sim
