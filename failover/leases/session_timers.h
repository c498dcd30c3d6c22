// Which sessions and lock delays are over.
//
// Core; owned by the coordinator, control thread. It counts on the monotonic clock from when it saw
// a command applied, which is after the client sent it. A new coordinator starts every count again.
// A session ends after twice its TTL, as in Consul: Patroni asks for half of the time that it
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

// muster finds a failed node within a second, and Consul's clients expect to survive several.
// `consul lock` gives up about 11 s after a cut, and then allows its program 5 s to end. This
// counts from the verdict, which comes about a second after the cut.
inline constexpr Duration kFailedNodeGrace = std::chrono::seconds(15);

class SessionTimers {
 public:
  // This node is the coordinator from now on, and as long as this lives.
  SessionTimers(const ClusterState& state, Instant now) { on_state(state, now); }
  // After every change of the state. The cost grows with what has changed; it looks at every
  // session only when a node or a check has failed or gone.
  void on_state(const ClusterState& state, Instant now);

  // To be proposed. What the state still has a second later is due again.
  [[nodiscard]] std::optional<ExpireSessions> take_due(Instant now);
  [[nodiscard]] Instant deadline() const;  // nothing is due before it

 private:
  class Deadlines {
   public:
    void set(const std::string& name, Instant at);  // kNever: it has none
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

  // As they were last seen.
  CowMap<std::string, SessionRecord> sessions_;
  CowMap<std::string, LockDelay> lock_delays_;
  CowMap<NodeName, NodeRecord> nodes_;
  CowMap<std::string, CheckRecord> checks_;

  Deadlines ttls_;      // by session
  Deadlines failures_;  // by session: its node or one of its checks has failed
  Deadlines delays_;    // by key
};

}  // namespace muster::failover
