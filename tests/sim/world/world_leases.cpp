// Simulates floating IPs and the second fencer, which pauses or kills an instance whose lease has
// expired even if its agent hangs. Checks that two leased instances are never active at once.
//
// A simulated host probes for a duplicate address only if its lease does not prove that the address
// is free. Otherwise the lease alone must prevent duplicates.
#include <utility>

#include "world.h"

namespace muster::sim {
namespace {

constexpr Duration kAddressTakes = std::chrono::milliseconds(150);

}  // namespace

// Called when the process starts, is promoted or is thawed.
void World::check_sole_holder(HostId id, Process& process, std::uint64_t token) {
  process.acts_with = token;
  const std::string which = "instance " + std::to_string(process.instance) + " of " +
                            process.workload + " on " + names_[id];
  trace_.add(now(), names_[id], "** " + which + " acts with token " + std::to_string(token));
  for (HostId there = 0; there < hosts_.size(); ++there) {
    for (const auto& [pid, other] : hosts_[there].processes) {
      if (other.workload != process.workload || pid == process.pid) continue;
      if ((!other.exclusive && !other.promoted) || other.paused_since != kNever) continue;
      violations_.add({now(),
                       "never two exclusive or active instances",
                       which + " begins beside instance " + std::to_string(other.instance) +
                           " on " + names_[there],
                       {names_[id], names_[there]}});
    }
  }
  const std::uint64_t highest = std::exchange(tokens_[process.workload], token);
  if (token >= highest) return;
  violations_.add({now(),
                   "fencing tokens only grow",
                   which + " has " + std::to_string(token) + " after " + std::to_string(highest),
                   {names_[id]}});
}

void World::clear_volatile_state(Host& host) {
  host.processes.clear();
  host.guards.clear();
  host.files.clear();
  host.files_seen.clear();
  host.config_items.clear();
  host.addresses.clear();
  host.systemd.reset();
  host.unit_owners.clear();
  // The agent's store forgets the processes of an earlier boot. Only a unit is taken for running
  // without a look at its process.
  for (auto& [instance, stored] : host.instances.durable) {
    stored.may_be_active = stored.assignment.owes_demote = false;
    if (stored.assignment.spec.unit.empty()) continue;
    stored.ran_before_reboot = std::exchange(stored.pid, 0) != 0 || stored.ran_before_reboot;
    stored.start_time = 0;
    stored.post_start_due = false;
  }
}

void World::act(HostId id, Host& host, agent::Guard& effect) {
  const InstanceId instance = effect.instance;
  const bool holds = !effect.paused && local(host, now()) < effect.until && effect.token != 0;
  for (auto& [pid, process] : host.processes) {
    if (process.instance != instance) continue;
    // To the next agent, a guard of a member's onRelease looks like a guard of the member.
    if (holds && (effect.processes || effect.spec.group)) process.guarded_at = now();
    if (!effect.processes) continue;
    if (holds) process.was_pausable = effect.pause != Duration{0};
    if (effect.paused) pause(id, process);
    if (!holds || effect.stays_frozen || process.killed ||
        std::exchange(process.paused_since, kNever) == kNever)
      continue;
    check_sole_holder(id, process, process.acts_with);
  }
  if (effect.processes && !effect.spec.unit.empty()) supersede_unit_guards(host, effect);
  const auto before = host.guards.find(instance);
  const bool sooner = before == host.guards.end() || effect.until < before->second.until ||
                      before->second.until <= local(host, now());
  host.guards.insert_or_assign(instance, std::move(effect));
  if (sooner) run_fencer(id, instance, ++host.fencer_rounds[instance]);
}

void World::act(HostId /*id*/, Host& host, agent::Unguard& effect) {
  host.guards.erase(effect.instance);
}

void World::pause(HostId id, Process& process) {
  if (process.paused_since != kNever) return;
  process.paused_since = now();
  trace_.add(now(), names_[id], "** instance " + std::to_string(process.instance) + " is paused");
}

void World::run_fencer(HostId id, InstanceId instance, std::uint64_t round) {
  Host& host = hosts_[id];
  const auto found = host.guards.find(instance);
  if (found == host.guards.end() || host.fencer_rounds[instance] != round) return;
  const agent::Guard& guard = found->second;
  const auto again = [&](Instant when) {
    at(global(host, when), [this, id, instance, round] { run_fencer(id, instance, round); });
  };
  const failover::LeaseTimes times{instance == 0 ? kDefaultLeaseDuration : lease_of(guard.spec)};
  const Instant due =
      guard.until + (options_.without_margin ? times.lease - times.guard() : Duration{0});
  if (local(host, now()) < due) return again(due);
  host.addresses.erase(instance);
  const bool is_unit = guard.processes && !guard.spec.unit.empty();
  // A unit whose main process has ended cannot be paused: its next process would not be frozen.
  const bool pauses =
      local(host, now()) < due + guard.pause && (!is_unit || host.processes.contains(guard.pid));
  if (!pauses)
    trace_.add(now(), names_[id], "** the second fencer ends instance " + std::to_string(instance));
  if (is_unit && !pauses) fence_unit(id, guard);
  for (auto& [pid, process] : host.processes) {
    if (process.instance != instance || !guard.processes) continue;
    if (pauses) pause(id, process);
    if (pauses || is_unit) continue;
    check_end(id, process, agent::Signal::Kill);
    process.killed = true;
    end_process(id, pid, rng_.below(kEndTakes), "signal 9");
  }
  if (pauses) return again(due + guard.pause);
  host.guards.erase(found);
}

// Breaks the protocol on purpose, for WorldOptions::thaws_unconfirmed.
void World::forge_confirmations(const Host& host, rpc::HeartbeatAck& ack) {
  for (const auto& [instance, guard] : host.guards) {
    if (guard.paused) ack.leases.push_back({instance, "", false, guard.token});
  }
}

void World::act(HostId id, Host& host, agent::HoldAddress& effect) {
  Floating& address = host.addresses[effect.instance];
  address.ip = effect.address.ip;
  address.until = effect.until;
  address.detection = effect.detection;
  if (std::exchange(address.life, host.life) == host.life && address.added) return;
  at(now() + (address.added ? Duration{0} : kAddressTakes),
     [this, id, life = host.life, instance = effect.instance] { add_address(id, life, instance); });
}

void World::add_address(HostId id, std::uint64_t life, InstanceId instance) {
  Host& host = hosts_[id];
  const auto found = host.addresses.find(instance);
  if (host.life != life || host.frozen || found == host.addresses.end()) return;
  Floating& address = found->second;
  if (local(host, now()) >= address.until) return;
  using Detection = agent::HoldAddress::Detection;
  using State = agent::AddressChanged::State;
  if (!address.added && address.detection != Detection::Delays) {
    const auto answers = [&](const NodeName& other) { return mutual(id, id_of(other)); };
    if (std::ranges::any_of(holders_of(address.ip), answers))
      return arrive(
          id, life,
          agent::AddressChanged{instance, State::Waiting, "another host answers", address.ip});
    if (address.detection == Detection::Only)
      return arrive(id, life, agent::AddressChanged{instance, State::Free, "", address.ip});
  } else if (!address.added) {
    for (const NodeName& other : holders_of(address.ip)) {
      violations_.add({now(),
                       "never two hosts with one address",
                       names_[id] + " takes " + address.ip + ", which " + other + " has",
                       {names_[id], other}});
    }
  }
  address.added = true;
  arrive(id, life, agent::AddressChanged{.instance = instance, .ip = address.ip});
}

void World::act(HostId /*id*/, Host& host, agent::DropAddress& effect) {
  host.addresses.erase(effect.instance);
}

std::vector<NodeName> World::holders_of(const std::string& ip) const {
  std::vector<NodeName> holders;
  for (HostId id = 0; id < hosts_.size(); ++id) {
    for (const auto& [instance, address] : hosts_[id].addresses) {
      if (address.added && address.ip == ip) holders.push_back(names_[id]);
    }
  }
  return holders;
}

}  // namespace muster::sim
