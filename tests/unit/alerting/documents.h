// Which document do tests of cores go by?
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

// Each of them gets every alert, as those of muster.yaml do.
inline std::shared_ptr<Document> webhooks_to(const std::vector<std::string>& names) {
  auto document = std::make_shared<Document>();
  for (const std::string& name : names) {
    document->route.receivers.push_back(document->receivers.size());
    document->receivers.push_back(webhook_called(name));
  }
  return document;
}

}  // namespace muster::alerting
