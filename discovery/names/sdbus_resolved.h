// How does systemd-resolved come to ask muster for muster's names, and for no others?
//
// A driver (org.freedesktop.resolve1(5)). One thread, which it blocks. What is set belongs to one
// link and ends with it: a domain of resolved.conf would send every other name here, too.
#pragma once

#include <string>

#include "base/error.h"
#include "discovery/names/sdbus_daemon.h"
#include "discovery/service_list.h"

namespace muster::discovery {

class SdbusResolved {
 public:
  // To be called from time to time: tells it when it, or the link, is another one than before, and
  // when it has forgotten.
  [[nodiscard]] Status keep(int link, const Naming& naming);

 private:
  SdbusDaemon daemon_{"org.freedesktop.resolve1", "systemd-resolved"};
  std::string told_;  // whom, and of which link
};

}  // namespace muster::discovery
