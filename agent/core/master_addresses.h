// Decides whether a master is reached at another address than the one in Raft's configuration.
//
// A core; owned by Electorate. Gossip alone cannot distinguish a master that has moved from its
// clone behind a partition, and answering both could make two quorums. A gossiped address is
// therefore used only if something else supports it, and only until Raft has recorded the move.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/model/rpc.h"

namespace muster::agent {

class MasterAddresses {
 public:
  using ByName = std::map<NodeName, Address>;

  explicit MasterAddresses(ByName configured) : configured_(std::move(configured)) {}

  // The other masters that are alive in gossip. Returns false if nothing has changed.
  bool set_gossiped(const std::vector<rpc::MasterAddress>& masters);
  [[nodiscard]] const ByName& gossiped() const { return gossiped_; }
  // The coordinator's list. Returns false if nothing has changed.
  bool set_reported(const std::vector<rpc::MasterAddress>& masters);
  // muster.yaml may be out of date, so it counts only until this master has had a leader.
  void on_leader() { configured_.clear(); }

  // Replaces the recorded address of each master that has moved. Its gossiped address must also be
  // the reported or the configured one, unless `trusts_gossip`.
  void apply(ByName& masters, bool trusts_gossip);

 private:
  ByName configured_;
  ByName gossiped_;
  ByName reported_;
  ByName followed_;  // the addresses in use that differ from the recorded ones
};

}  // namespace muster::agent
