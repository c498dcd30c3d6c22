#include "agent/runtime/host/posix_follower.h"

#include <utility>

#include <pthread.h>

namespace muster::agent {

PosixFollower::PosixFollower(const char* name, const Published<View>& views, Work work)
    : thread_([this, name, &views, work = std::move(work)] {
        ::pthread_setname_np(::pthread_self(), name);
        for (bool stopping = false; !stopping;) {
          const Next next = work(*views.read());
          std::unique_lock lock(mutex_);
          woken_.wait_for(lock, next.at_least, [&] { return stopping_; });
          woken_.wait_for(lock, next.at_most - next.at_least,
                          [&] { return stopping_ || changed_; });
          changed_ = false;
          stopping = stopping_;
        }
      }) {}

PosixFollower::~PosixFollower() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  woken_.notify_one();
  thread_.join();
}

void PosixFollower::changed() {
  {
    const std::lock_guard lock(mutex_);
    changed_ = true;
  }
  woken_.notify_one();
}

}  // namespace muster::agent
