// Decides which changed settings a running agent applies at once, and which need a restart.
//
// Pure. agent/config/setting_table.h classifies each setting. `muster reload` lists the settings by
// their paths in the file.
#pragma once

#include <string>
#include <vector>

#include "agent/config/config.h"

namespace muster::agent {

struct ReloadedConfig {
  Config config;                      // the configuration to use from now on
  std::vector<std::string> applied;   // changes in effect: "log.level", "alerts.receivers"
  std::vector<std::string> restarts;  // changes that need a restart
};

// Returns `running`, updated with the settings of the newly read configuration `read` that can
// change without a restart. Pre: both are valid, that is, problems() is empty. The result is then
// valid too.
[[nodiscard]] ReloadedConfig reload_config(const Config& running, Config read);

}  // namespace muster::agent
