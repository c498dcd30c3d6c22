// Which commands of version 7 does the golden log have? As golden_examples.h: only ever more.
#pragma once

#include <vector>

#include "base/model/command.h"

namespace muster::golden {

// `at`: about when they are proposed.
inline std::vector<CommandBody> alert_examples(WallTime at) {
  const AlertRecord full{
      {{"alertname", "DiskFull"}, {"node", "f1"}}, {{"summary", "/var is full"}}, at};
  AlertRecord posted{{{"alertname", "Posted"}}, {}, at};
  posted.ends_at = at + std::chrono::hours(1);
  posted.generator_url = "http://prometheus/graph";
  const std::string id = fingerprint(full.labels);
  return {PutAlertDocument{"rules: []\n"},
          PutAlertDocument{"rules: []\n"},
          ChangeAlerts{AlertSource::Node, {full}},
          PostAlerts{{posted}},
          PostAlerts{{{}}},
          NoteTelling{Telling::Begins, 7, {id}, "ops", false, "", at},
          NoteTelling{Telling::Accepted, 7, {id}, "ops", false, "", at},
          NoteTelling{Telling::Begins, 8, {id}, "boss", true, "", at},
          NoteTelling{Telling::Failed, 8, {}, "boss", true, "HTTP 500", at},
          AcknowledgeAlert{id.substr(0, 6), std::chrono::hours(2), "on it"},
          AcknowledgeAlert{"none", std::chrono::hours(2), ""},
          ChangeAlerts{AlertSource::Outside, {}, {fingerprint(posted.labels)}},
          ChangeAlerts{AlertSource::Node, {}, {id}},
          NoteTelling{Telling::Over, 7, {id}, "ops", false, "", at},
          ChangeAlerts{AlertSource::Cluster, {}, {}, {id}},
          PutAlertDocument{}};
}

}  // namespace muster::golden
