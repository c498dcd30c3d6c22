// The memory for large answers that wait until their clients read them.
//
// Any thread; all HTTP listeners of the process share one. Clients that have stopped reading give
// way to new ones. If all still read, a new large answer is refused.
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
  static constexpr std::size_t kFreeBytes = std::size_t{64} << 10;  // of each answer
  static constexpr std::size_t kBytesMax = std::size_t{48} << 20;
  // Answers up to that size, such as /metrics, may go so far beyond it: downloads keep none out.
  static constexpr std::size_t kSmallAnswerMax = std::size_t{1} << 20;
  static constexpr std::size_t kReservedBytes = std::size_t{8} << 20;
  static constexpr Duration kStalledAfter = std::chrono::seconds(1);

  class Claim;
  struct Answer {
    const void* identity = nullptr;  // the same bytes count once, for however many clients
    std::size_t bytes = 0;
    // Makes the client's thread close the connection. Any thread, and only while the claim exists.
    std::function<void()> evict;
  };
  // Null: there is no room. Pre: this outlives the claim.
  [[nodiscard]] std::unique_ptr<Claim> claim(Answer answer, Instant now);

 private:
  struct Reader {
    Answer answer;
    Instant read_at{};
  };
  using Readers = std::list<Reader>;
  void release(Reader& reader);  // with the mutex held

  std::mutex mutex_;
  Readers readers_;  // by when they last read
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
