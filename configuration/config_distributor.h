// Decides which config items the coordinator sends to each agent for the files of its instances,
// and when.
//
// Core; one for each term. An agent gets only the items that its instances refer to and that it
// does not have yet.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
#include "configuration/debouncer.h"
#include "configuration/vault.h"

namespace muster::configuration {

// The limit for one update to one agent. The remaining items follow in later updates.
inline constexpr std::size_t kConfigUpdateBytesMax = std::size_t{8} << 20;

class ConfigDistributor {
 public:
  // `vault` is null if secrets must not be sent. Otherwise it must outlive this object.
  explicit ConfigDistributor(const Vault* vault) : vault_(vault) {}

  void on_registered(StreamId stream, const std::vector<HeldConfigItem>& held);
  void on_closed(StreamId stream);

  struct Updates {
    ConfigUpdate before;  // send this before the assignments, and `after` after them
    ConfigUpdate after;
  };
  // Sets the pins of the agent's assignments, and returns the updates to send. `pins` may be in any
  // order, and may have duplicates.
  [[nodiscard]] Updates assign(StreamId stream, const Pins& pins, const ClusterState& state);
  // Whether assign() would return more items for the same pins.
  [[nodiscard]] bool has_pending(StreamId stream) const;

  // Returns the debounced updates for keys that have changed. Costs nothing while no template
  // refers to a key.
  [[nodiscard]] std::vector<std::pair<StreamId, ConfigUpdate>> take_keys(const ClusterState& state,
                                                                         WallTime wall,
                                                                         Instant now);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Client {
    std::map<std::string, std::uint64_t> held;
    std::set<std::string> keys;
    bool pending = false;
  };
  struct Watch {
    std::set<StreamId> streams;
    ConfigItem value;  // as last sent; has no bytes if the key does not exist
    Debouncer debouncer;
    WallTime changed_at{};
  };
  void watch(StreamId stream, Client& client, std::set<std::string> keys,
             const ClusterState& state);
  void note_changes(const ClusterState& state, WallTime wall, Instant now);
  // Returns nothing if the item does not exist. The item has no bytes if this master cannot provide
  // them.
  [[nodiscard]] std::optional<ConfigItem> item_for(const Pin& pin, const ClusterState& state) const;

  const Vault* vault_;
  std::map<StreamId, Client> clients_;
  std::map<std::string, Watch> watches_;
  std::set<std::string> changed_;  // watched keys whose change is not sent yet
  std::uint64_t index_ = 0;        // index of the last state examined for changes
};

}  // namespace muster::configuration
