#include "agent/runtime/host/posix_follower.h"

#include <utility>

#include <pthread.h>

namespace muster::agent {

PosixFollower::PosixFollower(const char* name, const Published<View>& views, Work work)
    : thread_([this, name, &views, work = std::move(work)] {
        ::pthread_setname_np(::pthread_self(), name);
        for (bool ending = false; !ending;) {
          const Next next = work(*views.read());
          std::unique_lock lock(mutex_);
          woken_.wait_for(lock, next.at_least, [&] { return ending_; });
          woken_.wait_for(lock, next.at_most - next.at_least, [&] { return ending_ || changed_; });
          changed_ = false;
          ending = ending_;
        }
      }) {}

PosixFollower::~PosixFollower() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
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
