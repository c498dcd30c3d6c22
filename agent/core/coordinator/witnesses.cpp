#include "agent/core/coordinator/witnesses.h"

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <utility>

#include "agent/core/coordinator/agent_pacing.h"

namespace muster::agent {
namespace {

constexpr Duration kGatherFor = std::chrono::milliseconds(5);  // so that cases share requests
constexpr std::size_t kCandidatesMax = 32;  // agents to search for witnesses in different zones
constexpr int kAsksMax = 3;                 // per round, because witnesses may be dead or busy too
// The timeout of a round's last request, in probe intervals. An overloaded witness waits for up to
// eight intervals before it reports.
constexpr int kLastAskIntervals = 10;
constexpr Duration kVerdictKept = std::chrono::seconds(5);  // an older verdict may be wrong
constexpr std::size_t kWitnessesNamedMax = 4;

std::string evidence_of(const std::set<NodeName>& witnesses, Duration took) {
  std::string names;
  std::size_t count = 0;
  for (auto one = witnesses.begin(); one != witnesses.end() && count < kWitnessesNamedMax; ++one)
    names += (count++ == 0 ? "" : ", ") + *one;
  if (count < witnesses.size())
    names += " and " + std::to_string(witnesses.size() - count) + " more";
  char time[32];
  std::snprintf(time, sizeof time, "%.2f s", seconds(took));
  return "its agent is silent, and witnesses did not reach it for " + std::string(time) + ": " +
         names;
}

}  // namespace

void Witnesses::on_heartbeat(StreamId stream, const NodeName& node, const rpc::Heartbeat& beat,
                             Instant now) {
  heartbeats_.on_heartbeat(stream, beat, now);
  holder_requests_.erase(node);
  on_alive(node);
}

void Witnesses::on_closed(StreamId stream, const NodeName& node) {
  heartbeats_.on_closed(stream);
  to_open_.emplace(node, 0);
}

void Witnesses::on_suspected(const NodeName& node) { to_open_.emplace(node, 1); }

// Closes the node's case. A node without a stream gets a new case: the gossip may predate the
// node's death, and no stream is left whose closing could open another case.
void Witnesses::on_alive(const NodeName& node) {
  const bool was_open = to_open_.erase(node) != 0 || cases_.contains(node);
  close(node);
  if (was_open && sessions_.of_node(node) == nullptr) to_open_.emplace(node, 0);
}

void Witnesses::close(const NodeName& node) {
  changed_ = missed_.erase(node) != 0 || changed_;
  failed_.erase(node);
  cases_.erase(node);
}

void Witnesses::reopen(const NodeName& node) {
  close(to_open_.emplace(node, 0).first->first);  // `node` may refer to the erased case's key
}

void Witnesses::on_report(const NodeName& witness, const rpc::WitnessReport& report, Instant now) {
  on_alive(witness);
  for (const NodeName& node : report.reached) {
    if (const auto asked = holder_requests_.find(node);
        asked != holder_requests_.end() && asked->second == report.id) {
      holder_requests_.erase(asked);
      detour_ = Detour{node, witness};
    }
    const auto found = cases_.find(node);
    if (found != cases_.end() && report.id >= found->second.first_request) close(node);
  }
  for (const NodeName& node : report.missed) {
    const auto found = cases_.find(node);
    if (found == cases_.end()) continue;
    Case& open = found->second;
    if (report.id < open.round_request || !open.asked.contains(witness)) continue;
    open.missed_by.insert(witness);
    if (open.missed_by.size() == kNeeded) on_missed(node, open, now);
  }
}

// In a large cluster a new coordinator costs more than one failover. UDP alone is used, because the
// kernel of a stalled agent still accepts connections.
void Witnesses::ask_masters(const ClusterState& state, const NodeName& holder, Instant now) {
  constexpr Duration kProgressWithin = std::chrono::seconds(1);
  const auto record = state.nodes.find(holder);
  const AgentSession* agent = sessions_.of_node(holder);
  if (record == state.nodes.end() || record->second.state != NodeState::Alive ||
      record->second.shutdown_notice || reconnect_wait(state.nodes.size()) != Duration{0} ||
      (agent != nullptr && now < agent->progress_at + kProgressWithin))
    return;
  const rpc::WitnessRequest request{++last_request_, {{holder, record->second.info.gossip}}};
  holder_requests_[holder] = request.id;
  for (const auto& [name, master] : state.masters) {
    const AgentSession* witness =
        name == self_ || name == holder ? nullptr : sessions_.of_node(name);
    if (witness != nullptr) effects_.emplace_back(SendFrame{sessions_.stream_of(name), request});
  }
}

// Ends a round in which enough witnesses have missed the node.
void Witnesses::on_missed(const NodeName& node, Case& open, Instant now) {
  changed_ = missed_.insert(node).second || changed_;
  open.all_missed_by.merge(std::exchange(open.missed_by, {}));
  open.asked.clear();
  if (++open.rounds_missed < options_.witness_rounds) {
    open.asks = 0;
    open.due = now;
    return schedule_run(now);
  }
  open.asks = kAsksMax;
  open.due = now + kVerdictKept;
  failed_.emplace(node, evidence_of(open.all_missed_by, now - open.opened));
  sessions_.give_up(node);  // otherwise its silent stream would get it admitted again
  changed_ = true;
}

void Witnesses::schedule_run(Instant now) {
  next_run_ = std::min(next_run_, std::max(now, last_run_ + kGatherFor));
}

void Witnesses::follow(const ClusterState& state) {
  state.nodes.changes_since(nodes_, [&](const auto* was, const auto* is) {
    if (is == nullptr || is->second.state != NodeState::Alive || is->second.shutdown_notice)
      close((is != nullptr ? is : was)->first);
  });
  nodes_ = state.nodes;
}

void Witnesses::open(const ClusterState& state, Instant now) {
  for (const auto& [node, rounds_missed] : std::exchange(to_open_, {})) {
    const auto found = state.nodes.find(node);
    if (found == state.nodes.end() || node == self_) continue;
    const NodeRecord& record = found->second;
    if (record.state != NodeState::Alive || record.shutdown_notice) continue;
    const Case fresh{record.info.gossip, now, rounds_missed, last_request_ + 1, {}, now};
    if (cases_.emplace(node, fresh).second) schedule_run(now);
  }
}

bool Witnesses::step(const ClusterState& state, Instant not_before, Instant now) {
  const Duration grace = options_.probe_interval + sessions_.input_delay().now();
  for (const StreamId stream : heartbeats_.take_overdue(grace))
    to_open_.emplace(sessions_.registered_on(stream), 0);
  const bool small = state.nodes.size() <= kSmallCluster;
  if (small || now < not_before) {
    while (!cases_.empty()) reopen(cases_.begin()->first);
    if (small) to_open_.clear();
    next_run_ = to_open_.empty() ? kNever : not_before;
    return std::exchange(changed_, false);
  }
  if (!state.nodes.shares_all_with(nodes_)) follow(state);
  open(state, now);
  if (now >= next_run_) run_cases(now);
  return std::exchange(changed_, false);
}

void Witnesses::run_cases(Instant now) {
  last_run_ = now;
  std::vector<NodeName> expired;
  std::vector<Cases::value_type*> due;
  auto from = heartbeats_.due().rbegin();
  for (auto& entry : cases_) {
    if (now < entry.second.due) continue;
    entry.second.asks == kAsksMax ? expired.push_back(entry.first) : due.push_back(&entry);
    if (due.size() == rpc::kWitnessTargetsMax) ask(std::exchange(due, {}), from, now);
  }
  if (!due.empty()) ask(due, from, now);
  // Nothing else would open a new case for a node whose stream is gone.
  for (const NodeName& node : expired) reopen(node);
  next_run_ = expired.empty() ? kNever : now + kGatherFor;
  for (const auto& [node, open] : cases_) next_run_ = std::min(next_run_, open.due);
}

// The first round uses only UDP, because that is cheap and most cases end there.
void Witnesses::ask(const std::vector<Cases::value_type*>& about, Cursor& from, Instant now) {
  const std::vector<StreamId> witnesses = choose(from);
  rpc::WitnessRequest request{++last_request_};
  for (Cases::value_type* entry : about) {
    auto& [node, open] = *entry;
    const bool begins_round = open.asks++ == 0;
    if (begins_round) open.round_request = request.id;
    open.due = now + (open.asks < kAsksMax ? options_.probe_interval * 3 / 2
                                           : options_.probe_interval * kLastAskIntervals);
    for (const StreamId witness : witnesses) open.asked.insert(sessions_.registered_on(witness));
    const bool last_round = open.rounds_missed + 1 >= options_.witness_rounds;
    request.targets.push_back({node, open.gossip, open.rounds_missed != 0 || last_round});
    // The node's next heartbeat may not be due before the verdict, so the node itself is asked too.
    const AgentSession* agent = sessions_.of_node(node);
    if (begins_round && open.rounds_missed == 1 && agent != nullptr)
      effects_.emplace_back(SendFrame{sessions_.stream_of(node), rpc::WitnessRequest{request.id}});
  }
  for (const StreamId witness : witnesses) effects_.emplace_back(SendFrame{witness, request});
}

bool Witnesses::can_witness(const AgentSession& agent) const {
  const Sighting* seen = seen_alive(sightings_, agent.node);
  return agent.node != self_ && !agent.shutdown_notice && !cases_.contains(agent.node) &&
         seen != nullptr && seen->state == gossip::MemberState::Alive;
}

// Prefers the agents that were heard most recently. They have survived whatever happened, and the
// choice changes all the time.
std::vector<StreamId> Witnesses::choose(Cursor& from) const {
  const HeartbeatOrder::Due& all = heartbeats_.due();
  std::vector<StreamId> chosen;
  std::vector<StreamId> others;
  std::set<std::string_view> zones;
  for (std::size_t looked = 0; looked < all.size() && chosen.size() < kAsked &&
                               chosen.size() + others.size() < kCandidatesMax;
       ++looked) {
    if (from == all.rend()) from = all.rbegin();
    const StreamId stream = (from++)->second;
    const AgentSession* agent = sessions_.registered(stream);
    if (agent == nullptr || !can_witness(*agent)) continue;
    (zones.insert(agent->info.zone).second ? chosen : others).push_back(stream);
  }
  others.resize(std::min(others.size(), kAsked - chosen.size()));
  chosen.insert(chosen.end(), others.begin(), others.end());
  if (chosen.size() < kNeeded) chosen.clear();
  return chosen;
}

}  // namespace muster::agent
