// What holds leased copies apart in the world beside their agents, and who sees whether they are.
//
// No host checks for a duplicate before it takes an address: the lease alone has to do.
#include <utility>

#include "world.h"

namespace muster::sim {
namespace {

constexpr Duration kAddressTakes = std::chrono::milliseconds(150);

}  // namespace

// It begins to run, or is promoted.
void World::check_only(HostId id, const Process& process, std::uint64_t token) {
  const std::string which = "instance " + std::to_string(process.instance) + " of " +
                            process.workload + " on " + names_[id];
  trace_.add(now(), names_[id], "** " + which + " acts with token " + std::to_string(token));
  for (HostId there = 0; there < hosts_.size(); ++there) {
    for (const auto& [pid, other] : hosts_[there].processes) {
      if (other.workload != process.workload || pid == process.pid) continue;
      if (!other.exclusive && !other.promoted) continue;
      violations_.add({now(),
                       "never two exclusive or active copies",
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

void World::lose_everything(Host& host) {
  host.processes.clear();
  host.guards.clear();
  host.files.clear();
  host.files_seen.clear();
  host.supplies.clear();
  host.addresses.clear();
}

void World::act(HostId id, Host& host, agent::Guard& effect) {
  const InstanceId instance = effect.instance;
  if (host.guards.insert_or_assign(instance, std::move(effect)).second) run_fencer(id, instance);
}

void World::act(HostId /*id*/, Host& host, agent::Unguard& effect) {
  host.guards.erase(effect.instance);
}

void World::run_fencer(HostId id, InstanceId instance) {
  Host& host = hosts_[id];
  const auto guard = host.guards.find(instance);
  if (guard == host.guards.end()) return;
  const failover::LeaseTimes times{instance == 0 ? kLeaseUsual : lease_of(guard->second.spec)};
  const Instant due =
      guard->second.until + (options_.without_margin ? times.lease - times.guard() : Duration{0});
  if (local(host, now()) < due) {
    return at(global(host, due), [this, id, instance] { run_fencer(id, instance); });
  }
  trace_.add(now(), names_[id], "** the second fencer ends instance " + std::to_string(instance));
  for (const auto& [pid, process] : host.processes) {
    if (process.instance == instance && guard->second.processes)
      end_process(id, pid, rng_.below(kEndTakes), "signal 9");
  }
  host.addresses.erase(instance);
  host.guards.erase(guard);
}

void World::act(HostId id, Host& host, agent::HoldAddress& effect) {
  Floating& address = host.addresses[effect.instance];
  address.ip = effect.address.ip;
  address.until = effect.until;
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
  if (!address.added) {
    for (const NodeName& other : holders_of(address.ip)) {
      violations_.add({now(),
                       "never two hosts with one address",
                       names_[id] + " takes " + address.ip + ", which " + other + " has",
                       {names_[id], other}});
    }
  }
  address.added = true;
  arrive(id, life, agent::AddressChanged{instance});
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
