// Tracks the leadership transfers that this node has forwarded to a coordinator, and answers the
// client with the new leader.
//
// A core; owned by ClientRequests. The old coordinator replies if it can. This node may lose its
// stream first, because that master is no longer the coordinator. The next leader is then the
// answer.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/core/effects.h"
#include "base/model/rpc.h"
#include "base/time.h"

namespace muster::agent {

class HandOvers {
 public:
  // Call when message `id` was sent to coordinator `from` for the client's `request`. `to` is empty
  // if any master may take over.
  void sent(std::uint64_t id, std::uint64_t request, NodeName from, NodeName to,
            Instant give_up_at);
  [[nodiscard]] bool waits_for(std::uint64_t id) const { return asked_.contains(id); }
  // Pre: waits_for(reply.id).
  [[nodiscard]] Effect answer(const rpc::WriteReply& reply);
  // Call when this node has registered with coordinator `leader`.
  [[nodiscard]] std::vector<Effect> led_by(const NodeName& leader);
  [[nodiscard]] std::vector<Effect> tick(Instant now);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Asked {
    std::uint64_t request;
    NodeName from;
    NodeName to;
    Instant give_up_at;
  };
  std::map<std::uint64_t, Asked> asked_;
};

// The reply to the client once `leader` leads. `wanted` is the requested master; empty means any.
[[nodiscard]] Result<Outcome> handed_over(const NodeName& leader, const NodeName& wanted);

}  // namespace muster::agent
