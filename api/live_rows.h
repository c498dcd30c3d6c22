// Builds the rows of GET /v1/live from a master's views.
//
// Pure. A row has only the fields that the web UI shows, and no field that changes with each
// heartbeat. Only the differences from the previous view are examined.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "api/live_board.h"
#include "api/view.h"
#include "base/model/instance_index.h"

namespace muster::agent {

class LiveRows {
 public:
  static constexpr std::size_t kEvents = 100;   // the newest are shown
  static constexpr std::size_t kAlerts = 1000;  // active alerts come first, then critical ones

  explicit LiveRows(std::string epoch) : board_(std::move(epoch)) {}

  void follow(const View& view);  // Pre: view.master
  [[nodiscard]] const LiveBoard& board() const { return board_; }

 private:
  struct Touched {
    std::set<std::string> nodes;
    std::set<std::string> workloads;
  };
  [[nodiscard]] Touched follow_instances(const ClusterState& state);
  void follow_nodes(const MasterView& master, Touched& touched);
  void follow_workloads(const MasterView& master, Touched& touched);
  void follow_alerts(const View& view);
  void follow_events(const ClusterState& state);
  void follow_checks(const ClusterState& state, WallTime now);
  void follow_users(const ClusterState& state);

  LiveBoard board_;
  std::shared_ptr<const ClusterState> before_ = std::make_shared<const ClusterState>();
  std::shared_ptr<const Waits> waits_;
  std::map<NodeName, std::string> unreachable_;
  std::set<std::string> checks_changing_;
  WallTime checks_at_{};
  WallTime alerts_at_{};
  std::size_t alerts_ = 0;     // the number that was firing at alerts_at_
  bool problems_due_ = false;  // the state has changed since alerts_at_
};

}  // namespace muster::agent
