// Who leads after a hand-over that this node asked another one for?
//
// A core; owned by Node. The coordinator that is asked says so if it can. Whoever asked may lose it
// before: it is out of office then, and whoever leads next is the answer.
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
  // The question `id` went to coordinator `from` for `request`; `to`: empty if anybody may lead.
  void sent(std::uint64_t id, std::uint64_t request, NodeName from, NodeName to,
            Instant give_up_at);
  [[nodiscard]] bool waits_for(std::uint64_t id) const { return asked_.contains(id); }
  // Pre: waits_for(reply.id).
  [[nodiscard]] Effect answer(const rpc::WriteReply& reply);
  // This node is registered with coordinator `leader`.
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

// What the client hears when `leader` leads; `wanted`: as `to` above.
[[nodiscard]] Result<Outcome> handed_over(const NodeName& leader, const NodeName& wanted);

}  // namespace muster::agent
