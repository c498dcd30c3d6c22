// Tracks the reads that the coordinator has forwarded to the node that has the data, and the
// requester of each.
//
// A core; owned by QuorumReads. Every read gets exactly one answer: the node's reply, or an error.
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
  // Shorter than the timeout in Questions, which the requesting agent uses.
  static constexpr Duration kTimeout = std::chrono::seconds(3);
  static constexpr std::size_t kOpenMax = 256;

  // `to` is the registered stream of `node`, or 0 if it has none.
  [[nodiscard]] Effect forward(const AnswerRead& asked, const NodeName& node, StreamId to,
                               const ClusterState& state, Instant now);
  // Returns nothing if this read was not sent on that stream, or if the reply is too late.
  [[nodiscard]] std::optional<Effect> on_reply(StreamId from, const rpc::ReadReply& reply);
  void on_progress(StreamId stream, Instant now);  // extends the timeouts of a slow stream
  // Repeats the reads that the node's previous stream did not answer, so that their transfer
  // continues.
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
  std::map<std::uint64_t, Open> open_;  // by ID
  std::uint64_t last_ = 0;
  Instant deadline_ = kNever;  // no later than any `until`
};

// Builds the reply to the requester of `asked`. `body` comes from packed(); an empty body means
// that no coordinator answers.
[[nodiscard]] Effect reply_to(const AnswerRead& asked, std::int32_t status, std::string body);

}  // namespace muster::agent
