#include "identity/attempts.h"

#include <algorithm>

#include "base/error.h"
#include "base/hosts.h"

namespace muster::identity {
namespace {

// Takes one from the bucket that is full again at `full`. Zero, or how long until there is one.
Duration take(Instant& full, Instant now, unsigned burst, Duration refill) {
  const Instant begin = std::max(full, now);
  const Duration wait = begin + refill - (now + burst * refill);
  if (wait > Duration{0}) return wait;
  full = begin + refill;
  return Duration{0};
}

}  // namespace

Duration Attempts::wait(const std::string& address, Instant now) {
  const auto found = by_address_.find(client_of(address));
  if (found == by_address_.end()) return Duration{0};
  Instant full = found->second.full;
  const Duration wait = take(full, now, options_.burst, options_.refill);
  if (wait > Duration{0}) ++suppressed_;
  return wait;
}

Attempts::Failure Attempts::failed(const std::string& address, Instant now) {
  ++failures_;
  const std::string client = client_of(address);
  auto found = by_address_.find(client);
  if (found == by_address_.end()) {
    make_room();
    found = by_address_.emplace(client, Bucket{}).first;
  } else {
    by_use_.erase(found->second.used);
  }
  found->second.used = ++uses_;
  by_use_.emplace(uses_, client);
  const Duration wait = take(found->second.full, now, options_.burst, options_.refill);
  if (wait > Duration{0}) {  // and nothing is taken from the others
    ++suppressed_;
    return {wait, false};
  }
  return {wait, may_write(now)};
}

bool Attempts::may_write(Instant now) {
  return take(all_full_, now, options_.burst_of_all, options_.refill_of_all) == Duration{0};
}

void Attempts::make_room() {
  if (by_address_.size() < options_.addresses_max) return;
  CHECK(!by_use_.empty());
  by_address_.erase(by_use_.begin()->second);
  by_use_.erase(by_use_.begin());
}

}  // namespace muster::identity
