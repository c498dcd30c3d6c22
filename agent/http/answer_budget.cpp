#include "agent/http/answer_budget.h"

#include <algorithm>
#include <utility>

namespace muster::agent {

std::unique_ptr<AnswerBudget::Claim> AnswerBudget::claim(Answer answer, Instant now) {
  // Cap the counted size, so that any response fits and the largest leaves room for others.
  answer.bytes = std::min(answer.bytes, kBytesMax / 2);
  const std::size_t limit = kBytesMax + (answer.bytes <= kSmallAnswerMax ? kReservedBytes : 0);
  const std::lock_guard lock(mutex_);
  if (!reader_counts_.contains(answer.identity)) {
    while (bytes_ + answer.bytes > limit) {
      Reader& slowest = readers_.front();
      if (now - slowest.read_at < kStalledAfter) return nullptr;
      release(slowest);
      std::exchange(slowest.answer.evict, nullptr)();
      evicted_.splice(evicted_.end(), readers_, readers_.begin());
    }
    bytes_ += answer.bytes;
  }
  ++reader_counts_[answer.identity];
  return std::make_unique<Claim>(*this, readers_.insert(readers_.end(), {std::move(answer), now}));
}

void AnswerBudget::release(Reader& reader) {
  if (--reader_counts_.at(reader.answer.identity) != 0) return;
  reader_counts_.erase(reader.answer.identity);
  bytes_ -= reader.answer.bytes;
}

AnswerBudget::Claim::~Claim() {
  const std::lock_guard lock(budget_.mutex_);
  const bool is_evicted = reader_->answer.evict == nullptr;
  if (!is_evicted) budget_.release(*reader_);
  (is_evicted ? budget_.evicted_ : budget_.readers_).erase(reader_);
}

void AnswerBudget::Claim::on_read(Instant now) {
  const std::lock_guard lock(budget_.mutex_);
  if (reader_->answer.evict == nullptr) return;
  reader_->read_at = now;
  budget_.readers_.splice(budget_.readers_.end(), budget_.readers_, reader_);
}

}  // namespace muster::agent
