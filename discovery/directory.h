// Keeps one agent's list of services up to date.
//
// Core; owned by Node. The coordinator sends the services and their endpoints. Gossip is faster and
// needs no masters, so a node failure that gossip reports takes effect at once, unless the fault
// may be this agent's own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/model/gossip.h"
#include "base/model/service.h"
#include "base/time.h"
#include "discovery/service_list.h"

namespace muster::discovery {

// Node failures that are at most this far apart count as one event.
inline constexpr Duration kFailureWindow = std::chrono::seconds(30);

struct StoredServices {
  Services services;
  WallTime at{};                 // when the list was stored
  std::vector<NodeName> down{};  // ServiceList::down
};

struct MemberUpdate {
  NodeName node;
  gossip::MemberState state = gossip::MemberState::Alive;
  bool was_live = false;
  // True if this agent has received nothing from any member since it began to suspect the node.
  bool in_silence = false;
  std::size_t live = 0;  // the members that are alive or suspect, including this agent
};

class Directory {
 public:
  Directory(const std::optional<StoredServices>& stored, WallTime wall);

  void on_services(const ServiceUpdate& update, WallTime wall);
  void on_nodes(const NodeUpdate& update, WallTime wall);
  void on_coordinator_lost(WallTime wall);
  void on_member(const MemberUpdate& update, WallTime wall, Instant now);
  void tick(WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] const ServiceList& list() const { return list_; }
  // The time since which no coordinator has kept the list up to date. Empty if a coordinator does
  // so, or if there is no list.
  [[nodiscard]] const std::optional<WallTime>& stale_since() const { return stale_since_; }

 private:
  struct OnNode {
    std::uint32_t return_within_ms = 0;  // the same for all endpoints of a node
    // The service name of each endpoint. Endpoints that were added together share one string.
    std::vector<std::shared_ptr<const std::string>> services;
  };

  void take(const ServiceUpdate& update, WallTime wall);
  void index(const std::string& service, const Service& was, const Service& is);
  void touch(const NodeName& node);  // marks the node and its services as changed
  void forget_failures(Instant now);
  void set_down(const NodeName& node, std::optional<gossip::MemberState> state, WallTime wall);
  // The time within which the node's agent has announced to be back; 0 if it announced no restart.
  [[nodiscard]] Duration return_within(const NodeName& node) const;
  [[nodiscard]] std::uint64_t next_index(WallTime wall) const;

  ServiceList list_;
  std::optional<ListedNodes> next_nodes_;  // incomplete while the frames of one change arrive
  std::optional<WallTime> stale_since_;
  // An index of list_.services. Endpoints without a node are left out.
  std::map<NodeName, OnNode> on_node_;
  // The failures within kFailureWindow, whether or not they have taken effect.
  std::map<NodeName, Instant> failed_;
  Instant failed_first_ = kNever;  // no entry of failed_ is older
  // Nodes that failed while their agents restart, and the time at which each failure takes effect.
  std::map<NodeName, Instant> expected_;
};

}  // namespace muster::discovery
