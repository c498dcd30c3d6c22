#include "agent/core/coordinator/failure_verdicts.h"

#include <algorithm>
#include <utility>

#include "base/model/instance_index.h"
#include "identity/joining.h"

namespace muster::agent {

using gossip::MemberState;

namespace {

// More than lies between two heartbeats, and less than membership needs to find a death.
constexpr Duration kBeatShowsLife = std::chrono::milliseconds(750);
constexpr Duration kForgetEvery = std::chrono::minutes(1);  // a look at who is dead for long
// More than two heartbeats. A node that went down with one that has failed by now is silent as
// long.
constexpr Duration kSilentAfter = std::chrono::seconds(1);
constexpr Duration kTimeToRegister = std::chrono::seconds(2);  // with a new coordinator

}  // namespace

void FailureVerdicts::on_sighting(const NodeName& node, const Sighting& sighting) {
  contradicted_.erase(node);
  if (sighting.state == MemberState::Alive) doubted_.erase(node);
  if (sighting.state == MemberState::Suspect) suspected_[node] = sighting.evidence;
}

std::vector<CommandBody> FailureVerdicts::take_verdicts(const ClusterState& state, Instant now) {
  std::vector<CommandBody> verdicts;
  for (const auto& [node, evidence] : std::exchange(suspected_, {})) {
    const auto record = state.nodes.find(node);
    const bool alive = record != state.nodes.end() && record->second.state == NodeState::Alive &&
                       !record->second.parting;
    if (alive) verdicts.emplace_back(NodeSuspected{node, evidence});
  }
  expected_check_ = kNever;
  for (const auto& [node, record] : state.nodes) {
    if (record.state != NodeState::Alive || node == self_) continue;
    const auto seen = sightings_.find(node);
    const bool unseen = seen == sightings_.end() || seen->second.state == MemberState::Failed;
    if (!unseen) expected_.erase(node);
    if (identity::is_revoked(state, node) && !has_stream(node)) {
      // It may live, and be seen by membership, but can be told nothing any more.
      verdicts.emplace_back(NodeFailed{node, "its certificate is revoked"});
    } else if (unseen && (is_expected(record, now) || is_doubted(node, now))) {
      continue;
    } else if (seen == sightings_.end()) {
      if (now - began_ >= options_.unseen_max) {
        verdicts.emplace_back(
            NodeFailed{node, "no member has seen it since " + self_ + " became coordinator"});
      }
    } else if (seen->second.state == MemberState::Failed) {
      if (!is_contradicted(node, now))
        verdicts.emplace_back(NodeFailed{node, seen->second.evidence});
    } else if (seen->second.state == MemberState::Left) {
      verdicts.emplace_back(NodeLeft{node});
    }
  }
  return verdicts;
}

void FailureVerdicts::on_quorum_back(Instant now) {
  quorum_back_ = now;
  for (const auto& [node, seen] : sightings_) {
    if (seen.state != MemberState::Alive) doubted_.insert(node);
  }
}

bool FailureVerdicts::is_doubted(const NodeName& node, Instant now) {
  if (waits_until(patient_until_, now)) return true;
  if (!doubted_.contains(node)) return false;
  const Instant until =
      quorum_back_ + (has_stream(node) ? options_.unseen_max : options_.doubt_max);
  return waits_until(until, now);
}

bool FailureVerdicts::is_expected(const NodeRecord& record, Instant now) {
  if (!record.parting || record.parting->for_good()) return false;
  const auto wait = std::chrono::milliseconds(record.parting->return_within_ms);
  const Instant until = expected_.try_emplace(record.info.name, now + wait).first->second;
  return waits_until(until, now);
}

// Its agent's heartbeats go on: the refutation is probably on its way, and moving work costs more
// than waiting for it.
bool FailureVerdicts::is_contradicted(const NodeName& node, Instant now) {
  const AgentSession* agent = sessions_.of_node(node);
  if (agent == nullptr) return false;
  const Instant since = contradicted_.try_emplace(node, now).first->second;
  const Instant until = std::min(agent->beat_at + kBeatShowsLife, since + options_.doubt_max);
  return waits_until(until, now);
}

bool FailureVerdicts::waits_until(Instant until, Instant now) {
  if (now >= until) return false;
  expected_check_ = std::min(expected_check_, until);
  return true;
}

// A node that lives and cannot be told anything: nothing new is placed there.
std::vector<CommandBody> FailureVerdicts::take_cut_offs(const ClusterState& state, Instant now) {
  cut_off_check_ = kNever;
  std::vector<CommandBody> changes;
  std::map<NodeName, Instant> unheard;
  for (const auto& [node, record] : state.nodes) {
    if (record.state != NodeState::Alive) continue;
    if (has_stream(node) || node == self_) {  // it may have been under another coordinator
      if (record.cut_off) changes.emplace_back(NodeCutOff{node, false});
      continue;
    }
    const auto before = unheard_.find(node);
    const Instant since = before == unheard_.end() ? now : before->second;
    unheard.emplace(node, since);
    if (record.cut_off) continue;
    if (now - since >= options_.unheard_max) {
      changes.emplace_back(NodeCutOff{node, true});
    } else {
      cut_off_check_ = std::min(cut_off_check_, since + options_.unheard_max);
    }
  }
  unheard_ = std::move(unheard);
  return changes;
}

std::vector<NodeName> FailureVerdicts::forgettable(const ClusterState& state, WallTime wall) const {
  std::vector<NodeName> names;
  if (options_.forget_after == Duration::zero()) return names;
  for (const auto& [name, record] : state.nodes) {
    const bool dead = record.state != NodeState::Alive && !state.masters.contains(name);
    if (!dead || wall - record.since < options_.forget_after) continue;
    // Only an operator can know that an instance in failsafe mode has ended.
    const auto in_failsafe = [](const Placement* one) { return one->status.newest_peer != 0; };
    if (std::ranges::none_of(placements_on(state, name), in_failsafe)) names.push_back(name);
  }
  return names;
}

void FailureVerdicts::on_lease_lapsed(const NodeName& node, Instant now) {
  unheard_[node] = now - options_.unheard_max;
}

void FailureVerdicts::begin(Instant now) {
  began_ = now;
  unseen_check_ = now + options_.unseen_max;
  schedule_forgetting(now);
  suspected_.clear();
  unheard_.clear();
  expected_.clear();
  contradicted_.clear();
}

void FailureVerdicts::schedule_forgetting(Instant now) {
  forget_check_ = options_.forget_after == Duration::zero() ? kNever : now;
}

bool FailureVerdicts::tick(const ClusterState& state, WallTime wall, Instant now) {
  bool due = false;
  for (Instant* check : {&cut_off_check_, &expected_check_, &unseen_check_}) {
    if (now < *check) continue;
    *check = kNever;
    due = true;
  }
  if (now < forget_check_) return due;
  forget_check_ = now + std::min<Duration>(options_.forget_after, kForgetEvery);
  return due || !forgettable(state, wall).empty();
}

Instant FailureVerdicts::deadline() const {
  return std::min({unseen_check_, forget_check_, cut_off_check_, expected_check_});
}

bool FailureVerdicts::is_cut_from_workers(const ClusterState& state, Duration silence,
                                          bool also_cut_off, Instant now) const {
  const Instant heard = sessions_.workers_heard();
  const Instant since = heard >= began_ ? heard : began_ + kTimeToRegister;
  if (now - since < silence || now < patient_until_) return false;
  return std::any_of(state.nodes.begin(), state.nodes.end(), [&](const auto& entry) {
    const NodeRecord& record = entry.second;
    const auto seen = sightings_.find(entry.first);
    return !record.info.master && record.state == NodeState::Alive && !record.parting &&
           (also_cut_off || !record.cut_off) && seen != sightings_.end() &&
           seen->second.state == MemberState::Alive;
  });
}

std::set<NodeName> FailureVerdicts::suspected() const {
  std::set<NodeName> nodes;
  for (const auto& [node, seen] : sightings_) {
    if (seen.state == MemberState::Suspect) nodes.insert(node);
  }
  return nodes;
}

std::set<NodeName> FailureVerdicts::unheard() const {
  std::set<NodeName> nodes;
  for (const auto& [node, since] : unheard_) nodes.insert(node);
  return nodes;
}

std::set<NodeName> FailureVerdicts::silent(Instant now) const {
  const bool all_had_time_to_register = now - began_ >= kSilentAfter;
  std::set<NodeName> nodes = all_had_time_to_register ? unheard() : std::set<NodeName>();
  for (const auto& [stream, agent] : sessions_.all()) {
    if (agent.registered && now - agent.last_heard >= kSilentAfter) nodes.insert(agent.node);
  }
  return nodes;
}

}  // namespace muster::agent
