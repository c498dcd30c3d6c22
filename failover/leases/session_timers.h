// Decides when sessions and lock delays expire.
//
// Core; owned by the coordinator; control thread. Timers run on the monotonic clock from the moment
// a command is applied, which is after the client sent it. A new coordinator restarts all timers. A
// session expires after twice its TTL, as in Consul: Patroni requests half of the time that it
// needs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/session_commands.h"
#include "base/time.h"

namespace muster::failover {

// How long a session survives the failure of its node. muster detects a failure within a second,
// but Consul's clients expect to survive several. `consul lock` gives up about 11 s after a network
// cut, and then allows its program 5 s to exit. This time counts from when the node is declared
// failed, about a second after the cut.
inline constexpr Duration kFailedNodeGrace = std::chrono::seconds(15);

class SessionTimers {
 public:
  // This node must be the coordinator from now on, for the whole lifetime of the object.
  SessionTimers(const ClusterState& state, Instant now) { on_state(state, now); }
  // Call this after every change of the state. The cost is proportional to the changes. All
  // sessions are examined only when a node or a check has failed or was removed.
  void on_state(const ClusterState& state, Instant now);

  // Returns the command to propose. Anything that is still in the state a second later is due
  // again.
  [[nodiscard]] std::optional<ExpireSessions> take_due(Instant now);
  [[nodiscard]] Instant deadline() const;  // nothing is due before this time

 private:
  class Deadlines {
   public:
    void set(const std::string& name, Instant at);  // kNever removes the deadline
    [[nodiscard]] std::vector<std::string> take_due(Instant now);
    [[nodiscard]] Instant of(const std::string& name) const {
      const auto found = by_name_.find(name);
      return found == by_name_.end() ? kNever : found->second;
    }
    [[nodiscard]] Instant first() const { return order_.empty() ? kNever : order_.begin()->first; }

   private:
    std::map<std::string, Instant> by_name_;
    std::set<std::pair<Instant, std::string>> order_;
  };

  [[nodiscard]] bool take_failures(const ClusterState& state);

  // These maps as they were in the last on_state().
  CowMap<std::string, SessionRecord> sessions_;
  CowMap<std::string, LockDelay> lock_delays_;
  CowMap<NodeName, NodeRecord> nodes_;
  CowMap<std::string, CheckRecord> checks_;

  Deadlines ttls_;      // by session
  Deadlines failures_;  // by session: its node or one of its checks has failed
  Deadlines delays_;    // by key
};

}  // namespace muster::failover
