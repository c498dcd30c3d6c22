// What must the coordinator hear of the alerts of this node's rules?
//
// A core; owned by Node. Nothing is said before the rules were evaluated once: an agent that has
// just started must not end what still fires.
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
  void on_registered() { told_.reset(); }
  // What the coordinator does not know yet, which it then counts as knowing.
  [[nodiscard]] std::optional<rpc::NodeAlerts> take_news();

 private:
  using Alerts = std::map<std::string, AlertRecord>;  // by fingerprint
  bool known_;
  Alerts firing_;
  std::optional<Alerts> told_;
};

}  // namespace muster::agent
