// Simulates configuration: the files of instances, and the versions that agents use, refuse or
// crash on.
#include "world.h"

namespace muster::sim {

void World::act(HostId id, Host& host, agent::WriteFiles& effect) {
  auto& files = host.files[effect.instance];
  configuration::WriteResult written{.complete = true};
  for (const auto& one :
       configuration::compose(effect.spec.files, effect.pins, effect.cache, {}, plain_render)) {
    if (!one.bytes) {
      written.status = tl::unexpected(one.bytes.error());
      written.complete = written.complete && files.contains(one.name);
    } else if (std::exchange(files[one.name], **one.bytes) != **one.bytes) {
      written.changed.push_back(one.name);
    }
  }
  written.digest = fnv1a64(files_text(files)) | 1;
  post(id, host.life, options_.exec, agent::FilesWritten{effect.instance, std::move(written)});
}

void World::act(HostId id, Host& host, agent::SignalMainProcess& effect) {
  const auto process = host.processes.find(effect.pid);
  if (process == host.processes.end()) return;
  const std::string files = files_text(host.files[effect.instance]);
  configs_.signalled(id, host.life, process->second, files, now());
  process->second.files = files;
}

void World::act(HostId /*id*/, Host& host, agent::StoreConfigItems& effect) {
  for (const auto& [name, item] : effect.update.changed) host.config_items.put(name, item);
  for (const std::string& name : effect.update.gone) host.config_items.erase(name);
}

void World::act(HostId /*id*/, Host& host, configuration::SaveProbation& effect) {
  host.probation = effect;
}

void World::act(HostId id, Host& host, configuration::UseAgentsConfig& effect) {
  const AgentsConfig& config = effect.config;
  configs_.given(id, config, promoting, now());
  const bool refused = is_refused(config, names_[id]);
  post(id, host.life, host.disk.fsync,
       agent::AgentsConfigUsed{config,
                               refused ? fail(Code::InvalidArgument, "no such key") : Status()});
  if (refused) return;
  const std::uint64_t number = ++host.configs_used;
  if (behaviour_of(config) != "crashes") return;
  at(now() + rng_.below(std::chrono::seconds(25)), [this, id, number, life = host.life] {
    if (hosts_[id].life != life || hosts_[id].configs_used != number) return;
    kill_agent(names_[id]);
    at(now() + std::chrono::milliseconds(100), [this, id] {
      if (!hosts_[id].node && !hosts_[id].off) start(names_[id]);
    });
  });
}

}  // namespace muster::sim
