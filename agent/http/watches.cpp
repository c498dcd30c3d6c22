#include "agent/http/watches.h"

#include <algorithm>
#include <chrono>

namespace muster::agent {

void Watches::Waiter::wake(bool for_change) {
  {
    const std::lock_guard lock(Awaited::mutex_);
    woken = true;
    news = news || for_change;
  }
  changed_.notify_all();
}

bool Watches::Waiter::await(Duration patience) {
  std::unique_lock lock(Awaited::mutex_);
  changed_.wait_until(lock, std::chrono::steady_clock::now() + patience,
                      [&] { return ended_ || woken; });
  return news;
}

void Watches::published(const std::shared_ptr<const View>& view) {
  const std::lock_guard lock(mutex_);
  const std::uint64_t access = changes_.access();
  changes_.observe(view);
  for (Waiter* waiter : waiters_) {
    if (changes_.news(waiter->read)) {
      waiter->wake(true);
      continue;
    }
    // So that the next look begins here.
    waiter->read.index = std::max(waiter->read.index, changes_.index(waiter->read.topic));
    if (changes_.access() != access) waiter->wake(false);
  }
}

void Watches::wake_all() {
  const std::lock_guard lock(mutex_);
  for (Waiter* waiter : waiters_) waiter->wake(false);
}

bool Watches::wait(Blocking& read, Duration patience, Waiters& server) {
  Waiter waiter(read);
  std::list<Waiter*>::iterator place;
  {
    const std::lock_guard lock(mutex_);
    if (changes_.news(read)) return true;
    place = waiters_.insert(waiters_.end(), &waiter);
  }
  bool news = false;
  if (server.add(&waiter)) {
    news = waiter.await(patience);
    server.remove(&waiter);
  }
  const std::lock_guard lock(mutex_);
  waiters_.erase(place);
  read.index = waiter.read.index;
  return news;
}

}  // namespace muster::agent
