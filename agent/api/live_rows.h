// Which rows does GET /v1/live make of a master's views?
//
// Pure. A row has those fields of its listing that the page shows, and none that changes with a
// heartbeat. Only what differs from the view before is looked at.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "agent/api/live_board.h"
#include "agent/api/view.h"
#include "base/model/instance_index.h"

namespace muster::agent {

class LiveRows {
 public:
  static constexpr std::size_t kEvents = 100;   // the newest
  static constexpr std::size_t kAlerts = 1000;  // active ones first, of those the critical

  explicit LiveRows(std::string epoch) : board_(std::move(epoch)) {}

  void follow(const View& view);  // Pre: view.master
  [[nodiscard]] const LiveBoard& board() const { return board_; }

 private:
  struct Touched {
    std::set<std::string> nodes;
    std::set<std::string> workloads;
  };
  [[nodiscard]] Touched follow_copies(const ClusterState& state);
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
  std::set<std::string> checks_not_passing_;
  WallTime checks_at_{};
  WallTime alerts_at_{};
  std::size_t alerts_ = 0;     // that fired then
  bool problems_due_ = false;  // the state has changed since
};

}  // namespace muster::agent
