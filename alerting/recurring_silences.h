// Moves each silence that recurs to the next occurrence of its time interval. So everything else
// knows only silences with a start and an end.
//
// A core; one for each term of a coordinator.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "alerting/document.h"
#include "base/model/alert_commands.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class RecurringSilences {
 public:
  // May be called often. A move that was lost is due again after a while.
  [[nodiscard]] std::vector<MoveSilence> take_due(const ClusterState& state,
                                                  const std::shared_ptr<const Document>& document,
                                                  WallTime wall, Instant now);

 private:
  struct Look {
    WallTime ends{};  // that the silence had
    Instant again_at{};
  };
  std::shared_ptr<const Document> document_;
  std::map<std::string, Look> looks_;  // by silence
  Instant not_before_{};
};

}  // namespace muster::alerting
