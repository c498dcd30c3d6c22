// Configures systemd-resolved to send queries for muster's domain, and no others, to the agent.
//
// A driver (org.freedesktop.resolve1(5)). It blocks its one thread. The settings belong to one
// network link and disappear with it. A domain in resolved.conf would send all other names to the
// agent too.
#pragma once

#include <string>

#include "base/error.h"
#include "discovery/names/sdbus_daemon.h"
#include "discovery/service_list.h"

namespace muster::discovery {

class SdbusResolved {
 public:
  // Call this periodically. It sends the settings again if systemd-resolved has restarted, the link
  // has changed, or the settings were lost.
  [[nodiscard]] Status configure(int link, const Naming& naming);

 private:
  SdbusDaemon daemon_{"org.freedesktop.resolve1", "systemd-resolved"};
  std::string configured_;  // the daemon and the link that were last configured
};

}  // namespace muster::discovery
