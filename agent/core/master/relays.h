// Which reads has the coordinator passed on to the node that they are about, and who waits for
// each?
//
// A core; owned by Master. Every read ends in one answer: the node's, or one that says why not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/core/effects.h"
#include "base/model/cluster_state.h"
#include "base/model/rpc.h"
#include "base/time.h"

namespace muster::agent {

class Relays {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(3);  // less than Questions'
  static constexpr std::size_t kOpenMax = 256;

  // `to`: the registered stream of `node`; 0: it has none.
  [[nodiscard]] Effect pass_on(const AnswerRead& asked, const NodeName& node, StreamId to,
                               const ClusterState& state, Instant now);
  // Nothing: that stream was not asked this, or is too late.
  [[nodiscard]] std::optional<Effect> on_reply(StreamId from, const rpc::ReadReply& reply);
  void on_progress(StreamId stream, Instant now);  // its answers may only be slow
  // Asks again for what the node's last stream had not delivered, so that the answer continues.
  [[nodiscard]] std::vector<Effect> on_registered(const NodeName& node, StreamId stream);
  [[nodiscard]] std::vector<Effect> tick(Instant now);
  [[nodiscard]] Instant deadline() const { return open_.empty() ? kNever : deadline_; }

 private:
  struct Open {
    AnswerRead asked;
    NodeName node;
    StreamId to = 0;
    Instant since{};
    Instant until{};
  };
  std::map<std::uint64_t, Open> open_;  // by id
  std::uint64_t last_ = 0;
  Instant deadline_ = kNever;  // no `until` is earlier
};

// For whoever has asked that. `body`: as packed() makes it; empty: no coordinator answers.
[[nodiscard]] Effect reply_to(const AnswerRead& asked, std::int32_t status, std::string body);

}  // namespace muster::agent
