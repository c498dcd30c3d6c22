// The causes for which an instance ends, or may have to end.
//
// Plain values. base/model/policy.h has the action for each cause.
#pragma once

#include <string_view>

namespace muster {

enum class Cause {
  Unknown,  // the instance has not been told to end, or a release before 0.13 did that
  Unready,
  CrashLoop,
  StartFailed,
  GivenUp,
  NodeUnfit,
  NodeLost,
  NodeLeaving,
  Drained,
  RuledOut,
  NodeRemoved,
  Preempted,
  Rebalanced,
  NewRevision,
  RevisionFailed,
  Surplus,
  Deleted,
  RunEnded,
};
[[nodiscard]] std::string_view to_text(Cause cause);  // "node-lost"; empty for Unknown

}  // namespace muster
