#include "failover/leases/lease_grantor.h"

#include <algorithm>
#include <set>
#include <utility>

#include "failover/leases/lease.h"

namespace muster::failover {

LeaseGrantor::LeaseGrantor(const ClusterState& state, NodeName self, std::uint64_t term,
                           Duration own_lease, Instant now)
    : self_(std::move(self)),
      term_(term),
      began_(now),
      own_free_at_(now + LeaseTimes{own_lease}.wait()),
      table_(state, now) {
  on_state(state);
}

void LeaseGrantor::on_heard(const NodeName& node, Instant now) {
  table_.on_registered(node, now);
  heard_[node] = now;
  if (in_contact_.insert(node).second && needed_.contains(node)) lapse_check_ = began_;
}

bool LeaseGrantor::on_heartbeat(StreamId stream, const Requester& requester,
                                const rpc::Heartbeat& beat, Instant now) {
  on_heard(requester.node, now + rpc::slack_of(beat.slack_ms));
  refused_.erase(stream);
  waiting_.erase(stream);
  if (!beat.leases.empty()) waiting_[stream] = {requester, beat, now};
  // A lease that the agent has released since must not be granted because of an earlier heartbeat.
  std::set<InstanceId> wanted;
  for (const rpc::LeaseRequest& ask : beat.leases) wanted.insert(ask.instance);
  for (Asks* earlier : {&confirming_, &confirmed_}) {
    const auto found = earlier->find(stream);
    if (found == earlier->end()) continue;
    std::erase_if(found->second.beat.leases,
                  [&](const auto& ask) { return !wanted.contains(ask.instance); });
  }
  if (!table_.keep_only(requester, beat.leases)) return false;
  if (!refused_.empty()) retry_at_ = now;
  return true;
}

void LeaseGrantor::on_closed(StreamId stream) {
  for (Asks* asks : {&waiting_, &confirming_, &confirmed_, &refused_}) asks->erase(stream);
}

void LeaseGrantor::on_state(const ClusterState& state) {
  if (!refused_.empty()) retry_at_ = began_;
  if (state.placements.shares_all_with(seen_)) return;
  const auto needs_lease = [&](const Placement& placement) {
    return placement.leased() && placement.wanted == Wanted::Run && !placement.lost &&
           placement.status.phase != Phase::Done && placement.node != self_;
  };
  state.placements.changes_since(seen_, [&](const auto* was, const auto* is) {
    table_.follow(was != nullptr ? &was->second : nullptr, is != nullptr ? &is->second : nullptr);
    if (was != nullptr && needs_lease(was->second)) {
      std::multiset<Duration>& leases = needed_.at(was->second.node);
      leases.erase(leases.find(was->second.lease));
      if (leases.empty()) needed_.erase(was->second.node);
    }
    if (is != nullptr && needs_lease(is->second)) {
      needed_[is->second.node].insert(is->second.lease);
      if (was == nullptr) heard_.try_emplace(is->second.node, std::max(began_, others_by_));
    }
    if (is != nullptr && is->second.lease != Duration{0}) ++with_lease_[is->second.node];
    if (was != nullptr && was->second.lease != Duration{0} &&
        --with_lease_.at(was->second.node) == 0)
      with_lease_.erase(was->second.node);
  });
  seen_ = state.placements;
  lapse_check_ = needed_.empty() ? kNever : began_;
}

bool LeaseGrantor::take_confirmation_request() {
  if (confirmation_pending_ || waiting_.empty()) return false;
  confirming_ = std::exchange(waiting_, {});
  confirmation_pending_ = true;
  return true;
}

void LeaseGrantor::on_confirmed(bool leads) {
  confirmation_pending_ = false;
  for (auto& [stream, asked] : std::exchange(confirming_, {})) {
    if (leads) confirmed_[stream] = std::move(asked);  // otherwise the next heartbeat asks again
  }
}

rpc::HeartbeatAck LeaseGrantor::answer(const ClusterState& state, Asked& asked, bool again,
                                       Instant now) {
  rpc::HeartbeatAck ack{asked.beat.sequence, asked.beat.sent_at_ns, term_, 0};
  std::erase_if(asked.beat.leases, [&](const rpc::LeaseRequest& ask) {
    rpc::LeaseAnswer reply{ask.instance, ""};
    Instant free_at = own_free_at_;
    if (ask.instance != 0) {
      reply = table_.answer(state, asked.requester, ask, asked.received, now);
      const auto placement = state.placements.find(ask.instance);
      free_at = placement == state.placements.end() ? now : table_.free_at(placement->second);
    } else if (asked.requester.node != self_ || now < own_free_at_) {
      reply.refusal = "an earlier coordinator may have it";
    }
    const bool granted = reply.refusal.empty();
    if (!granted && free_at > now) retry_at_ = std::min(retry_at_, free_at);
    if (granted || !again) ack.leases.push_back(std::move(reply));
    return granted;
  });
  return ack;
}

LeaseGrantor::Answers LeaseGrantor::take_answers(const ClusterState& state, Instant now) {
  Answers frames;
  const auto answer_all = [&](Asks&& asks, bool again) {
    for (auto& [stream, asked] : asks) {
      rpc::HeartbeatAck ack = answer(state, asked, again, now);
      if (!ack.leases.empty()) frames.push_back({stream, std::move(ack)});
      if (!asked.beat.leases.empty()) refused_[stream] = std::move(asked);
    }
  };
  answer_all(std::exchange(confirmed_, {}), false);
  if (now >= retry_at_) {
    retry_at_ = kNever;
    answer_all(std::exchange(refused_, {}), true);
  }
  return frames;
}

std::vector<NodeName> LeaseGrantor::take_lapsed(Instant now, Instant not_before) {
  std::vector<NodeName> lapsed;
  if (now < lapse_check_) return lapsed;
  lapse_check_ = kNever;
  for (const auto& [node, leases] : needed_) {
    const Duration lease = *leases.begin();
    Instant& heard = heard_.try_emplace(node, began_).first->second;
    if (heard == kNever) continue;
    const Instant from = std::max(heard, table_.extended_until(node));
    const Instant lapses = std::max(from + lease, not_before);
    const Instant overdue = std::max(from + lease / 2, not_before);
    if (now < lapses) {
      if (now >= overdue && in_contact_.erase(node) != 0) overdue_.push_back(node);
      lapse_check_ = std::min(lapse_check_, now < overdue ? overdue : lapses);
      continue;
    }
    in_contact_.erase(node);
    heard = kNever;
    lapsed.push_back(node);
  }
  return lapsed;
}

}  // namespace muster::failover
