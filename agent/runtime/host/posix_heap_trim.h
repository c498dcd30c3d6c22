// Returns the free pages of the heap to the system, at most once per interval.
//
// A driver. glibc automatically returns only the free pages at the end of a heap. Each object is
// used by one thread, which is never the control thread.
#pragma once

#include <chrono>

#include <malloc.h>

#include "agent/net/posix_clock.h"

namespace muster::agent {

class PosixHeapTrim {
 public:
  void run_if_due() {
    const Instant now = control_now();
    if (now < next_) return;
    next_ = now + kInterval;
    malloc_trim(0);
  }

 private:
  static constexpr std::chrono::seconds kInterval{10};
  Instant next_{};
};

}  // namespace muster::agent
