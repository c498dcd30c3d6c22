// The hosts of the world: when do their agents live, stand still and lag, and what do their clocks
// show?
#include <algorithm>
#include <utility>

#include "agent/runtime/history_families.h"
#include "collector/history/history_series.h"
#include "workloads/spec/failover_validation.h"
#include "world.h"

namespace muster::sim {
namespace {

constexpr WallTime kEpoch{std::chrono::hours(24 * 365 * 56)};
constexpr Duration kReadWallClock = std::chrono::seconds(5);
constexpr Duration::rep kMillion = 1'000'000;

}  // namespace

// --- clocks ---

Instant World::local(const Host& host, Instant global) const {
  const Duration::rep time = global.time_since_epoch().count();
  return Instant(Duration(time + time * host.ppm / kMillion) + host.boot_time);
}

// The first moment at which the host's clock shows that time.
Instant World::global(const Host& host, Instant local_time) const {
  if (host.ppm == 0) return local_time - host.boot_time;
  const Duration::rep shown = (local_time - host.boot_time).time_since_epoch().count();
  Instant when{Duration(shown - shown * host.ppm / (kMillion + host.ppm) - 2)};
  while (local(host, when) < local_time) when += Duration(1);
  return when;
}

WallTime World::wall(const Host& host) const {
  return kEpoch + std::chrono::duration_cast<std::chrono::milliseconds>(now().time_since_epoch() +
                                                                        host.wall_error);
}

void World::set_clock_rate(const NodeName& name, int ppm) {
  CHECK(!host(name).node);
  host(name).ppm = ppm;
}

void World::jump_wall_clock(const NodeName& name, std::chrono::milliseconds by) {
  trace_.add(now(), name, "** the wall clock jumps");
  host(name).wall_error += by;
}

void World::read_wall_clock(HostId id) {
  at(now() + kReadWallClock, [this, id, life = hosts_[id].life] {
    Host& same = hosts_[id];
    if (same.life != life) return;
    arrive(id, life, agent::WallRead{wall(same)});
    read_wall_clock(id);
  });
}

// --- lives and deaths ---

void World::start_all() {
  for (const NodeName& name : names_) start(name);
}

agent::Recovered World::recover(const Host& host) const {
  agent::Recovered recovered;
  recovered.consensus = host.log.durable();
  recovered.cluster_id = host.cluster_id;
  recovered.masters = host.masters;
  recovered.services = host.services;
  recovered.config_items = host.config_items;
  recovered.probation = host.probation;
  recovered.checks = host.checks;
  recovered.leaderless = agent::leaderless_before(host.leaderless, wall(host));
  recovered.last_ran = host.last_ran;
  for (const auto& [instance, stored] : host.instances.durable) {
    workloads::StoredInstance found = stored;
    // A unit counts as running until systemd reports otherwise.
    const bool is_unit = !found.assignment.spec.unit.empty();
    bool running = is_unit ? found.start_time != 0 : host.processes.contains(found.pid);
    // As the agent does: it may have died between starting a process and saving its id.
    for (const auto& [pid, process] : host.processes) {
      if (running || is_unit || process.instance != instance) continue;
      if (lease_of(found.assignment.spec) == Duration{0} && process.token != found.assignment.token)
        continue;
      found.assignment.active = false;
      found.pid = pid;
      found.start_time = static_cast<std::uint64_t>(pid);
      running = true;
    }
    if (const auto seen = host.files_seen.find(instance); seen != host.files_seen.end())
      found.assignment.files_seen = seen->second;
    recovered.instances.push_back({std::move(found), running});
    const auto guard = host.guards.find(instance);
    if (guard == host.guards.end()) continue;
    recovered.instances.back().guarded_until = guard->second.until;
    if (guard->second.pause != Duration{0})
      recovered.instances.back().pause_token = guard->second.token;
  }
  return recovered;
}

void World::start(const NodeName& name) {
  const HostId id = id_of(name);
  Host& host = hosts_[id];
  CHECK(!host.node);
  trace_.add(now(), name, "** started");
  host.off = false;
  ++host.life;
  host.started = now();
  host.left_until = std::min(host.left_until, now());
  host.armed_at = kNever;
  host.busy_until = now();
  host.woken = false;
  host.options.seed = rng_.next();
  host.options.info.boot = "boot-" + std::to_string(host.life);
  const auto at_host = [&](const auto& entry) { return entry.second == id; };
  std::erase_if(gossip_addresses_, at_host);
  std::erase_if(rpc_addresses_, at_host);
  gossip_addresses_[host.options.info.gossip] = id;
  rpc_addresses_[host.options.info.rpc] = id;
  if (host.options.info.master) consensus_.started(id, host.log.durable());
  for (auto& [pid, process] : host.processes) {
    const auto stored = host.instances.durable.find(process.instance);
    process.stored_active =
        stored != host.instances.durable.end() && stored->second.assignment.active;
  }
  agent::Recovered recovered = recover(host);
  for (const auto& found : recovered.instances) {  // as resume_guards() does
    const auto guard = host.guards.find(found.stored.assignment.instance);
    if (!found.running && guard != host.guards.end() && guard->second.spec.unit.empty())
      guard->second.processes = false;
  }
  for (auto& [instance, guard] : host.guards) {
    const bool adopted = std::ranges::any_of(recovered.instances, [id = instance](const auto& one) {
      return one.running && one.stored.assignment.instance == id;
    });
    const Instant soon = local(host, now()) + failover::LeaseTimes{workloads::kLeaseMin}.guard();
    if (adopted || guard.paused || guard.until <= soon) continue;
    guard.until = soon;
    run_fencer(id, instance, ++host.fencer_rounds[instance]);
  }
  host.node = std::make_unique<agent::Node>(host.options, std::move(recovered), codec_, wall(host),
                                            local(host, now()));
  assess(id);
  resume_streams();
  read_wall_clock(id);
  carry_out(id);
}

void World::end_agent(HostId id) {
  Host& host = hosts_[id];
  if (!host.node) return;
  const auto last = host.node->view(local(host, now()));
  const auto measured =
      collector::SeriesReader().read(agent::history_families(*last, wall(host)), now());
  const auto leaderless = measured.find(agent::kLeaderlessSeries);
  host.leaderless.reset();
  // As precise as the real agent's sign of life.
  host.last_ran =
      std::chrono::floor<std::chrono::duration<std::int64_t, std::ratio<2>>>(wall(host)) +
      std::chrono::seconds(1);
  if (last->services.known()) host.services = {last->services.services, wall(host)};
  for (const auto& [node, state] : last->services.down) {
    if (host.services) host.services->down.push_back(node);
  }
  if (leaderless != measured.end()) host.leaderless = {wall(host), leaderless->second};
  host.node.reset();
  host.unit_driver.reset();
  ++host.life;
  host.ran += now() - host.started;
  host.frozen = false;
  host.leaving = false;
  host.cost = Duration::zero();
  host.inbox.clear();
  host.datagrams = 0;
  host.tick_waits = false;
  crash_disk(id);
  reset_streams(id);
  membership_.forget(id);
  services_.started(id);
  configs_.ended(id, now());
  std::fill(host.beliefs.begin(), host.beliefs.end(), std::nullopt);
  assess(id);
}

void World::kill_agent(const NodeName& name) {
  trace_.add(now(), name, "** killed");
  end_agent(id_of(name));
}

void World::kill_node(const NodeName& name) {
  kill_agent(name);
  clear_volatile_state(host(name));
}

void World::power_off(const NodeName& name) {
  trace_.add(now(), name, "** power off");
  host(name).off = true;
  end_agent(id_of(name));
  clear_volatile_state(host(name));
}

void World::leave(const NodeName& name) {
  trace_.add(now(), name, "** told to leave");
  host(name).left_until = kNever;
  ask_to_go(name, agent::LeaveRequested{});
}

void World::restart(const NodeName& name) {
  trace_.add(now(), name, "** told to restart");
  ask_to_go(name, agent::RestartRequested{});
}

void World::ask_to_go(const NodeName& name, agent::Event how) {
  Host& one = host(name);
  one.leaving = true;
  assess(id_of(name));
  arrive(id_of(name), one.life, std::move(how));
}

void World::act(HostId id, Host& host, agent::Halt& effect) {
  trace_.add(now(), names_[id], "** ends: " + effect.why);
  if (!(host.leaving && effect.exit_code == 0)) {
    halts_.push_back(names_[id] + ": " + effect.why);
  }
  if (host.probation.report.verdict == Verdict::Trying) host.probation.report = {};
  end_agent(id);
}

// Since when does the agent run undisturbed, or not answer?
void World::assess(HostId id) {
  Host& host = hosts_[id];
  const bool well = host.node && !host.frozen && !host.leaving && host.cost == Duration::zero() &&
                    !host.off && host.withheld.includes == nullptr;
  const bool dead = !host.node || host.frozen;
  if (!well) host.well_since = kNever;
  if (well && host.well_since == kNever) host.well_since = now();
  if (!dead) host.dead_since = kNever;
  if (dead && host.dead_since == kNever) host.dead_since = now();
}

// --- standing still and lagging ---

void World::freeze(const NodeName& name) {
  Host& one = host(name);
  CHECK(one.node && !one.frozen);
  trace_.add(now(), name, "** frozen");
  one.frozen = true;
  assess(id_of(name));
}

void World::thaw(const NodeName& name) {
  const HostId id = id_of(name);
  Host& one = hosts_[id];
  if (!one.node || !one.frozen) return;
  trace_.add(now(), name, "** thawed");
  one.frozen = false;
  assess(id);
  // Whether its loop turns to the timers or to the sockets first is not to be relied on.
  if (one.tick_waits && rng_.chance(50)) {
    const auto tick = std::find_if(one.inbox.begin(), one.inbox.end(), [](const auto& event) {
      return holds_alternative<agent::Tick>(event);
    });
    one.inbox.erase(tick);
    one.inbox.push_front(agent::Tick{});
  }
  begin_batch(id);
  begin_save(id);
  wake(id);
  if (one.unit_driver) at(now(), [this, id] { run_unit_driver(id); });
}

void World::slow(const NodeName& name, Duration cost) {
  trace_.add(now(), name, cost > Duration::zero() ? "** slow" : "** as fast as usual");
  host(name).cost = cost;
  assess(id_of(name));
}

void World::enqueue(Host& host, agent::Event event) {
  if (holds_alternative<agent::PacketArrived>(event)) {
    if (host.datagrams >= kDatagramsKept) return;
    ++host.datagrams;
  }
  if (holds_alternative<agent::Tick>(event) && std::exchange(host.tick_waits, true)) return;
  host.inbox.push_back(std::move(event));
}

// Goes on with what waits once the agent has time again.
void World::wake(HostId id) {
  Host& host = hosts_[id];
  if (std::exchange(host.woken, true)) return;
  at(host.busy_until, [this, id, life = host.life] {
    Host& same = hosts_[id];
    if (same.life != life) return;
    same.woken = false;
    if (now() < same.busy_until) return wake(id);
    drain(id);
  });
}

void World::drain(HostId id) {
  Host& host = hosts_[id];
  while (host.node && !host.frozen && !host.inbox.empty() && now() >= host.busy_until) {
    const agent::Event event = std::move(host.inbox.front());
    host.inbox.pop_front();
    if (holds_alternative<agent::PacketArrived>(event)) --host.datagrams;
    if (holds_alternative<agent::Tick>(event)) host.tick_waits = false;
    deliver(id, event);
  }
}

void World::fire_timer(HostId id) {
  Host& host = hosts_[id];
  if (host.frozen || now() < host.busy_until || !host.inbox.empty()) {
    return enqueue(host, agent::Tick{});
  }
  if (local(host, now()) < host.node->deadline()) return arm(id);
  deliver(id, agent::Tick{});
}

}  // namespace muster::sim
