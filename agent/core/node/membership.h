// Runs this agent's side of gossip, and keeps what the agent derives from it: the history of the
// members, and their list for views.
//
// A core; owned by Node, which takes the effects of swim() and passes each change to record().
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "agent/core/events.h"
#include "agent/core/node/witness.h"
#include "api/view.h"
#include "base/rng.h"
#include "discovery/directory.h"
#include "health/membership/member_history.h"
#include "health/membership/swim.h"

namespace muster::agent {

class Membership {
 public:
  // Pre: `rng` outlives this object.
  Membership(const health::SwimOptions& options, const std::string& cluster, const NodeInfo& self,
             Rng& rng, Instant now);
  Membership(const Membership&) = delete;
  Membership& operator=(const Membership&) = delete;

  void on(const PacketArrived& event, Instant now);
  void on(const SyncArrived& event, Instant now);
  void on(const SyncEnded& event, Instant now);
  void on(const StreamPingEnded& event, Instant now);
  void advertise(const NodeInfo& self, Instant now);  // call when this node's role has changed
  // The coordinator admits only a node that it sees in gossip. So if this agent has reached the
  // coordinator but does not see it in gossip, the agent contacts its seeds at once.
  void on_registered(const NodeName& coordinator, Instant now);
  void record(const health::MemberChanged& change, Instant now);

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] discovery::MemberUpdate directory_update(const health::MemberChanged& change) const;
  // Returns the other live members that claim to be masters. Only a stream can verify the claim.
  [[nodiscard]] std::vector<rpc::MasterAddress> claimed_masters() const;
  void describe(View& view) const;

  [[nodiscard]] health::Swim& swim() { return swim_; }
  [[nodiscard]] const health::Swim& swim() const { return swim_; }
  [[nodiscard]] Witness& witness() { return witness_; }

 private:
  struct MembersShown {  // the list in the last view, and the table's state at that time
    std::shared_ptr<const MemberViews> views;
    std::uint64_t changes = 0;
    std::uint64_t digest = 0;
    std::size_t size = 0;
  };
  [[nodiscard]] std::shared_ptr<const MemberViews> member_views() const;

  NodeName name_;
  health::Swim swim_;
  Witness witness_{swim_};
  health::MemberHistory history_;
  Instant last_heard_{};  // from any other member
  std::uint64_t member_changes_ = 0;
  mutable MembersShown shown_;
};

}  // namespace muster::agent
