#include "failover/leases/session_timers.h"

#include <algorithm>

#include "failover/leases/lease.h"
#include "failover/state/sessions.h"

namespace muster::failover {
namespace {

constexpr Duration kExpiryRetry = std::chrono::seconds(1);

// Adds the maximum clock drift, so that `time` has passed even on a client whose clock runs slow.
Instant passed_for_certain(Instant from, Duration time) {
  return from + time + time * kDriftPerMille / 1000;
}

}  // namespace

void SessionTimers::Deadlines::set(const std::string& name, Instant at) {
  if (const auto before = by_name_.extract(name)) order_.erase({before.mapped(), name});
  if (at == kNever) return;
  by_name_.emplace(name, at);
  order_.emplace(at, name);
}

std::vector<std::string> SessionTimers::Deadlines::take_due(Instant now) {
  std::vector<std::string> due;
  while (first() <= now && due.size() < kExpiredAtOnceMax / 2) {
    due.push_back(order_.begin()->second);
    set(due.back(), now + kExpiryRetry);
  }
  return due;
}

void SessionTimers::on_state(const ClusterState& state, Instant now) {
  const auto judge = [&](const std::string& id, const SessionRecord& session) {
    if (why_session_invalid(state, session.spec).empty()) return failures_.set(id, kNever);
    const bool only_node_failed = why_session_invalid(state, session.spec, true).empty();
    failures_.set(id, only_node_failed ? std::min(failures_.of(id), now + kFailedNodeGrace) : now);
  };
  state.sessions.changes_since(sessions_, [&](const auto* was, const auto* is) {
    if (is == nullptr) {
      ttls_.set(was->first, kNever);
      failures_.set(was->first, kNever);
    } else if (was == nullptr || was->second.renewed != is->second.renewed) {
      const Duration ttl = is->second.spec.ttl;
      ttls_.set(is->first, ttl == Duration{0} ? kNever : passed_for_certain(now, 2 * ttl));
      judge(is->first, is->second);
    }
  });
  sessions_ = state.sessions;
  state.lock_delays.changes_since(lock_delays_, [&](const auto* was, const auto* is) {
    if (is == nullptr) {
      delays_.set(was->first, kNever);
    } else if (was == nullptr || was->second != is->second) {
      delays_.set(is->first, passed_for_certain(now, is->second.delay));
    }
  });
  lock_delays_ = state.lock_delays;
  if (!take_failures(state)) return;
  for (const auto& [id, session] : sessions_) judge(id, session);
}

// Returns true if the sessions must be evaluated again, because a node or a check has failed. A
// recovery counts only while it can save a session.
bool SessionTimers::take_failures(const ClusterState& state) {
  if (sessions_.empty()) {  // holding the maps would force a copy-on-write with every change
    nodes_.clear();
    checks_.clear();
    return false;
  }
  bool changed = failures_.first() != kNever &&
                 !(nodes_.shares_all_with(state.nodes) && checks_.shares_all_with(state.checks));
  const auto look_for = [&changed](auto healthy) {
    return [&changed, healthy](const auto* was, const auto* is) {
      changed = changed || is == nullptr ||
                (!healthy(is->second) &&
                 (was == nullptr || healthy(was->second) || was->second.state != is->second.state));
    };
  };
  state.nodes.changes_since(
      nodes_, look_for([](const NodeRecord& node) { return node.state == NodeState::Alive; }));
  state.checks.changes_since(
      checks_, look_for([](const CheckRecord& check) { return !ends_sessions(check); }));
  nodes_ = state.nodes;
  checks_ = state.checks;
  return changed;
}

std::optional<ExpireSessions> SessionTimers::take_due(Instant now) {
  if (now < deadline()) return std::nullopt;
  ExpireSessions due;
  for (const std::string& id : ttls_.take_due(now))
    due.sessions.push_back({id, sessions_.at(id).renewed});
  for (const std::string& id : failures_.take_due(now)) due.sessions.push_back({id, 0});
  for (const std::string& key : delays_.take_due(now))
    due.lock_delays.push_back({key, lock_delays_.at(key).index});
  return due;
}

Instant SessionTimers::deadline() const {
  return std::min({ttls_.first(), failures_.first(), delays_.first()});
}

}  // namespace muster::failover
