// Returns the free pages of the heap to the system, at most once in an interval.
//
// A driver. By itself, glibc returns only the free pages at the end of a heap. One thread uses
// each object, and that is never the control thread.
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
