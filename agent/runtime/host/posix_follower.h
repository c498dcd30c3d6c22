// Runs blocking work on a thread, to keep something in sync with the agent's published View.
//
// A driver (a thread). The work gets the latest view. It runs when the list of services has
// changed, and otherwise periodically. Changes that arrive in the meantime cause a single run.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "api/view.h"
#include "base/published.h"
#include "base/time.h"

namespace muster::agent {

class PosixFollower {
 public:
  struct Next {  // the delay until the next run, counted from the end of this run
    Duration at_least{};
    Duration at_most{};
  };
  using Work = std::function<Next(const View&)>;

  // Starts at once. `views` outlives this object. `name` is the thread's name, at most 15 bytes.
  PosixFollower(const char* name, const Published<View>& views, Work work);
  ~PosixFollower();  // waits for the current run
  PosixFollower(const PosixFollower&) = delete;
  PosixFollower& operator=(const PosixFollower&) = delete;

  void changed();  // any thread, after the view is published

 private:
  std::mutex mutex_;
  std::condition_variable woken_;
  bool changed_ = false;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace muster::agent
