// Detects the conditions that make this node unfit for workloads.
//
// A core; owned by OwnHealth. Heartbeats carry the conditions to the coordinator.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/core/instance/instance.h"
#include "base/model/node_condition.h"

namespace muster::agent {

class OwnConditions {
 public:
  void on(const StateDirectoryChecked& event);
  void on(const Downloaded& event);
  void on(const InstanceSaved& event, Instant now);
  void on(const LinkChanged& event, Instant now);
  void on_started();
  void on_not_started(const std::string& workload, const Error& error, Instant now);
  // Restarts the links' grace periods. A link that was down while there was no coordinator may have
  // been down on all nodes.
  void on_registered(Instant now);
  void watch_always(const std::string& interface, Duration lease);
  // Call after assignments have changed.
  void follow(const std::map<InstanceId, Instance>& instances, Instant now);

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] NodeConditions current() const;
  [[nodiscard]] const std::string& downloads() const { return downloads_; }  // as in NodeRecord
  // Returns the interfaces to watch; nothing if they have not changed since the last call.
  [[nodiscard]] std::optional<WatchLinks> take_watch();

 private:
  struct Link {
    LinkChanged::State state = LinkChanged::State::Up;
    Duration grace{};            // as long as the leases that need the link survive without renewal
    Instant counts_at = kNever;  // when the link's fault becomes a condition
    bool counts = false;
    Instant unused_since = kNever;
  };
  [[nodiscard]] static Instant dropped_at(const Link& link);

  std::string directory_;  // the fault of the state directory; empty if there is none
  std::string downloads_;  // download keys, oldest first
  std::string unsaved_;
  Instant unsaved_until_ = kNever;
  std::map<std::string, Duration> always_;  // grace periods of the always watched interfaces
  std::map<std::string, Link> links_;
  bool watch_changed_ = false;
  // Up to two workloads that have failed to start since the last successful start.
  std::set<std::string> not_started_;
  int failed_starts_ = 0;
  std::string starts_;
  Instant starts_until_ = kNever;
};

}  // namespace muster::agent
