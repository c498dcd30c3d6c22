// Whose handshake goes on next, when more wait than can be computed?
//
// A core. Those that have begun go first, so that a crowd is served one by one instead of all being
// served too late; but every fourth turn is for one that has not, so that those who begin and begin
// again keep nobody out. In a long line, most turns go to the last one: the first is about to give
// up, and the work for it would be lost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

namespace muster::agent {

class StepQueue {
 public:
  using Id = std::uint64_t;
  static constexpr unsigned kTurns = 4;
  static constexpr std::size_t kShortLine = 32;

  void push(Id id, bool begun) { (begun ? begun_ : fresh_).push_back(id); }
  // Nothing: nobody waits.
  [[nodiscard]] std::optional<Id> next() {
    const bool fresh = begun_.empty() || (!fresh_.empty() && ++turn_ % kTurns == 0);
    std::deque<Id>& from = fresh ? fresh_ : begun_;
    if (from.empty()) return std::nullopt;
    const bool takes_last = fresh && fresh_.size() > kShortLine && ++long_turn_ % kTurns != 0;
    const Id id = takes_last ? from.back() : from.front();
    takes_last ? from.pop_back() : from.pop_front();
    return id;
  }

 private:
  std::deque<Id> fresh_;
  std::deque<Id> begun_;
  unsigned turn_ = 0;
  unsigned long_turn_ = 0;
};

}  // namespace muster::agent
