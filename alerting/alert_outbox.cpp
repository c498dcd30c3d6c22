#include "alerting/alert_outbox.h"

#include <algorithm>
#include <iterator>

namespace muster::alerting {
namespace {

bool is_full_note(const CommandBody& body) {
  const auto* note = get_if<RecordNotification>(&body);
  return note != nullptr && note->fingerprints.size() == AlertOutbox::kNotedAtOnceMax;
}

void move_flows(std::vector<std::uint64_t>& from, std::vector<std::uint64_t>& to) {
  to.insert(to.end(), from.begin(), from.end());
  from.clear();
}

}  // namespace

void AlertOutbox::add_changes(std::vector<ChangeAlerts> changes) {
  for (ChangeAlerts& change : changes) add(std::move(change));
}

// Splits a large note into several commands, with two exceptions. A note about resolved
// notifications stays whole: if only half of it were written, the next coordinator would send the
// rest under a different idempotency key. A note about a failure stays whole because it is one
// event.
void AlertOutbox::add_in_parts(RecordNotification note) {
  const bool whole =
      note.what == NotificationStep::Finished || note.what == NotificationStep::Failed;
  if (whole || note.fingerprints.empty()) return add(std::move(note));
  std::vector<std::string> all = std::exchange(note.fingerprints, {});
  for (auto next = std::move_iterator(all.begin()); next.base() != all.end();) {
    const auto first = next;
    next += std::min<std::ptrdiff_t>(kNotedAtOnceMax, all.end() - next.base());
    RecordNotification part = note;
    part.fingerprints.assign(first, next);
    add(std::move(part));
  }
}

void AlertOutbox::release_if_empty() {
  if (empty()) move_flows(held_, ready_);
}

void AlertOutbox::release_unwritten(Instant now) {
  if (write_) move_flows(write_->flows, ready_);
  move_flows(held_, ready_);
  write_at_ = now + kWriteAgain;
}

// A write ends after the first RecordNotification that has kNotedAtOnceMax alerts. The held flows
// wait for the write that empties the queue.
std::vector<CommandBody> AlertOutbox::start_write(Instant now) {
  if (empty()) return {};
  const auto end = std::next(std::find_if(queue_.begin(), std::prev(queue_.end()), is_full_note));
  write_ = Write{static_cast<std::size_t>(end - queue_.begin()), {}, now};
  if (end == queue_.end()) write_->flows = std::exchange(held_, {});
  return {queue_.begin(), end};
}

std::optional<Instant> AlertOutbox::finish_write(bool written, Instant now) {
  if (!write_) return std::nullopt;
  Write done = *std::exchange(write_, std::nullopt);
  failed_ = !written;
  move_flows(done.flows, written ? ready_ : held_);
  if (!written) {
    write_at_ = now + kWriteAgain;
    return std::nullopt;
  }
  const auto end = queue_.begin() + static_cast<std::ptrdiff_t>(done.commands);
  for (auto one = queue_.begin(); one != end; ++one) {
    if (const auto* change = get_if<ChangeAlerts>(&*one))
      resolved_.insert(resolved_.end(), change->ended.begin(), change->ended.end());
  }
  queue_.erase(queue_.begin(), end);
  return done.at;
}

}  // namespace muster::alerting
