// Who does work that may block, each piece on a thread of its own?
//
// A driver (threads); any thread. Who makes or joins a thread waits whenever any process of the
// machine changes its control group. So a thread waits a while for the next piece, and the caller
// makes one only when all are busy.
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
  // A thread ends when it has had nothing to do for `kept_for`.
  explicit PosixWorkers(Duration kept_for = std::chrono::minutes(1)) : kept_for_(kept_for) {}
  ~PosixWorkers();  // waits for all work
  PosixWorkers(const PosixWorkers&) = delete;
  PosixWorkers& operator=(const PosixWorkers&) = delete;

  // `work` must not throw. Exhausted: no thread can be started.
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
  bool ending_ = false;  // from then on the lists stay as they are
  std::list<Worker> busy_;
  std::list<Worker> idle_;     // the last to have worked first, so that the others run out
  std::list<Worker> retired_;  // one at most, which the next one joins
};

}  // namespace muster
