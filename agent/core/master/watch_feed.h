// Gives one worker what it needs to send an alert if the only master falls silent.
//
// A core; owned by MasterAlerts. agent/core/node/master_watcher.h is the worker's part. The worker
// gets the credentials of receivers, so the choice must rarely change and must not favor a node
// that has just joined: it is the worker that has been alive for the longest time.
#pragma once

#include <optional>
#include <string>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/master/master_options.h"
#include "alerting/muting.h"
#include "base/model/rpc.h"

namespace muster::agent {

class WatchFeed {
 public:
  // Pre: the references outlive this object.
  WatchFeed(const MasterOptions& options, const alerting::DeliveryOptions& in_force, NodeName self,
            std::string zone, Emit emit);

  void on_config_changed() { receivers_.reset(); }  // or one of its secrets
  void on_stopping() { is_stopping_ = true; }
  void end_term() { stream_ = 0; }
  // Sends what has changed. Call on the coordinator, about once a second.
  void update(const ClusterState& state, const AgentSessions& sessions, bool is_only_voter,
              WallTime wall);

 private:
  // Returns 0 if there is none now.
  [[nodiscard]] StreamId choose_worker(const ClusterState& state,
                                       const AgentSessions& sessions) const;
  // Sets only the configuration, its secrets and the URL.
  [[nodiscard]] Result<rpc::MasterWatch> receivers_of(const ClusterState& state) const;
  void add_muting(const ClusterState& state, WallTime wall, rpc::MasterWatch& watch);
  void take_back(const AgentSessions& sessions);

  const MasterOptions& options_;
  const alerting::DeliveryOptions& in_force_;
  NodeName self_;
  std::string zone_;
  Emit emit_;
  alerting::Alert alert_;                      // only its labels
  std::optional<rpc::MasterWatch> receivers_;  // the result of receivers_of()
  std::optional<alerting::Muting> muting_;
  bool is_stopping_ = false;
  StreamId stream_ = 0;  // of the worker that has `sent_`; 0 if none has it
  rpc::MasterWatch sent_;
};

}  // namespace muster::agent
