// Limits the memory of large responses that wait for their clients to read them.
//
// Any thread. All HTTP listeners of the process share one budget. Clients that have stopped reading
// are evicted to make room for new clients. If all are still reading, a new large response is
// refused.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>

#include "base/time.h"

namespace muster::agent {

class AnswerBudget {
 public:
  // responses up to this size are exempt
  static constexpr std::size_t kFreeBytes = std::size_t{64} << 10;
  static constexpr std::size_t kBytesMax = std::size_t{48} << 20;
  // Responses up to kSmallAnswerMax, such as /metrics, may exceed the budget by kReservedBytes, so
  // that downloads cannot lock them out.
  static constexpr std::size_t kSmallAnswerMax = std::size_t{1} << 20;
  static constexpr std::size_t kReservedBytes = std::size_t{8} << 20;
  static constexpr Duration kStalledAfter = std::chrono::seconds(1);

  class Claim;
  struct Answer {
    const void* identity = nullptr;  // a response that several clients share counts once
    std::size_t bytes = 0;
    // Makes the client's thread close the connection. Called on any thread, and only while the
    // claim exists.
    std::function<void()> evict;
  };
  // Returns null if there is no room. Pre: the budget outlives the claim.
  [[nodiscard]] std::unique_ptr<Claim> claim(Answer answer, Instant now);

 private:
  struct Reader {
    Answer answer;
    Instant read_at{};
  };
  using Readers = std::list<Reader>;
  void release(Reader& reader);  // with the mutex held

  std::mutex mutex_;
  Readers readers_;  // ordered by the time of the last read
  Readers evicted_;
  std::map<const void*, std::size_t> reader_counts_;
  std::size_t bytes_ = 0;
};

class AnswerBudget::Claim {
 public:
  Claim(AnswerBudget& budget, Readers::iterator reader) : budget_(budget), reader_(reader) {}
  ~Claim();
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;

  void on_read(Instant now);

 private:
  AnswerBudget& budget_;
  Readers::iterator reader_;
};

}  // namespace muster::agent
