// Tracks the alerts of this node's rules, and the changes that the coordinator has not been sent
// yet.
//
// A core; owned by OwnReports. Nothing is sent before the first evaluation of the rules, so that an
// agent that has just started does not resolve alerts that are still firing.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/model/alert_record.h"
#include "base/model/rpc.h"

namespace muster::agent {

class OwnAlerts {
 public:
  // A node that runs no rules knows at once that nothing fires.
  explicit OwnAlerts(bool runs_rules) : known_(!runs_rules) {}

  void on_evaluated(const std::vector<AlertRecord>& firing);
  void on_registered() { sent_.reset(); }
  // Returns the changes that the coordinator does not have yet, and marks them as sent.
  [[nodiscard]] std::optional<rpc::NodeAlerts> take_update();

 private:
  using Alerts = std::map<std::string, AlertRecord>;  // by fingerprint
  bool known_;
  Alerts firing_;
  std::optional<Alerts> sent_;
};

}  // namespace muster::agent
