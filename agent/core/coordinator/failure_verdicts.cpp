#include "agent/core/coordinator/failure_verdicts.h"

#include <algorithm>
#include <utility>

#include "agent/core/coordinator/agent_pacing.h"
#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/policy/data_location.h"
#include "failover/leases/promisers.h"
#include "identity/joining.h"

namespace muster::agent {

using gossip::MemberState;

namespace {

// How long a heartbeat proves that its node is alive. This is longer than the heartbeat interval,
// and shorter than membership needs to detect a failure.
constexpr Duration kBeatShowsLife = std::chrono::milliseconds(750);
// How often to search for nodes that can be forgotten.
constexpr Duration kForgetEvery = std::chrono::minutes(1);
// A node counts as silent after this time, which is more than two heartbeat intervals. A node that
// went down together with a node that has been declared failed has been silent for at least this
// long.
constexpr Duration kSilentAfter = std::chrono::seconds(1);
constexpr Duration kTimeToRegister = std::chrono::seconds(2);  // with a new coordinator
// Limits the failures in one batch, and separately the cut-offs, because each affects all instances
// of its node. The batch changes the state, so another batch follows with the rest.
constexpr std::size_t kVerdictsPerBatch = 250;

bool has_unfenced_instance(const ClusterState& state, const NodeName& node) {
  return std::ranges::any_of(placements_on(state, node),
                             [](const Placement* one) { return may_run_unfenced(*one); });
}

}  // namespace

void FailureVerdicts::on_sighting(const NodeName& node, const Sighting& sighting) {
  contradicted_.erase(node);
  if (sighting.state == MemberState::Alive) doubted_.erase(node);
  watched_.insert(node);
  suspects_.erase(node);
  if (sighting.state != MemberState::Suspect) return;
  suspects_.insert(node);
  suspected_[node] = sighting.evidence;
}

// True if no decision about the node is needed until its record, its sighting or its stream
// changes.
bool FailureVerdicts::is_settled(const ClusterState& state, const NodeName& node) const {
  const auto record = state.nodes.find(node);
  if (record == state.nodes.end() || record->second.state != NodeState::Alive) return true;
  return !record->second.cut_off &&
         (node == self_ || (has_stream(node) && seen_alive(sightings_, node) != nullptr));
}

void FailureVerdicts::follow(const ClusterState& state) {
  state.nodes.changes_since(nodes_, [&](const auto* was, const auto* is) {
    watched_.insert((is != nullptr ? is : was)->first);
  });
  nodes_ = state.nodes;
  std::erase_if(watched_, [&](const NodeName& node) {
    if (!is_settled(state, node)) return false;
    unheard_.erase(node);
    expected_.erase(node);
    return true;
  });
}

std::optional<std::string> FailureVerdicts::why_failed(const NodeRecord& record,
                                                       const Witnesses& witnesses, Instant now) {
  const NodeName& node = record.info.name;
  const auto seen = sightings_.find(node);
  const auto witnessed = witnesses.failed().find(node);
  if (seen != sightings_.end() && seen->second.state != MemberState::Failed) {
    expected_.erase(node);
    if (witnessed == witnesses.failed().end()) return std::nullopt;
  }
  if (is_expected(record, now) || is_doubted(node, now)) return std::nullopt;
  if (witnessed != witnesses.failed().end()) return witnessed->second;
  if (seen != sightings_.end())
    return is_contradicted(node, now) ? std::nullopt : std::optional(seen->second.evidence);
  if (now - began_ < options_.unseen_max) return std::nullopt;
  return "no member has seen it since " + self_ + " became coordinator";
}

// Gossip alone does not prove that a registered agent has left. A restarted agent counts
// incarnations from 0, so a member that was cut off may spread the outdated claim that the previous
// agent left. An agent that really leaves announces that on its stream.
bool FailureVerdicts::has_left(const NodeRecord& record, Instant now) {
  const AgentSession* agent = sessions_.of_node(record.info.name);
  if (agent == nullptr || record.leaves()) return true;
  return (agent->shutdown_notice && agent->shutdown_notice->for_good()) ||
         !is_contradicted(record.info.name, now);
}

// Waits briefly while witnesses miss other nodes too. If those went down at the same moment, their
// verdicts arrive within a heartbeat interval. The mass-failure brake then sees all failures, and
// no work is moved to one of those nodes.
bool FailureVerdicts::waits_for_others(const std::vector<NodeFailed>& failures,
                                       const Witnesses& witnesses, Instant now) {
  failures_since_ = failures.empty() ? kNever : std::min(failures_since_, now);
  if (failures.empty()) return false;
  const bool others = std::ranges::any_of(witnesses.missed(), [&](const NodeName& node) {
    return !witnesses.failed().contains(node) &&
           !std::ranges::binary_search(failures, node, {}, &NodeFailed::node);
  });
  const Duration longest =
      rpc::kHeartbeatInterval + heartbeat_slack(nodes_.size()) + 2 * options_.probe_interval;
  return others && waits_until(failures_since_ + longest, now);
}

std::vector<CommandBody> FailureVerdicts::take_verdicts(const ClusterState& state,
                                                        const Witnesses& witnesses, Instant now) {
  std::vector<CommandBody> verdicts;
  for (const auto& [node, evidence] : std::exchange(suspected_, {})) {
    const auto record = state.nodes.find(node);
    const bool alive = record != state.nodes.end() && record->second.state == NodeState::Alive &&
                       !record->second.shutdown_notice;
    if (alive) verdicts.emplace_back(NodeSuspected{node, evidence});
  }
  expected_check_ = kNever;
  for (const auto& [node, evidence] : witnesses.failed()) watched_.insert(node);
  std::vector<NodeFailed> failures;
  for (const NodeName& node : watched_) {
    const auto record = state.nodes.find(node);
    if (record == state.nodes.end() || record->second.state != NodeState::Alive || node == self_)
      continue;
    const auto seen = sightings_.find(node);
    if (identity::is_revoked(state, node) && !has_stream(node)) {
      // The node may be alive and visible to membership, but the coordinator cannot send it
      // anything.
      verdicts.emplace_back(NodeFailed{node, "its certificate is revoked"});
    } else if (seen != sightings_.end() && seen->second.state == MemberState::Left) {
      if (has_left(record->second, now)) verdicts.emplace_back(NodeLeft{node});
    } else if (auto why = why_failed(record->second, witnesses, now)) {
      failures.push_back({node, std::move(*why)});
    }
  }
  if (waits_for_others(failures, witnesses, now)) return verdicts;
  failures.resize(std::min(failures.size(), kVerdictsPerBatch));
  verdicts.insert(verdicts.end(), failures.begin(), failures.end());
  return verdicts;
}

void FailureVerdicts::on_quorum_back(Instant now) {
  quorum_back_ = now;
  for (const auto& [node, seen] : sightings_) {
    if (seen.state != MemberState::Alive) doubted_.insert(node);
  }
}

bool FailureVerdicts::is_doubted(const NodeName& node, Instant now) {
  if (waits_until(grace_until_, now)) return true;
  if (!doubted_.contains(node)) return false;
  const Instant until =
      quorum_back_ + (has_stream(node) ? options_.unseen_max : options_.doubt_max);
  return waits_until(until, now);
}

bool FailureVerdicts::is_expected(const NodeRecord& record, Instant now) {
  if (!record.shutdown_notice || record.shutdown_notice->for_good()) return false;
  const auto wait = std::chrono::milliseconds(record.shutdown_notice->return_within_ms);
  const Instant until = expected_.try_emplace(record.info.name, now + wait).first->second;
  return waits_until(until, now);
}

// True while the agent's heartbeats continue. The node will probably refute the verdict soon, and
// moving its work costs more than waiting.
bool FailureVerdicts::is_contradicted(const NodeName& node, Instant now) {
  const AgentSession* agent = sessions_.of_node(node);
  if (agent == nullptr) return false;
  const Instant since = contradicted_.try_emplace(node, now).first->second;
  const Instant until =
      std::min(agent->beat_at + kBeatShowsLife + agent->slack() + sessions_.input_delay().now(),
               since + options_.doubt_max);
  return waits_until(until, now);
}

bool FailureVerdicts::waits_until(Instant until, Instant now) {
  if (now >= until) return false;
  expected_check_ = std::min(expected_check_, until);
  return true;
}

// A node is cut off if it is alive but the coordinator cannot reach its agent. No new instances are
// placed there.
std::vector<CommandBody> FailureVerdicts::take_cut_offs(const ClusterState& state, Instant now) {
  cut_off_check_ = kNever;
  std::vector<CommandBody> changes;
  const Instant all_registered_by = began_ + time_to_register(state.nodes.size());
  for (const NodeName& node : watched_) {
    const auto record = state.nodes.find(node);
    const bool alive = record != state.nodes.end() && record->second.state == NodeState::Alive;
    if (!alive || has_stream(node) || node == self_) {
      unheard_.erase(node);
      // An earlier coordinator may have marked the node as cut off.
      if (alive && record->second.cut_off) changes.emplace_back(NodeCutOff{node, false});
      continue;
    }
    const Instant first_due = std::max(now, all_registered_by) + options_.unheard_max;
    const Unheard& missing = unheard_.try_emplace(node, Unheard{first_due}).first->second;
    const Instant due =
        missing.lease_lapsed ? missing.due : std::max(missing.due, sessions_.burst_until());
    if (record->second.cut_off) continue;
    if (now >= due) {
      changes.emplace_back(NodeCutOff{node, true});
    } else {
      cut_off_check_ = std::min(cut_off_check_, due);
    }
  }
  if (changes.size() > kVerdictsPerBatch)
    changes.erase(changes.begin() + kVerdictsPerBatch, changes.end());
  return changes;
}

// True if the node has labels, taints, a maintenance mode, or registered services or checks. Only
// the masters store these, so a node that was forgotten would return without them.
static bool has_operator_settings(const ClusterState& state, const NodeRecord& node) {
  if (node.marks.removed) return false;
  const std::string prefix = registration_key(node.info.name, "");
  const auto service = state.registrations.lower_bound(prefix);
  bool has_registration =
      service != state.registrations.end() && service->first.starts_with(prefix);
  each_registered_check(state.checks, node.info.name,
                        [&](const CheckRecord& /*check*/) { has_registration = true; });
  return !node.marks.labels.empty() || !node.marks.taints.empty() ||
         node.maintenance != Maintenance::None || has_registration;
}

std::vector<NodeName> FailureVerdicts::forgettable(const ClusterState& state, WallTime wall) const {
  std::vector<NodeName> names;
  if (options_.forget_after == Duration::zero()) return names;
  for (const auto& [name, record] : state.nodes) {
    const bool dead = record.state != NodeState::Alive && !state.masters.contains(name);
    if (!dead || wall - record.since < options_.forget_after) continue;
    if (!has_operator_settings(state, record) && !failover::has_possible_holder(state, name) &&
        !has_local_data(state, name) && !has_unfenced_instance(state, name))
      names.push_back(name);
  }
  return names;
}

void FailureVerdicts::on_lease_lapsed(const NodeName& node, Instant now) {
  unheard_[node] = {now, true};
  watched_.insert(node);
}

void FailureVerdicts::begin(Instant now) {
  began_ = now;
  unseen_check_ = now + options_.unseen_max;
  schedule_forgetting(now);
  nodes_ = {};
  failures_since_ = kNever;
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

// True if the node has not confirmed an assignment. The fault may be that no master can send to the
// node, so a new coordinator would not help. Instead, the planner replaces the instance.
static bool owes_confirmation(const ClusterState& state, const NodeName& node) {
  return std::ranges::any_of(placements_on(state, node), [](const Placement* placement) {
    return placement->status.phase == Phase::Pending && !placement->lost;
  });
}

bool FailureVerdicts::is_cut_from_workers(const ClusterState& state, Duration silence,
                                          bool also_cut_off, Instant now) const {
  const Instant heard = sessions_.workers_heard();
  const Instant since = heard >= began_ ? heard : began_ + kTimeToRegister;
  if (now - since < silence || now < grace_until_) return false;
  return std::any_of(state.nodes.begin(), state.nodes.end(), [&](const auto& entry) {
    const NodeRecord& record = entry.second;
    const auto seen = sightings_.find(entry.first);
    return !record.info.master && record.state == NodeState::Alive && !record.shutdown_notice &&
           (also_cut_off || !record.cut_off) && seen != sightings_.end() &&
           seen->second.state == MemberState::Alive && !owes_confirmation(state, entry.first);
  });
}

std::set<NodeName> FailureVerdicts::unheard() const {
  std::set<NodeName> nodes;
  for (const auto& [node, missing] : unheard_) nodes.insert(nodes.end(), node);
  return nodes;
}

std::set<NodeName> FailureVerdicts::silent(Instant now) const {
  const bool all_had_time_to_register = now - began_ >= kSilentAfter;
  std::set<NodeName> nodes = all_had_time_to_register ? unheard() : std::set<NodeName>();
  for (const auto& [stream, agent] : sessions_.all()) {
    if (agent.registered &&
        now - agent.last_heard >= kSilentAfter + agent.slack() + sessions_.input_delay().now())
      nodes.insert(agent.node);
  }
  return nodes;
}

}  // namespace muster::agent
