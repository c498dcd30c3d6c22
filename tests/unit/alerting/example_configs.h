// Builds alerting configurations for unit tests, without parsing YAML.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "alerting/alerting_config.h"

namespace muster::alerting {

inline Receiver webhook_called(const std::string& name) {
  return {name,
          {{.receiver = name,
            .name = name + "/webhook[0]",
            .url = {"http://" + name + "/"},
            .headers = {{"X-Key", name}}}}};
}

// Returns a configuration in which every receiver gets every alert, like the receivers of
// muster.yaml.
inline std::shared_ptr<AlertingConfig> webhooks_to(const std::vector<std::string>& names) {
  auto config = std::make_shared<AlertingConfig>();
  for (const std::string& name : names) {
    config->route.receivers.push_back(config->receivers.size());
    config->receivers.push_back(webhook_called(name));
  }
  return config;
}

}  // namespace muster::alerting
