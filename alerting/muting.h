// Decides which firing alerts are muted by silences, inhibition, maintenance or a node that is
// down.
//
// Core. An object captures the facts at one point in time and is then queried for each alert. The
// cost of a query does not depend on the number of alerts. Inhibition works as in Alertmanager's
// inhibit/inhibit.go.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "alerting/alerting_config.h"
#include "alerting/silence_index.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

struct Muted {
  std::vector<std::string> silenced_by;   // ids of silences, then "maintenance" or "brake"
  std::vector<std::string> inhibited_by;  // fingerprints, "node-left" or "node-failed"
  [[nodiscard]] bool any() const { return !silenced_by.empty() || !inhibited_by.empty(); }
};

class Muting {
 public:
  Muting(const ClusterState& state, std::shared_ptr<const AlertingConfig> config,
         WholeMatch whole_match, WallTime now);

  // Call for every firing alert, muted or not, before the first query.
  void add_firing(const std::string& id, const Alert& alert);
  [[nodiscard]] Muted of(const Alert& alert) const;
  [[nodiscard]] Muted apart_from_silences(const Alert& alert) const;

  // Whether an alert with these labels matches the source, or the target, of some inhibition rule.
  [[nodiscard]] bool may_inhibit(const Labels& labels) const;
  [[nodiscard]] bool may_be_inhibited(const Labels& labels) const;
  // Whether this object is still valid for `state` at `now`, provided that the same source alerts
  // are firing. Cheap.
  [[nodiscard]] bool holds_for(const ClusterState& state, WallTime now);

 private:
  // The source alerts of one rule that have the same values for its `equal` labels.
  struct Sources {
    std::string any;          // the fingerprint of any source
    std::string source_only;  // the fingerprint of a source that is not also a target, or empty
  };

  ClusterState state_;  // only the nodes, the brake and the silences
  std::shared_ptr<const AlertingConfig> config_;
  WholeMatch whole_match_;
  WallTime from_;
  WallTime until_ = WallTime::max();  // when the next silence starts or ends
  SilenceIndex silences_;
  std::vector<std::map<std::string, Sources>> sources_;  // one entry for each inhibition rule
};

}  // namespace muster::alerting
