// How are masters announced on their link, and found there?
//
// A driver (Avahi's daemon, over the system bus). One thread, which it blocks. Unavailable: the
// daemon does not run.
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
  // To be called from time to time: announces it anew when it has changed, or Avahi has lost it.
  // It ends with withdraw(), or with this object.
  [[nodiscard]] Status announce(const Announcement& announcement);
  [[nodiscard]] Status withdraw();

 private:
  SdbusDaemon daemon_{"org.freedesktop.Avahi", "avahi-daemon"};
  std::string owner_;
  std::string group_;  // its path; empty: there is none
  std::string host_;   // Avahi's name of this machine, which it changes after a conflict
  Announcement announced_;
  unsigned conflicts_ = 0;  // of the name
};

// What is announced within `time`, in random order; of more than kAnnouncementsMax so many. It may
// take a second longer.
[[nodiscard]] Result<std::vector<Announcement>> browse_announcements(Duration time);

}  // namespace muster::discovery
