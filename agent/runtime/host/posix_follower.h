// How does work that blocks keep up with what an agent knows?
//
// A driver (a thread). The work is done with the newest view: when the list of services has
// changed, and after a while in any case. What comes meanwhile is one change.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "agent/api/view.h"
#include "base/published.h"
#include "base/time.h"

namespace muster::agent {

class PosixFollower {
 public:
  struct Next {  // from the end of the work
    Duration at_least{};
    Duration at_most{};
  };
  using Work = std::function<Next(const View&)>;

  // Begins at once. `views` outlives this object; `name`: of the thread, at most 15 bytes.
  PosixFollower(const char* name, const Published<View>& views, Work work);
  ~PosixFollower();  // waits for the work that is under way
  PosixFollower(const PosixFollower&) = delete;
  PosixFollower& operator=(const PosixFollower&) = delete;

  void changed();  // any thread, after the view is published

 private:
  std::mutex mutex_;
  std::condition_variable woken_;
  bool changed_ = false;
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace muster::agent
