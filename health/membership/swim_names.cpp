// Two agents of one name: who had it first keeps it for as long as it lives. Who of two established
// ones goes (halves of a cluster have met) is not for members to say: they know whom they met
// first. The coordinator refuses one of them (agent/core/coordinator/coordinator.h).
#include <utility>

#include "health/membership/swim.h"

namespace muster::health {
namespace {

using gossip::MemberState;
using gossip::PacketKind;

constexpr Duration kConflictSilence = std::chrono::minutes(1);
constexpr int kPatientRetries = 4;  // join_retry: a dead one is given up after about a second

}  // namespace

// The others know our name at another address. Perhaps that was ours, and we are back at a new one
// before anybody has noticed: so it is asked itself, and joining is tried until it is given up.
void Swim::ask_holder(const Address& other, Instant now) {
  join_wait_ = std::min(join_wait_, options_.join_retry * kPatientRetries);
  next_join_ = std::min(next_join_, now + join_wait_);
  if (std::exchange(holder_, other) != other) effects_.emplace_back(NameHeld{other});
  start_sync(other, {}, Asking::Digest);
}

// An agent of our name has answered, at an address that is not ours. Only one of our own cluster
// has our name; as long as we do not know which cluster that is, only a coordinator can tell.
void Swim::on_namesake(const Address& at, const gossip::Sync& sync) {
  if (joined_ || cluster_id_ == 0 || sync.cluster_id != cluster_id_) return;
  halted_ = true;
  effects_.emplace_back(NameTaken{at});
}

// Somebody claims a living member's name. The member may be gone, and nobody has noticed yet: it is
// probed at once, and the conflict is worth a word when it has answered.
void Swim::report_conflict(const NodeName& name, const Address& known, const Address& claimed,
                           Instant now) {
  const auto [found, first] = conflicts_.emplace(name, Contest{});
  Contest& contest = found->second;
  contest.seen = now;
  if (first && name != self_) return hint_unreachable(name, now);
  if ((name != self_ && !contest.answered) || now < contest.next_report) return;
  contest.next_report = now + kConflictSilence;
  effects_.emplace_back(Conflict{name, known, claimed});
}

void Swim::answer_name_query(const Address& from, const gossip::Packet& packet) {
  const Member* member = table_.find(packet.target);
  if (member == nullptr || member->state != MemberState::Alive) return;
  gossip::Packet reply;
  reply.kind = PacketKind::NameReply;
  reply.sequence = packet.sequence;
  reply.target = packet.target;
  reply.claims.push_back(claim_about(*member, true));
  send(from, packet.from, std::move(reply));
}

}  // namespace muster::health
