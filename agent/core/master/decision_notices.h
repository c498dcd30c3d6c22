// Makes the log lines for the coordinator's decisions.
//
// A core; one for each run of commands that are applied together. A large deployment gets one line
// for most of its instances, because journald would otherwise drop lines that matter more.
#pragma once

#include <cstddef>
#include <optional>

#include "agent/core/effects.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

class DecisionNotices {
 public:
  // Pre: `command` has made the newest event of `state`.
  [[nodiscard]] std::optional<Notice> of(const Command& command, const ClusterState& state);
  [[nodiscard]] std::optional<Notice> summary() const;  // of those that got no line

 private:
  std::size_t new_instances_ = 0;
};

}  // namespace muster::agent
