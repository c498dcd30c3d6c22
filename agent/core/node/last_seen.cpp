#include "agent/core/node/last_seen.h"

#include <algorithm>

namespace muster::agent {

std::vector<rpc::LastSeen> last_seen_of(const health::MemberTable& members, Instant now) {
  std::vector<rpc::LastSeen> silent;
  for (const health::Member& member : members) {
    const bool is_silent =
        member.state == gossip::MemberState::Suspect || member.state == gossip::MemberState::Failed;
    // A member that was heard after its state changed is back, and reports its own downtime.
    if (!is_silent || member.last_heard == Instant{} || member.last_heard > member.since) continue;
    const auto ago = std::chrono::floor<std::chrono::milliseconds>(now - member.last_heard);
    silent.push_back({member.name(), static_cast<std::uint64_t>(ago.count())});
  }
  std::ranges::stable_sort(silent, {}, &rpc::LastSeen::ago_ms);
  constexpr std::size_t kSilentMax = 32;  // after an election, thousands of agents send this list
  silent.resize(std::min(silent.size(), kSilentMax));
  return silent;
}

}  // namespace muster::agent
