#include "alerting/heartbeat_schedule.h"

namespace muster::alerting {

HeartbeatSchedule::Action HeartbeatSchedule::step(const ClusterState& state,
                                                  std::optional<Duration> interval, Instant now) {
  overdue_ = interval && now >= next_at_;
  if (!overdue_ || !interval) return Action::Wait;
  if (!written_) return std::exchange(write_requested_, true) ? Action::Wait : Action::Write;
  const auto own = state.nodes.find(self_);
  const bool runs_rules = own != state.nodes.end() && own->second.info.history_keep > Duration{0};
  if (runs_rules && !rules_evaluated_) return Action::Wait;
  written_ = write_requested_ = rules_evaluated_ = overdue_ = false;
  next_at_ = now + *interval;
  return Action::Send;
}

}  // namespace muster::alerting
