// Does work that may block in order, and goes on without a piece that hangs.
//
// A driver (threads); any thread. A piece that takes too long keeps its thread, and the next one
// begins on another. The first thread is made at once; without further ones the work only queues.
#pragma once

#include <functional>
#include <memory>

#include "base/time.h"

namespace muster {

class PosixLane {
 public:
  using Finish = std::function<void()>;  // may be empty
  using Work = std::function<Finish()>;

  // `overtaken_after`: the next piece waits so long for the one before it. The more pieces hang
  // already, the shorter it waits, down to a tenth.
  explicit PosixLane(Duration overtaken_after = std::chrono::milliseconds(250));
  ~PosixLane() { close(); }
  PosixLane(const PosixLane&) = delete;
  PosixLane& operator=(const PosixLane&) = delete;

  // `work` may outlive the lane, so it owns what it uses. What it returns is called on its thread,
  // and only before close() has returned. Neither may throw, and the latter must not block.
  void run(Work work);
  // Waits for the work, but no longer than `most`. What has not begun by then is dropped.
  void close(Duration most = std::chrono::seconds(5));

 private:
  struct State;
  static void serve(const std::shared_ptr<State>& state);

  std::shared_ptr<State> state_;
};

}  // namespace muster
