// Answers the lease requests in the agents' heartbeats.
//
// A core; owned by Coordinator for one term. A lease is granted only after a quorum of the masters
// has confirmed that this coordinator still leads, and that confirmation must start after the
// heartbeat arrived. Heartbeats that arrive during one confirmation share the next. A refused
// request is answered again as soon as the lease is free. failover/leases/lease_table.h makes the
// decisions.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
#include "failover/leases/lease_table.h"

namespace muster::failover {

class LeaseGrantor {
 public:
  // `own_lease` is the length of the lease on the coordinator's floating IP, which only `self` may
  // hold.
  LeaseGrantor(const ClusterState& state, NodeName self, std::uint64_t term, Duration own_lease,
               Instant now);

  // For a heartbeat of a registered agent. Returns true if the agent has released a lease.
  bool on_heartbeat(StreamId stream, const Requester& requester, const rpc::Heartbeat& beat,
                    Instant now);
  void on_heard(const NodeName& node, Instant now);  // the node's agent has registered
  void on_closed(StreamId stream);
  void on_state(const ClusterState& state);
  // A node that gets its first leased instance from now on may not have been asked to register
  // quickly. Its silence before `time` therefore does not count towards take_lapsed().
  void expect_others_by(Instant time) { others_by_ = time; }

  using Answers = std::vector<std::pair<StreamId, rpc::HeartbeatAck>>;
  // Returns true if the caller must ask a quorum for confirmation now, and then call on_confirmed()
  // once.
  [[nodiscard]] bool take_confirmation_request();
  void on_confirmed(bool leads);

  [[nodiscard]] Answers take_answers(const ClusterState& state, Instant now);
  // Returns the nodes that have sent nothing for the length of their shortest lease. Each lapse is
  // returned once.
  [[nodiscard]] std::vector<NodeName> take_lapsed(Instant now, Instant not_before = {});
  // Returns the nodes that take_lapsed() has found silent for half that time, each silence once.
  // They have reached this coordinator before.
  [[nodiscard]] std::vector<NodeName> take_overdue() { return std::exchange(overdue_, {}); }
  [[nodiscard]] Instant deadline() const { return std::min(retry_at_, lapse_check_); }

  // Also true for a node with only a standby, because a standby acts after one lease without a
  // coordinator.
  [[nodiscard]] bool needs_leases(const NodeName& node) const { return with_lease_.contains(node); }
  [[nodiscard]] const LeaseTable& table() const { return table_; }

 private:
  struct Asked {
    Requester requester;
    rpc::Heartbeat beat;
    Instant received{};
  };
  using Asks = std::map<StreamId, Asked>;

  // Leaves only the refused requests in `asked`. With `again`, the refusals were already sent, and
  // are not repeated.
  [[nodiscard]] rpc::HeartbeatAck answer(const ClusterState& state, Asked& asked, bool again,
                                         Instant now);

  NodeName self_;
  std::uint64_t term_;
  Instant began_;
  Instant own_free_at_;
  LeaseTable table_;
  Asks waiting_;     // waiting for the next confirmation
  Asks confirming_;  // waiting for the confirmation in progress
  Asks confirmed_;
  Asks refused_;
  bool confirmation_pending_ = false;
  Instant retry_at_ = kNever;  // when refused_ is tried again
  CowMap<InstanceId, Placement> seen_;
  // the lease lengths of each node's instances
  std::map<NodeName, std::multiset<Duration>> needed_;
  std::map<NodeName, Instant> heard_;  // the last contact with each node; kNever once it has lapsed
  std::map<NodeName, std::size_t> with_lease_;  // the number of instances with a lease on each node
  std::set<NodeName> in_contact_;               // heard, and not overdue since
  std::vector<NodeName> overdue_;
  Instant others_by_ = Instant::min();
  Instant lapse_check_ = kNever;
};

}  // namespace muster::failover
