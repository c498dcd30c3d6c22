// The size that a decision counts with. Replay depends on it, so the formula never changes.
#include "base/model/cluster_state.h"

namespace muster {

std::uint64_t DecisionBytes::of(const Decision& decision) {
  constexpr std::uint64_t kPerDecision = 32;
  constexpr std::uint64_t kPerGround = 4;
  const EventRecord& event = decision.event;
  std::uint64_t bytes = kPerDecision + event.kind.size() + event.subject.size() +
                        event.stored_text.size() + event.stored_fields.bytes() +
                        decision.workload.size();
  for (const std::string& ground : decision.grounds) bytes += kPerGround + ground.size();
  return bytes;
}

}  // namespace muster
