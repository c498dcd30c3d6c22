// How does one of the server's threads wait for what another thread answers?
//
// A part of agent/http/civetweb_server.h. A Slot is shared by both sides: the one that gives may
// come after the one that waited is gone. Waiters ends them all when the server stops, and
// counts the requests in progress.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

#include "api/transfer_time.h"
#include "base/time.h"

namespace muster::agent {

// Something that a thread waits for.
class Awaited {
 public:
  Awaited() = default;
  virtual ~Awaited() = default;
  Awaited(const Awaited&) = delete;
  Awaited& operator=(const Awaited&) = delete;

  // Nobody will give it any more.
  void end() {
    {
      const std::lock_guard lock(mutex_);
      ended_ = true;
    }
    changed_.notify_all();
  }

 protected:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool ended_ = false;
};

template <class Value>
class Slot : public Awaited {
 public:
  // Only the first one counts.
  void put(Value value) {
    {
      const std::lock_guard lock(mutex_);
      if (!value_) value_ = std::move(value);
    }
    changed_.notify_all();
  }
  // Nothing after `patience`, or when it was ended.
  std::optional<Value> take(Duration patience) {
    std::unique_lock lock(mutex_);
    changed_.wait_until(lock, std::chrono::steady_clock::now() + patience,
                        [&] { return ended_ || value_; });
    return std::move(value_);
  }

 private:
  std::optional<Value> value_;
};

class Waiters {
 public:
  // Waits for the value that `ask` has somebody put into the slot that it is given.
  // After `patience` it goes on while `waits_longer` says so, for kSlowAnswerMax at most.
  template <class Value, class Ask>
  std::optional<Value> wait(Duration patience, Ask ask,
                            const std::function<bool()>& waits_longer = {}) {
    const auto slot = std::make_shared<Slot<Value>>();
    if (!add(slot.get())) return std::nullopt;
    ask(slot);
    auto value = slot->take(patience);
    constexpr Duration kStep = std::chrono::seconds(1);
    for (Duration waited{0}; !value && waited < kSlowAnswerMax; waited += kStep) {
      if (!waits_longer || !waits_longer() || stopping()) break;
      value = slot->take(kStep);
    }
    remove(slot.get());
    return value;
  }
  // For those that wait in their own way. False: the server stops, do not wait.
  bool add(Awaited* awaited) {
    const std::lock_guard lock(mutex_);
    if (stopping_) return false;
    waiting_.insert(awaited);
    return true;
  }
  void remove(Awaited* awaited) {
    const std::lock_guard lock(mutex_);
    waiting_.erase(awaited);
  }

  // RequestInProgress calls both.
  void begin_request() {
    const std::lock_guard lock(mutex_);
    ++in_progress_;
  }
  void end_request() {
    {
      const std::lock_guard lock(mutex_);
      --in_progress_;
      if (!stopping_) return;
    }
    request_ended_.notify_all();
  }
  // Ends every wait; returns when the requests have their answers, or after `patience`.
  void stop(Duration patience) {
    std::unique_lock lock(mutex_);
    stopping_ = true;
    for (Awaited* awaited : waiting_) awaited->end();
    request_ended_.wait_until(lock, std::chrono::steady_clock::now() + patience,
                              [&] { return in_progress_ == 0; });
  }
  [[nodiscard]] bool stopping() {
    const std::lock_guard lock(mutex_);
    return stopping_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable request_ended_;
  std::set<Awaited*> waiting_;
  bool stopping_ = false;
  int in_progress_ = 0;
};

class RequestInProgress {
 public:
  explicit RequestInProgress(Waiters& waiters) : waiters_(waiters) { waiters_.begin_request(); }
  ~RequestInProgress() { waiters_.end_request(); }
  RequestInProgress(const RequestInProgress&) = delete;
  RequestInProgress& operator=(const RequestInProgress&) = delete;

 private:
  Waiters& waiters_;
};

}  // namespace muster::agent
