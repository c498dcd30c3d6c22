// A thread pool that runs each task on its own thread, for work that may block.
//
// A driver (threads); any thread. Creating or joining a thread blocks while any process on the
// machine changes its control group. An idle thread therefore waits a while for the next task, and
// the caller creates a thread only when all are busy.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

#include "base/error.h"
#include "base/time.h"

namespace muster {

class PosixWorkers {
 public:
  // A thread exits when it has been idle for `kept_for`.
  explicit PosixWorkers(Duration kept_for = std::chrono::minutes(1)) : kept_for_(kept_for) {}
  ~PosixWorkers();  // waits for all work
  PosixWorkers(const PosixWorkers&) = delete;
  PosixWorkers& operator=(const PosixWorkers&) = delete;

  // `work` must not throw. Fails with Exhausted if no thread can be started.
  [[nodiscard]] Status run(std::function<void()> work);
  [[nodiscard]] std::size_t busy();

 private:
  struct Worker {
    std::function<void()> work;
    std::condition_variable woken;
    std::jthread thread;
  };
  void serve(std::list<Worker>::iterator self);

  const Duration kept_for_;
  std::mutex mutex_;
  bool ending_ = false;  // once set, the lists do not change
  std::list<Worker> busy_;
  std::list<Worker> idle_;     // most recently used first, so that the others time out
  std::list<Worker> retired_;  // at most one thread; the next thread to retire joins it
};

}  // namespace muster
