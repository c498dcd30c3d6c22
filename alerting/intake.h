// Turns reports of firing alerts into the commands that keep the replicated alerts up to date.
//
// A core; owned by the coordinator, which is the only writer of cluster and node alerts. This class
// therefore knows the future state without reading it, provided that each of its commands is
// eventually applied. A node's alerts keep firing until that node reports otherwise.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "alerting/alert.h"
#include "alerting/alerting_config.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/rpc.h"

namespace muster::alerting {

class Intake {
 public:
  explicit Intake(const ClusterState& state);

  void of_cluster(const std::vector<Alert>& firing);  // takes all firing cluster alerts
  // The report is untrusted. Alerts that are invalid, name another node or exceed kAlertsOfNodeMax
  // are ignored.
  void of_node(const NodeName& node, const rpc::NodeAlerts& report);
  // Resolves the alerts of nodes that were forgotten.
  void follow_nodes(const ClusterState& state);
  void expired(const std::string& id) { expired_.insert(id); }  // for an alert posted to the API
  void forget(const std::string& id) { forgotten_.insert(id); }

  [[nodiscard]] bool has_changes() const {
    return !changes_.empty() || !expired_.empty() || !forgotten_.empty();
  }
  // Returns a limited batch of changes. Each command becomes one log entry.
  [[nodiscard]] std::vector<ChangeAlerts> take_changes();

 private:
  struct Firing {
    Labels annotations;
    WallTime starts_at{};
  };
  using Owned = std::map<std::string, Firing>;  // by fingerprint
  struct Change {
    AlertSource source = AlertSource::Cluster;
    std::optional<AlertRecord> firing;  // nullopt if the alert has resolved
  };
  // If `whole` is true, the owner's alerts that are not in `firing` have resolved.
  void take(const NodeName& owner, const std::vector<AlertRecord>& firing, bool whole);
  void end(const NodeName& owner, const std::string& id);

  std::map<NodeName, Owned> owned_;  // by node; the key "" holds the cluster alerts
  CowMap<NodeName, NodeRecord> nodes_;
  std::map<std::string, Change> changes_;
  std::set<std::string> expired_;
  std::set<std::string> forgotten_;
};

// Returns the options for parsing a new alerting configuration. No rule may look further back than
// the longest history of any node.
[[nodiscard]] ConfigReadOptions read_options_for(const ClusterState& state);

}  // namespace muster::alerting
