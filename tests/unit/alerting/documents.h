// Builds alerting configurations for the tests of cores.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "alerting/document.h"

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
inline std::shared_ptr<Document> webhooks_to(const std::vector<std::string>& names) {
  auto document = std::make_shared<Document>();
  for (const std::string& name : names) {
    document->route.receivers.push_back(document->receivers.size());
    document->receivers.push_back(webhook_called(name));
  }
  return document;
}

}  // namespace muster::alerting
