#include "agent/core/coordinator/outage_evidence.h"

#include <algorithm>

namespace muster::agent {
namespace {

// A smaller difference may just be the delay of a heartbeat.
constexpr std::chrono::seconds kClockDifferenceMin{2};
constexpr std::uint64_t kAgoMillisecondsMax = std::uint64_t{365} * 86'400'000;

}  // namespace

void OutageEvidence::on_silent_since(const NodeName& node, Instant since) {
  Instant& known = silent_since_[node];
  known = std::max(known, since);
}

void OutageEvidence::on_registered(const NodeName& node, const std::vector<rpc::LastSeen>& seen,
                                   const Sightings& sightings, Instant now) {
  stopped_serving_.erase(node);
  for (const rpc::LastSeen& one : seen) {
    if (one.ago_ms > kAgoMillisecondsMax) continue;
    const Instant at = now - std::chrono::milliseconds(one.ago_ms);
    if (one.instance != 0) stopped_serving_[node][one.instance] = at;
    if (one.instance == 0 && (one.node == node || sightings.contains(one.node)))
      on_silent_since(one.node, at);
  }
}

OutageFinder::Evidence OutageEvidence::at(const WallAnchor& clock, Instant term_began,
                                          const AgentSessions& sessions) const {
  const auto absent_since = [this, clock](const NodeName& node) {
    const auto known = silent_since_.find(node);
    return clock.wall_at(known == silent_since_.end() ? watched_until_
                                                      : std::max(watched_until_, known->second));
  };
  const auto silent_since = [absent_since, clock, &sessions](const NodeName& node) {
    const AgentSession* agent = sessions.of_node(node);
    return agent != nullptr && agent->admitted ? clock.wall_at(agent->last_heard)
                                               : absent_since(node);
  };
  const auto unattended_since = [this, absent_since, clock, term_began](const NodeName& node) {
    return absent_since(node) < clock.wall_at(term_began) ? clock.wall_at(watched_until_)
                                                          : WallTime::max();
  };
  const auto clock_ahead = [clock, &sessions](const NodeName& node) {
    const AgentSession* agent = sessions.of_node(node);
    if (agent == nullptr || agent->beat.clock == WallTime{}) return WallTime::duration{0};
    const WallTime::duration ahead = agent->beat.clock - clock.wall_at(agent->beat_at);
    return std::chrono::abs(ahead) < kClockDifferenceMin ? WallTime::duration{0} : ahead;
  };
  const auto stopped_serving = [this, clock](const Placement& instance) {
    const auto of_node = stopped_serving_.find(instance.node);
    if (of_node == stopped_serving_.end()) return WallTime::max();
    const auto at = of_node->second.find(instance.instance);
    return at == of_node->second.end() ? WallTime::max() : clock.wall_at(at->second);
  };
  return {clock.wall,  silent_since,    absent_since, unattended_since,
          clock_ahead, stopped_serving, cluster_};
}

}  // namespace muster::agent
