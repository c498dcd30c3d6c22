// Simulates the driver of systemd units (agent/runtime/workloads/asio_units.h). It connects the
// production core UnitInstances to the model in systemd.h, by a bus that keeps messages in order.
#include <algorithm>
#include <utility>

#include "agent/runtime/units/unit_instances.h"
#include "base/overloaded.h"
#include "workloads/spec/unit_name.h"
#include "world.h"

namespace muster::sim {
namespace {

constexpr Duration kBusTakes = std::chrono::milliseconds(1);
constexpr Duration kKeeperPoll = std::chrono::milliseconds(10);
constexpr unsigned kSigkill = 9;

std::string unit_on(const Host& host, const WorkloadSpec& spec, InstanceId instance) {
  return workloads::unit_of(spec, host.options.cluster, instance);
}

Process* process_of_unit(Host& host, const std::string& unit) {
  for (auto& [pid, process] : host.processes) {
    if (process.unit == unit) return &process;
  }
  return nullptr;
}

}  // namespace

// The part that ends with its agent.
struct UnitDriver {
  agent::UnitInstances core;
  std::deque<std::function<void(agent::UnitInstances&)>> inbox{};  // from systemd
  std::vector<agent::StartProcess> starts{};                       // not answered yet, oldest first
};

// --- the machine's side ---

Systemd& World::systemd_of(HostId id) {
  Host& host = hosts_[id];
  if (host.systemd) return *host.systemd;
  Systemd::Machine machine;
  machine.now = [this, &host] { return local(host, now()); };
  machine.wall = [this, &host] { return wall(host); };
  machine.after = [this, &host](Duration delay, std::function<void()> what) {
    at(now() + delay, [boot = std::weak_ptr(host.systemd), what = std::move(what)] {
      if (!boot.expired()) what();
    });
  };
  machine.file_of = [this, id](const std::string& unit) {
    return unit_file ? unit_file(names_[id], unit) : std::optional(UnitFile{});
  };
  machine.spawn = [this, id](const std::string& unit, const UnitFile& file) {
    return spawn_unit(id, unit, file);
  };
  machine.signal = [this, id](std::int64_t pid, bool is_sigkill) {
    signal_unit_process(id, hosts_[id].processes.at(pid), is_sigkill);
  };
  machine.changed = [this, id](const std::string& unit, const agent::UnitState& state) {
    trace_.add(now(), names_[id], "** " + unit + " is " + state.active + " (" + state.sub + ")");
    send_to_driver(id, hosts_[id].life, [unit, state](agent::UnitInstances& core) {
      agent::UnitState* const known = core.signalled(unit);
      if (known == nullptr) return;
      *known = state;
      core.on_signalled(unit);
    });
  };
  machine.job_removed = [this, id](const std::string& job, const std::string& result) {
    send_to_driver(id, hosts_[id].life,
                   [job, result](agent::UnitInstances& core) { core.on_job_ended(job, result); });
  };
  host.systemd = std::make_shared<Systemd>(std::move(machine));
  return *host.systemd;
}

// A unit that somebody else has started belongs to no instance.
std::int64_t World::spawn_unit(HostId id, const std::string& unit, const UnitFile& file) {
  Host& host = hosts_[id];
  const auto owner = host.unit_owners.find(unit);
  if (owner == host.unit_owners.end()) {
    const std::int64_t pid = ++last_pid_;
    host.processes[pid] = Process{.pid = pid, .workload = unit, .started = now(), .unit = unit};
    return pid;
  }
  Process& process = create_process(id, owner->second, "");
  process.unit = unit;
  process.stubborn = file.ignores_sigterm;
  process.listens_at = std::max(process.listens_at, now() + file.ready_after);
  if (host.guards.contains(process.instance)) process.guarded_at = now();
  return process.pid;
}

void World::signal_unit_process(HostId id, Process& process, bool is_sigkill) {
  const auto owner = hosts_[id].unit_owners.find(process.unit);
  if (is_sigkill) {
    if (on_sigkill) on_sigkill(process);
  } else if (process.stubborn || process.paused_since != kNever) {
    return;
  } else if (exits_after && owner != hosts_[id].unit_owners.end()) {
    return end_process(id, process.pid, exits_after(owner->second.spec), "exit 0");
  }
  process.killed = true;
  end_process(id, process.pid, rng_.below(kEndTakes), is_sigkill ? "signal 9" : "exit 0");
}

void World::on_unit_exit(HostId id, const Process& process, const std::string& how) {
  const bool is_signal = how.starts_with("signal");
  const auto status = static_cast<unsigned>(std::stoul(how.substr(how.find(' ') + 1)));
  systemd_of(id).on_exit(process.unit, is_signal ? kSigkill : 0, status);
  if (process.paused_since == kNever) return;
  // The lease keeper notices the exit before Restart= starts a process that is not frozen.
  at(now() + kKeeperPoll, [this, id, instance = process.instance] {
    run_fencer(id, instance, ++hosts_[id].fencer_rounds[instance]);
  });
}

// As the lease keeper does: without the stop, Restart= would undo the kill.
void World::fence_unit(HostId id, const agent::Guard& guard) {
  const std::string unit = unit_on(hosts_[id], guard.spec, guard.instance);
  if (Process* process = process_of_unit(hosts_[id], unit))
    check_end(id, *process, agent::Signal::Kill);
  (void)systemd_of(id).stop(unit);
  systemd_of(id).kill(unit);
}

// As AsioFencers does: an earlier agent's guard of the same unit would stop the new instance.
void World::supersede_unit_guards(Host& host, const agent::Guard& guard) {
  std::erase_if(host.guards, [&](const auto& entry) {
    const agent::Guard& old = entry.second;
    return old.processes && !old.spec.unit.empty() &&
           unit_on(host, old.spec, old.instance) == unit_on(host, guard.spec, guard.instance) &&
           !host.node->supervisor().instances().contains(old.instance);
  });
}

// --- the agent's side ---

// The caller gives the core an order, which is sent after the present turn of the agent.
UnitDriver& World::unit_driver(HostId id) {
  Host& host = hosts_[id];
  if (!host.unit_driver) {
    agent::UnitRules rules{host.options.cluster};
    rules.exists = [&host](std::int64_t pid) { return host.processes.contains(pid); };
    host.unit_driver = std::make_shared<UnitDriver>(agent::UnitInstances(std::move(rules)));
    send_to_driver(id, host.life, [](agent::UnitInstances& core) { core.on_connected(); });
  }
  at(now(), [this, id] { run_unit_driver(id); });
  return *host.unit_driver;
}

void World::start_unit(HostId id, const agent::StartProcess& order) {
  UnitDriver& driver = unit_driver(id);
  driver.starts.push_back(order);
  driver.core.start(order);
}

void World::watch_unit(HostId id, const agent::WatchProcess& order) {
  unit_driver(id).core.watch(order);
}

void World::act(HostId id, Host& /*host*/, agent::WatchUnits& effect) {
  unit_driver(id).core.watch_others(effect);
}

// As in AsioWorkloads, a unit has its own stop timeout for as long as its lease lasts.
void World::signal_unit(HostId id, const agent::SignalProcess& order) {
  agent::UnitInstances& core = unit_driver(id).core;
  core.signal(order);
  const Host& host = hosts_[id];
  const auto guard = host.guards.find(order.instance);
  if (order.signal != agent::Signal::Kill || guard == host.guards.end()) return;
  const failover::LeaseTimes times{lease_of(order.spec)};
  const Instant lease_ends = guard->second.until - (times.guard() - times.terminate());
  if (guard->second.processes && lease_ends <= local(host, now())) core.kill(order);
}

void World::send_to_driver(HostId id, std::uint64_t life,
                           std::function<void(agent::UnitInstances&)> message) {
  if (hosts_[id].life != life || !hosts_[id].unit_driver) return;
  at(now() + kBusTakes, [this, id, life, message = std::move(message)] {
    if (hosts_[id].life != life) return;
    hosts_[id].unit_driver->inbox.push_back(message);
    run_unit_driver(id);
  });
}

void World::run_unit_driver(HostId id) {
  Host& host = hosts_[id];
  while (host.unit_driver && !host.frozen) {
    UnitDriver& driver = *host.unit_driver;
    send_to_systemd(id);
    for (const std::string& warning : driver.core.take_warnings())
      trace_.add(now(), names_[id], "-- " + warning);
    std::vector<agent::Event> events = driver.core.take_events();
    if (events.empty() && driver.inbox.empty()) return;
    if (events.empty()) {
      driver.inbox.front()(driver.core);
      driver.inbox.pop_front();
    }
    for (agent::Event& event : events) {
      if (host.unit_driver) report_unit_event(id, std::move(event));  // the agent may halt
    }
  }
}

void World::report_unit_event(HostId id, agent::Event event) {
  Host& host = hosts_[id];
  std::vector<agent::StartProcess>& starts = host.unit_driver->starts;
  const auto start_time_of = [](std::int64_t pid) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(pid, 1));
  };
  if (auto* started = get_if<agent::ProcessStarted>(&event)) {
    started->start_time = start_time_of(started->pid);
    const auto order = std::ranges::find(starts, started->instance, &agent::StartProcess::instance);
    CHECK(order != starts.end());
    assign_unit(id, *order);
    starts.erase(order);
  } else if (const auto* refused = get_if<agent::ProcessNotStarted>(&event)) {
    std::erase_if(starts, [&](const auto& one) { return one.instance == refused->instance; });
  } else if (auto* changed = get_if<agent::ProcessChanged>(&event)) {
    changed->start_time = start_time_of(changed->pid);
  } else if (const auto* exited = get_if<agent::ProcessExited>(&event)) {
    std::erase_if(host.unit_owners,
                  [&](const auto& one) { return one.second.instance == exited->instance; });
  }
  arrive(id, host.life, std::move(event));
}

// From now on the unit's processes are those of this instance, including one that already runs.
void World::assign_unit(HostId id, const agent::StartProcess& order) {
  Host& host = hosts_[id];
  const std::string unit = unit_on(host, order.spec, order.instance);
  host.unit_owners.insert_or_assign(unit, order);
  Process* const process = process_of_unit(host, unit);
  if (process == nullptr || process->instance == order.instance ||
      systemd_of(id).read(unit).active == "deactivating")
    return;
  process->instance = order.instance;
  process->workload = order.spec.name;
  process->exclusive = order.spec.exclusive;
  if (process->exclusive && process->paused_since == kNever)
    check_sole_holder(id, *process, std::stoull(order.env.at("MUSTER_TOKEN")));
}

// systemd carries out what was sent, even if the agent has died since.
void World::send_to_systemd(HostId id) {
  Host& host = hosts_[id];
  UnitDriver& driver = *host.unit_driver;
  using Answered = std::function<void(agent::UnitInstances&)>;
  const auto call = [&](std::function<Answered(Systemd&)> method) {
    (void)systemd_of(id);
    at(now() + kBusTakes, [this, id, life = host.life, boot = std::weak_ptr(host.systemd),
                           method = std::move(method)] {
      if (boot.expired()) return;
      if (Answered answer = method(systemd_of(id))) send_to_driver(id, life, std::move(answer));
    });
  };
  const auto judge = [&](const std::string& unit, agent::Signal signal) {
    if (Process* process = process_of_unit(host, unit)) check_end(id, *process, signal);
  };
  const Overloaded send{
      [&](const agent::ReadUnit& read) {
        call([unit = read.unit](Systemd& systemd) -> Answered {
          return [unit, state = systemd.read(unit)](auto& core) { core.on_read(unit, state); };
        });
      },
      [&](const agent::StartUnit& start) {
        if (local(host, now()) > start.not_after)
          return driver.core.on_queued(start.unit, fail(Code::Timeout, "too late"));
        const auto order = std::ranges::find(driver.starts, start.unit, [&](const auto& one) {
          return unit_on(host, one.spec, one.instance);
        });
        CHECK(order != driver.starts.end());
        assign_unit(id, *order);
        call([unit = start.unit](Systemd& systemd) -> Answered {
          return [unit, job = systemd.start(unit)](auto& core) { core.on_queued(unit, job); };
        });
      },
      [&](const agent::StopUnit& stop) {
        judge(stop.unit, agent::Signal::Terminate);
        call([unit = stop.unit](Systemd& systemd) -> Answered {
          if (systemd.stop(unit)) return nullptr;
          return [unit](auto& core) { core.on_unstoppable(unit); };
        });
      },
      [&](const agent::KillUnit& kill) {
        judge(kill.unit, agent::Signal::Kill);
        call([unit = kill.unit](Systemd& systemd) -> Answered {
          systemd.kill(unit);
          return nullptr;
        });
      },
      [&](const agent::ForgetFailure& forget) {
        call([unit = forget.unit](Systemd& systemd) -> Answered {
          systemd.reset_failed(unit);
          return nullptr;
        });
      },
      [](const agent::StartCommand& /*start*/) { CHECK(false); },  // the model has neither
      [](const agent::StartDependent& /*start*/) { CHECK(false); }};
  for (const agent::UnitOrder& order : driver.core.take_orders()) std::visit(send, order);
}

}  // namespace muster::sim
