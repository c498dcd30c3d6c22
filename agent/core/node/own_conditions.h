// What makes this node unfit for work, as far as its agent can tell?
//
// A core; owned by Node. Heartbeats carry the answer to the coordinator.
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
  // A link that was down while no coordinator was heard may have been down for everybody.
  void on_registered(Instant now);
  void watch_always(const std::string& interface, Duration lease);
  void follow(const std::map<InstanceId, Instance>& instances, Instant now);  // after assignments

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] NodeConditions current() const;
  [[nodiscard]] const std::string& downloads() const { return downloads_; }  // as in NodeRecord
  [[nodiscard]] std::optional<WatchLinks> take_watch();  // nothing: it is as it was

 private:
  struct Link {
    LinkChanged::State state = LinkChanged::State::Up;
    Duration patience{};         // as long as the leases that need it bear a silence
    Instant counts_at = kNever;  // its trouble
    bool counts = false;
    Instant unused_since = kNever;
  };
  [[nodiscard]] static Instant dropped_at(const Link& link);

  std::string directory_;  // its trouble
  std::string downloads_;  // oldest first
  std::string unsaved_;
  Instant unsaved_until_ = kNever;
  std::map<std::string, Duration> always_;  // Link::patience
  std::map<std::string, Link> links_;
  bool watch_changed_ = false;
  std::set<std::string> not_started_;  // workloads, since the last start; two are enough
  int failed_starts_ = 0;
  std::string starts_;
  Instant starts_until_ = kNever;
};

}  // namespace muster::agent
