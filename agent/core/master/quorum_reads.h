// Tracks the linearizable reads that wait for a quorum, and the requester of each.
//
// A core; owned by Master. Leases and alerts use such a read without reading anything: its
// completion proves that a quorum has confirmed this leader since the request.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "agent/core/effects.h"
#include "agent/core/master/relays.h"

namespace muster::agent {

class QuorumReads {
 public:
  enum class Confirmation { Leases, Alerts };

  // Both overloads return the number for RaftEngine::read(). Only the last confirmation of each
  // kind counts.
  [[nodiscard]] std::uint64_t add(AnswerRead read) {
    read.read.authorization.clear();
    reads_.emplace(++last_, std::move(read));
    return last_;
  }
  [[nodiscard]] std::uint64_t add(Confirmation kind) { return confirmations_[kind] = ++last_; }
  void end_term() { confirmations_.clear(); }

  [[nodiscard]] std::optional<Confirmation> confirmation(std::uint64_t number) const {
    for (const auto& [kind, asked] : confirmations_) {
      if (asked == number) return kind;
    }
    return std::nullopt;
  }
  [[nodiscard]] std::optional<AnswerRead> take(std::uint64_t number) {
    auto found = reads_.extract(number);
    if (!found) return std::nullopt;
    return std::move(found.mapped());
  }

  // The reads that were confirmed and then forwarded to another node.
  [[nodiscard]] Relays& relays() { return relays_; }
  [[nodiscard]] Instant deadline() const { return relays_.deadline(); }

 private:
  std::map<std::uint64_t, AnswerRead> reads_;
  std::map<Confirmation, std::uint64_t> confirmations_;
  std::uint64_t last_ = 0;
  Relays relays_;
};

}  // namespace muster::agent
