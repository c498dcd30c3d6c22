#include "base/io/posix_lane.h"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace muster {
namespace {

using Clock = std::chrono::steady_clock;
constexpr int kThreadsMax = 256;
constexpr int kHurriedMax = 10;

}  // namespace

struct PosixLane::State {
  explicit State(Duration after) : overtaken_after(after) {}

  const Duration overtaken_after;
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<Work> queue;
  std::uint64_t begun = 0;      // number of tasks started
  Clock::time_point free_at{};  // when the next task may start
  int idle = 1;
  int busy = 0;
  bool closed = false;
};

PosixLane::PosixLane(Duration overtaken_after) : state_(std::make_shared<State>(overtaken_after)) {
  std::thread([state = state_] { serve(state); }).detach();
}

void PosixLane::run(Work work) {
  const std::lock_guard lock(state_->mutex);
  if (state_->closed) return;
  state_->queue.push_back(std::move(work));
  state_->changed.notify_all();
}

void PosixLane::close(Duration most) {
  std::deque<Work> dropped;
  std::unique_lock lock(state_->mutex);
  if (state_->closed) return;
  state_->changed.wait_for(lock, most, [&] { return state_->queue.empty() && state_->busy == 0; });
  state_->closed = true;
  dropped.swap(state_->queue);
  state_->changed.notify_all();
}

void PosixLane::serve(const std::shared_ptr<State>& state) {
  std::unique_lock lock(state->mutex);
  while (!state->closed && state->idle <= 2) {
    if (state->queue.empty()) {
      state->changed.wait(lock);
      continue;
    }
    if (const Clock::time_point free_at = state->free_at; Clock::now() < free_at) {
      state->changed.wait_until(lock, free_at);
      continue;
    }
    Work work = std::move(state->queue.front());
    state->queue.pop_front();
    const std::uint64_t number = ++state->begun;
    state->free_at = Clock::now() + state->overtaken_after / std::min(state->busy + 1, kHurriedMax);
    const bool needs_spare = state->idle == 1 && state->busy < kThreadsMax;
    ++state->busy;
    if (!needs_spare) --state->idle;
    lock.unlock();
    try {
      if (needs_spare) std::thread([state] { serve(state); }).detach();
    } catch (const std::system_error&) {  // the next task tries again
      const std::lock_guard again(state->mutex);
      --state->idle;
    }
    Finish finish = std::exchange(work, nullptr)();
    lock.lock();
    if (finish && !state->closed) finish();
    finish = nullptr;
    if (number == state->begun) state->free_at = {};
    --state->busy;
    ++state->idle;
    state->changed.notify_all();
  }
  --state->idle;
}

}  // namespace muster
