// Limits how many runs of checks overlap, and decides which waiting check is next.
//
// A core; owned by CheckRunner.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace muster::health {

class RunSlots {
 public:
  explicit RunSlots(std::size_t count) : count_(count) {}

  [[nodiscard]] bool is_full() const { return runs_.size() >= count_; }
  void take(std::uint64_t run) { runs_.insert(run); }
  void release(std::uint64_t run) { runs_.erase(run); }  // ignores a run that has no slot here

  void enqueue(std::string check, bool is_quick) {
    queued_.at(is_quick ? 1 : 0).push_back(std::move(check));
  }
  // Returns a waiting check if a slot is free.
  [[nodiscard]] std::optional<std::string> dequeue() {
    for (std::size_t tried = 0; tried < queued_.size() && !is_full(); ++tried) {
      std::deque<std::string>& queue = queued_.at(next_queue_++ % queued_.size());
      if (queue.empty()) continue;
      std::string check = std::move(queue.front());
      queue.pop_front();
      return check;
    }
    return std::nullopt;
  }

 private:
  std::size_t count_;
  std::set<std::uint64_t> runs_;
  // Slow checks and quick checks. The two queues take turns, so hanging runs delay a quick check
  // only until the next few of them end.
  std::array<std::deque<std::string>, 2> queued_;
  std::size_t next_queue_ = 0;
};

}  // namespace muster::health
