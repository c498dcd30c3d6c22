// Returns the free pages of the heap to the system, at most once per interval.
//
// A driver. glibc automatically returns only the free pages at the end of a heap. Each object is
// used by one thread, which is never the control thread.
#pragma once

#include <chrono>

#include <malloc.h>

#include "agent/net/posix_clock.h"

namespace muster::agent {

// By default, glibc retains more free memory after each large allocation, up to 64 MiB per thread.
// An agent runs for months, so the memory that one request needed should return to the system. But
// the master of a large cluster needs megabytes for each batch, and would spend a tenth of its CPU
// time on page faults.
inline void limit_retained_memory(bool is_large_master) {
  const int kept = is_large_master ? 32 << 20 : 256 << 10;  // bytes per thread
  // NOLINTBEGIN(concurrency-mt-unsafe): free() itself changes these two in any thread
  mallopt(M_TRIM_THRESHOLD, kept);
  mallopt(M_MMAP_THRESHOLD, kept / 2);
  // NOLINTEND(concurrency-mt-unsafe)
}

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
