// Announces a master on its local network by mDNS, and finds the announcements of masters.
//
// A driver (the Avahi daemon, over the system bus). It blocks its one thread. Calls fail with
// Unavailable if the daemon is not running.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/time.h"
#include "discovery/announcements.h"
#include "discovery/names/sdbus_daemon.h"

namespace muster::discovery {

class SdbusAvahi {
 public:
  // Call this periodically. It registers the announcement again if it has changed, or if Avahi has
  // lost it. The announcement lasts until withdraw() is called or this object is destroyed.
  [[nodiscard]] Status announce(const Announcement& announcement);
  [[nodiscard]] Status withdraw();

 private:
  SdbusDaemon daemon_{"org.freedesktop.Avahi", "avahi-daemon"};
  std::string owner_;
  std::string group_;  // the path of the entry group; empty if there is none
  std::string host_;   // Avahi's name for this machine, which changes after a conflict
  Announcement announced_;
  unsigned conflicts_ = 0;  // name conflicts so far
};

// Returns the announcements that are seen within `time`, in random order, and at most
// kAnnouncementsMax. The call may take a second longer than `time`.
[[nodiscard]] Result<std::vector<Announcement>> browse_announcements(Duration time);

}  // namespace muster::discovery
