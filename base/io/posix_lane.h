// Runs tasks that may block, in order, and continues with the next task if one hangs.
//
// A driver (threads); any thread. A task that takes too long keeps its thread, and the next task
// starts on another thread. The first thread is created immediately. If no further threads can be
// created, tasks just wait in the queue.
#pragma once

#include <functional>
#include <memory>

#include "base/time.h"

namespace muster {

class PosixLane {
 public:
  using Finish = std::function<void()>;  // may be empty
  using Work = std::function<Finish()>;

  // `overtaken_after` is how long a task waits for the previous task. The more tasks already hang,
  // the shorter the wait, down to a tenth.
  explicit PosixLane(Duration overtaken_after = std::chrono::milliseconds(250));
  ~PosixLane() { close(); }
  PosixLane(const PosixLane&) = delete;
  PosixLane& operator=(const PosixLane&) = delete;

  // `work` may outlive the lane, so it must own everything it uses. The Finish function that it
  // returns is called on the same thread, and never after close() has returned. Neither function
  // may throw, and Finish must not block.
  void run(Work work);
  // Waits for the tasks, but no longer than `most`. Tasks that have not started by then are
  // dropped.
  void close(Duration most = std::chrono::seconds(5));

 private:
  struct State;
  static void serve(const std::shared_ptr<State>& state);

  std::shared_ptr<State> state_;
};

}  // namespace muster
