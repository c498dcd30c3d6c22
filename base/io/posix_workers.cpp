#include "base/io/posix_workers.h"

#include <string>
#include <system_error>
#include <utility>

namespace muster {

PosixWorkers::~PosixWorkers() {
  const std::lock_guard lock(mutex_);
  ending_ = true;
  for (Worker& one : idle_) one.woken.notify_one();
}

Status PosixWorkers::run(std::function<void()> work) {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) {
    const auto fresh = idle_.emplace(idle_.begin());
    try {
      fresh->thread = std::jthread([this, fresh] { serve(fresh); });
    } catch (const std::system_error& error) {
      idle_.clear();
      return fail(Code::Exhausted, std::string("no thread can be started: ") + error.what());
    }
  }
  busy_.splice(busy_.begin(), idle_, idle_.begin());
  busy_.front().work = std::move(work);
  busy_.front().woken.notify_one();
  return {};
}

std::size_t PosixWorkers::busy() {
  const std::lock_guard lock(mutex_);
  return busy_.size();
}

void PosixWorkers::serve(std::list<Worker>::iterator self) {
  std::list<Worker> before;  // the previously retired thread; joined after the lock is released
  std::unique_lock lock(mutex_);
  while (self->woken.wait_for(lock, kept_for_, [&] { return ending_ || self->work; })) {
    lock.unlock();
    if (self->work) std::exchange(self->work, nullptr)();
    lock.lock();
    if (ending_) return;
    idle_.splice(idle_.begin(), busy_, self);
  }
  before.swap(retired_);
  retired_.splice(retired_.begin(), idle_, self);
}

}  // namespace muster
