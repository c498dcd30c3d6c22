// Remembers which cluster this node belongs to and where its masters are, also across restarts.
//
// A core; owned by Node. With the saved masters, an agent finds its cluster even if all configured
// masters are gone. It also tries masters that announce themselves.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/node/effect_queue.h"
#include "agent/core/node/session.h"
#include "discovery/announcements.h"

namespace muster::agent {

class KnownCluster {
 public:
  // `id` and `masters` are the saved values. Pre: `session` and `effects` outlive this object.
  KnownCluster(std::string name, std::string id, std::vector<rpc::MasterAddress> masters,
               Session& session, EffectQueue& effects)
      : name_(std::move(name)),
        id_(std::move(id)),
        masters_(std::move(masters)),
        session_(session),
        effects_(effects) {}

  // Saves the ID and returns true if the ID is new.
  [[nodiscard]] bool learn_id(const std::string& id);
  void learn_masters(const std::vector<rpc::MasterAddress>& masters);
  // Makes the session try the announced masters of cluster `id`, unless the agent is registered.
  void on_announced(const std::vector<discovery::Announcement>& found, const std::string& id,
                    Instant now);
  // Returns true if an announced master was tried since the last call.
  [[nodiscard]] bool take_tried_announced() { return std::exchange(tried_announced_, false); }

  [[nodiscard]] const std::string& id() const { return id_; }  // empty if none is known yet
  [[nodiscard]] const std::vector<rpc::MasterAddress>& masters() const { return masters_; }
  // Like Config::seeds(), but adds the last known masters to `configured`.
  [[nodiscard]] std::vector<Address> seeds(std::vector<Address> configured,
                                           std::uint16_t gossip_port) const;

 private:
  std::string name_;
  std::string id_;
  std::vector<rpc::MasterAddress> masters_;
  Session& session_;
  EffectQueue& effects_;
  discovery::Announcements announcements_;
  bool tried_announced_ = false;
};

}  // namespace muster::agent
