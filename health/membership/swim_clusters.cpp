// Keeps members of other clusters out of the gossip. Two clusters may have the same name, but their
// masters chose different random IDs when they formed them. A member that knows its cluster ID
// sends it in every packet, table and card. A member that sends no ID is new, or runs a release
// without IDs, and is accepted.
#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "health/membership/swim.h"

namespace muster::health {
namespace {

using gossip::MemberState;

// between reports of the same cluster
constexpr Duration kOutsiderReportInterval = std::chrono::minutes(10);
// between any two reports, in case IDs are forged
constexpr Duration kAnyOutsiderReportInterval = std::chrono::minutes(1);

}  // namespace

std::string cluster_text(std::uint64_t cluster_id) {
  if (cluster_id == 0) return "unknown";
  char text[20];
  std::snprintf(text, sizeof text, "%016llx...", static_cast<unsigned long long>(cluster_id));
  return text;
}

bool Swim::is_foreign(std::uint64_t cluster_id) const {
  return cluster_id != 0 && cluster_id_ != 0 && cluster_id != cluster_id_;
}

bool Swim::is_foreign(const gossip::Claim& claim) const {
  return claim.card != nullptr && is_foreign(claim.card->meta.cluster_id);
}

// A new node may have joined two clusters before it learned its own cluster ID. It then forgets the
// members of the other cluster, and starts joining again.
void Swim::belong_to(std::uint64_t cluster_id, Instant now) {
  if (cluster_id == 0 || cluster_id == cluster_id_ || halted_) return;
  notice_time(now);
  cluster_id_ = cluster_id;
  note_cluster(table_.self(), cluster_id);
  std::vector<NodeName> foreign;
  for (const Member& member : table_) {
    if (is_foreign(member.meta().cluster_id)) foreign.push_back(member.name());
  }
  for (const NodeName& name : foreign) {
    const Member before = table_.at(name);
    Member gone = before;
    gone.state = MemberState::Left;
    gone.since = now;
    forget(name);
    Evidence evidence;
    evidence.suspected_at = now;
    evidence.last_heard = before.last_heard;
    evidence.text = "it belongs to another cluster";
    changed(before, gone, std::move(evidence));
  }
  if (foreign.empty() || leaving_) return;
  for (Seed& seed : seeds_) seed.answered_by.clear();
  joined_ = false;
  join_wait_ = options_.join_retry;
  next_join_ = now;
}

// Records the member's cluster ID. This needs no new incarnation, because every packet from the
// member carries the ID.
void Swim::note_cluster(Member& member, std::uint64_t cluster_id) {
  if (cluster_id == 0 || member.meta().cluster_id == cluster_id) return;
  gossip::Card card = *member.card;
  card.meta.cluster_id = cluster_id;
  table_.replace_card(member, std::make_shared<const gossip::Card>(std::move(card)));
}

// Handles a sender from another cluster. If the sender is a member whose cluster was unknown, it
// has left this cluster. If the member was known to be ours, it is dead and another agent has its
// address; probes will confirm that.
void Swim::meet_outsider(const Outsider& outsider, Instant now) {
  ++counters_.foreign_cluster;
  Member* member = table_.find(outsider.name);
  const bool there = member != nullptr && outsider.name != self_ && is_live(*member) &&
                     member->gossip() == outsider.at && is_foreign(outsider.cluster_id);
  if (there && member->meta().cluster_id == cluster_id_) hint_unreachable(outsider.name, now);
  if (there && member->meta().cluster_id == 0) {
    gossip::Claim gone = claim_about(*member, false);
    gone.state = MemberState::Left;
    gone.accuser = gone.name;
    apply_end(gone, now);
  }
  remember(outsider, now);
}

// Answers a ping from another cluster, so that the sender learns that this node is not its member.
// Otherwise the sender would declare this node failed.
void Swim::answer_outsider(const Address& to, const gossip::Packet& ping) {
  const bool known = ping.cluster == cluster_ && is_foreign(ping.cluster_id);
  if (!known || ping.kind != gossip::PacketKind::Ping || ping.target != self_) return;
  gossip::Packet ack = ack_of(ping);
  ack.cluster = cluster_;
  ack.cluster_id = cluster_id_;
  ack.from = self_;
  ack.protocol = options_.protocol;
  effects_.emplace_back(SendPacket{to, std::move(ack)});
}

void Swim::remember(const Outsider& outsider, Instant now) {
  const auto same = [&](const HeardOutsider& one) {
    return one.last.cluster == outsider.cluster && one.last.cluster_id == outsider.cluster_id;
  };
  auto found = std::find_if(outsiders_.begin(), outsiders_.end(), same);
  if (found == outsiders_.end()) {
    if (outsiders_.size() >= kOutsidersMax) {  // evict the one that has been silent longest
      outsiders_.erase(std::min_element(
          outsiders_.begin(), outsiders_.end(),
          [](const auto& a, const auto& b) { return a.last.heard < b.last.heard; }));
    }
    found = outsiders_.insert(outsiders_.end(), HeardOutsider{outsider, now});
  }
  found->last = outsider;
  found->last.heard = now;
  if (now < found->next_report || now < next_outsider_report_) return;
  found->next_report = now + kOutsiderReportInterval;
  next_outsider_report_ = now + kAnyOutsiderReportInterval;
  effects_.emplace_back(OutsiderMet{found->last});
}

std::vector<Outsider> Swim::outsiders() const {
  std::vector<Outsider> out;
  for (const HeardOutsider& one : outsiders_) out.push_back(one.last);
  return out;
}

}  // namespace muster::health
