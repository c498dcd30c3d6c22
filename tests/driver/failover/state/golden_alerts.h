// The alerting commands of state version 7 in the golden log (see golden_log.h). Commands may only
// be added.
#pragma once

#include <vector>

#include "base/model/command.h"

namespace muster::golden {

// `at` is the approximate time at which the commands are proposed.
inline std::vector<CommandBody> alert_examples(WallTime at) {
  const AlertRecord full{
      {{"alertname", "DiskFull"}, {"node", "f1"}}, {{"summary", "/var is full"}}, at};
  AlertRecord posted{{{"alertname", "Posted"}}, {}, at};
  posted.ends_at = at + std::chrono::hours(1);
  posted.generator_url = "http://prometheus/graph";
  const std::string id = fingerprint(full.labels);
  return {PutAlertingConfig{"rules: []\n"},
          PutAlertingConfig{"rules: []\n"},
          ChangeAlerts{AlertSource::Node, {full}},
          PostAlerts{{posted}},
          PostAlerts{{{}}},
          RecordNotification{NotificationStep::Started, 7, {id}, "ops", false, "", at},
          RecordNotification{NotificationStep::Accepted, 7, {id}, "ops", false, "", at},
          RecordNotification{NotificationStep::Started, 8, {id}, "boss", true, "", at},
          RecordNotification{NotificationStep::Failed, 8, {}, "boss", true, "HTTP 500", at},
          AcknowledgeAlert{id.substr(0, 6), std::chrono::hours(2), "on it"},
          AcknowledgeAlert{"none", std::chrono::hours(2), ""},
          ChangeAlerts{AlertSource::Outside, {}, {fingerprint(posted.labels)}},
          ChangeAlerts{AlertSource::Node, {}, {id}},
          RecordNotification{NotificationStep::Finished, 7, {id}, "ops", false, "", at},
          ChangeAlerts{AlertSource::Cluster, {}, {}, {id}},
          PutAlertingConfig{}};
}

}  // namespace muster::golden
