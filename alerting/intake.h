// What must the masters be told, so that they keep all that fires and nothing else?
//
// A core; owned by the coordinator, which alone changes the alerts of the cluster and of nodes. So
// it knows what the state will have without looking, provided that each of its commands is applied
// in the end. A node's alerts stand until that node says otherwise.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "alerting/alert.h"
#include "alerting/document.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/rpc.h"

namespace muster::alerting {

class Intake {
 public:
  explicit Intake(const ClusterState& state) { adopt(state); }
  // What the state has counts as said: somebody else has written it.
  void adopt(const ClusterState& state);

  void of_cluster(const std::vector<Alert>& firing);  // all
  // Outside data: what is no alert, names another node or is beyond kAlertsOfNodeMax is left out.
  void of_node(const NodeName& node, const rpc::NodeAlerts& said);
  // Ends the alerts of nodes that are forgotten, or whose agents are too old to have any.
  void follow_nodes(const ClusterState& state);
  void expired(const std::string& id) { expired_.insert(id); }  // of one that was posted
  void forget(const std::string& id) { forgotten_.insert(id); }

  [[nodiscard]] bool has_changes() const {
    return !changes_.empty() || !expired_.empty() || !forgotten_.empty();
  }
  // Some at a time: one entry of the log each.
  [[nodiscard]] std::vector<ChangeAlerts> take_changes();

 private:
  struct Firing {
    Labels annotations;
    WallTime starts_at{};
  };
  using Owned = std::map<std::string, Firing>;  // by fingerprint
  struct Change {
    AlertSource source = AlertSource::Cluster;
    std::optional<AlertRecord> firing;  // nothing: it has ended
  };
  // `whole`: what is not among them has ended.
  void take(const NodeName& owner, const std::vector<AlertRecord>& firing, bool whole);
  void end(const NodeName& owner, const std::string& id);

  std::map<NodeName, Owned> owned_;  // by node; by "" those of the cluster
  CowMap<NodeName, NodeRecord> nodes_;
  std::map<std::string, Change> changes_;
  std::set<std::string> expired_;
  std::set<std::string> forgotten_;
};

// How a new document is read: no rule looks further back than the longest history of any node.
[[nodiscard]] Reading reading_for(const ClusterState& state);

}  // namespace muster::alerting
