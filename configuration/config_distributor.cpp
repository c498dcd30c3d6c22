#include "configuration/config_distributor.h"

#include <algorithm>

namespace muster::configuration {
namespace {

ConfigItem key_item(const ClusterState& state, const std::string& key) {
  const auto found = state.kv.find(key);
  if (found == state.kv.end()) return {};
  return {fnv1a64(*found->second.value), found->second.value};
}

}  // namespace

void ConfigDistributor::on_registered(StreamId stream, const std::vector<HeldConfigItem>& held) {
  // An agent that registers again on the same stream already has, or will soon get, everything that
  // was sent on that stream.
  if (held.empty() || clients_.contains(stream)) return;
  Client& client = clients_[stream];
  for (const HeldConfigItem& one : held) client.held[one.name] = one.stamp;
}

void ConfigDistributor::on_closed(StreamId stream) {
  const auto client = clients_.find(stream);
  if (client == clients_.end()) return;
  watch(stream, client->second, {}, {});
  clients_.erase(client);
}

bool ConfigDistributor::has_pending(StreamId stream) const {
  const auto client = clients_.find(stream);
  return client != clients_.end() && client->second.pending;
}

void ConfigDistributor::watch(StreamId stream, Client& client, std::set<std::string> keys,
                              const ClusterState& state) {
  for (const std::string& key : keys) {
    const auto [one, fresh] = watches_.try_emplace(key);
    if (fresh) one->second.value = key_item(state, key);
    one->second.streams.insert(stream);
  }
  for (const std::string& key : client.keys) {
    if (keys.contains(key)) continue;
    std::set<StreamId>& streams = watches_.at(key).streams;
    streams.erase(stream);
    if (!streams.empty()) continue;
    watches_.erase(key);
    changed_.erase(key);
  }
  client.keys = std::move(keys);
}

std::optional<ConfigItem> ConfigDistributor::item_for(const Pin& pin,
                                                      const ClusterState& state) const {
  if (pin.source != FileSource::Secret) {
    const auto content = state.contents.find(pin.sha256);
    if (content == state.contents.end()) return std::nullopt;
    return ConfigItem{fnv1a64(pin.sha256), content->second.bytes, content->second.names};
  }
  const auto secret = state.secrets.find(pin.name);
  const SecretVersion* one =
      secret == state.secrets.end() ? nullptr : version_in(secret->second, pin.version);
  if (one == nullptr) return std::nullopt;
  // The stamp does not depend on the value, so that nobody can guess the secret from it.
  const std::uint64_t stamp =
      fnv1a64(config_item_name(pin) + std::to_string(one->at.time_since_epoch().count()));
  return ConfigItem{stamp,
                    vault_ != nullptr ? vault_->secret(pin.name, *one).value_or(nullptr) : nullptr};
}

ConfigDistributor::Updates ConfigDistributor::assign(StreamId stream, const Pins& pins,
                                                     const ClusterState& state) {
  std::map<std::string, ConfigItem> needed;
  std::set<std::string> keys;
  for (const Pin& pin : pins) {
    std::optional<ConfigItem> item = item_for(pin, state);
    if (!item) continue;
    if (pin.source == FileSource::Template)
      keys.insert(item->names.keys.begin(), item->names.keys.end());
    needed.emplace(config_item_name(pin), std::move(*item));
  }
  Updates result;
  if (needed.empty() && !clients_.contains(stream)) return result;
  Client& client = clients_[stream];
  watch(stream, client, std::move(keys), state);
  for (const std::string& key : client.keys) {
    const ConfigItem& value = watches_.at(key).value;
    if (value.bytes) needed.emplace(key_item_name(key), value);
  }
  std::erase_if(client.held, [&](const auto& one) {
    if (!needed.contains(one.first)) result.after.gone.push_back(one.first);
    return !needed.contains(one.first);
  });
  std::size_t bytes = 0;
  client.pending = false;
  for (auto& [name, item] : needed) {
    const auto held = client.held.find(name);
    if (!item.bytes || (held != client.held.end() && held->second == item.stamp)) continue;
    client.pending = bytes >= kConfigUpdateBytesMax;
    if (client.pending) break;
    bytes += item.bytes->size();
    client.held[name] = item.stamp;
    result.before.changed.put(name, std::move(item));
  }
  return result;
}

void ConfigDistributor::note_changes(const ClusterState& state, WallTime wall, Instant now) {
  const std::uint64_t since = std::exchange(index_, state.index);
  if (watches_.empty() || since == state.index) return;
  const auto note = [&](const std::string& prefix, bool exact) {
    for (auto one = watches_.lower_bound(prefix); one != watches_.end(); ++one) {
      if (exact ? one->first != prefix : !one->first.starts_with(prefix)) break;
      one->second.debouncer.on_change(now);
      if (changed_.insert(one->first).second) one->second.changed_at = wall;
    }
  };
  if (since < state.kv_changes_from) return note("", false);
  for (auto change = state.kv_changes.rbegin(); change != state.kv_changes.rend(); ++change) {
    if (change->index <= since) break;
    note(change->key, !change->prefix);
  }
}

std::vector<std::pair<StreamId, ConfigUpdate>> ConfigDistributor::take_keys(
    const ClusterState& state, WallTime wall, Instant now) {
  note_changes(state, wall, now);
  std::vector<std::pair<StreamId, ConfigUpdate>> result;
  std::map<StreamId, ConfigUpdate> updates;
  std::map<StreamId, std::size_t> bytes;  // size of each entry in `updates`
  std::erase_if(changed_, [&](const std::string& key) {
    Watch& one = watches_.at(key);
    if (now < one.debouncer.due()) return false;
    one.debouncer.on_forwarded(now);
    one.value = key_item(state, key);
    const std::string name = key_item_name(key);
    for (const StreamId stream : one.streams) {
      std::map<std::string, std::uint64_t>& held = clients_.at(stream).held;
      if (one.value.bytes) {
        if (std::exchange(held[name], one.value.stamp) == one.value.stamp) continue;
        if (bytes[stream] >= kConfigUpdateBytesMax) {  // all keys together may not fit in one frame
          result.emplace_back(stream, std::exchange(updates[stream], {}));
          bytes[stream] = 0;
        }
        bytes[stream] += one.value.bytes->size();
        updates[stream].changed.put(name, one.value);
      } else {
        if (held.erase(name) == 0) continue;
        updates[stream].gone.push_back(name);
      }
      updates[stream].at = one.changed_at;
    }
    return true;
  });
  result.insert(result.end(), updates.begin(), updates.end());
  return result;
}

Instant ConfigDistributor::deadline() const {
  Instant next = kNever;
  for (const std::string& key : changed_) next = std::min(next, watches_.at(key).debouncer.due());
  return next;
}

}  // namespace muster::configuration
