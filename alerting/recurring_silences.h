// Moves each recurring silence to the next occurrence of its time interval. All other code
// therefore sees only silences with a start and an end.
//
// A core; one for each term of a coordinator.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "alerting/alerting_config.h"
#include "base/model/alert_commands.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class RecurringSilences {
 public:
  // May be called often. If a move command was lost, it is returned again after a while.
  [[nodiscard]] std::vector<MoveSilence> take_due(
      const ClusterState& state, const std::shared_ptr<const AlertingConfig>& config, WallTime wall,
      Instant now);

 private:
  struct Review {
    WallTime ends{};  // the silence's end time when it was last examined
    Instant again_at{};
  };
  std::shared_ptr<const AlertingConfig> config_;
  std::map<std::string, Review> reviews_;  // by silence id
  Instant not_before_{};
};

}  // namespace muster::alerting
