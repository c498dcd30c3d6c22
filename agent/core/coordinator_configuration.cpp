// The part of Coordinator that brings configuration to agents: that of their copies, and their own.
#include <utility>

#include "agent/core/coordinator.h"

namespace muster::agent {

using configuration::Taker;

void Coordinator::supply(StreamId stream, SupplyNews news) {
  if (news.changed.empty() && news.gone.empty()) return;
  effects_.emplace_back(SendFrame{stream, std::move(news)});
}

void Coordinator::tell_supplies(const ClusterState& state, WallTime wall, Instant now) {
  for (auto& [stream, news] : supplier_->take_keys(state, wall, now))
    supply(stream, std::move(news));
  for (const StreamId stream : std::exchange(owed_, {})) {
    const auto agent = agents_.find(stream);
    if (agent == agents_.end() || !agent->second.sent) continue;
    configuration::Supplier::Parcel parcel = supplier_->assign(stream, *agent->second.sent, state);
    supply(stream, std::move(parcel.before));
    supply(stream, std::move(parcel.after));
  }
}

void Coordinator::on_config(StreamId stream, const AgentsReport& report) {
  const auto found = agents_.find(stream);
  if (found == agents_.end() || !found->second.registered) return;
  found->second.config = report;
  dirty_ = true;
}

void Coordinator::tell_config(const ClusterState& state, StreamId stream, Agent& agent) {
  const Rollout& rollout = state.rollout;
  if (agent.info.state_version < kConfigSince) return;
  const bool tries = rollout.under_way() && configuration::is_due(rollout, agent.node);
  const std::pair wanted(tries ? rollout.attempt : 0, tries ? rollout.version : rollout.good());
  const auto before = std::exchange(agent.config_sent, wanted);
  if (before == wanted || (!before && wanted.second == 0 && agent.config == AgentsReport{})) return;
  effects_.emplace_back(SendFrame{
      stream, AgentsConfig{wanted.first, wanted.second,
                           configuration::agents_files(state, wanted.second), rollout.step_at}});
}

std::vector<Taker> Coordinator::takers(const ClusterState& state) const {
  std::map<std::string_view, const AgentsReport*> reports;
  for (const auto& [stream, agent] : agents_) {
    if (agent.registered && agent.config.attempt == state.rollout.attempt)
      reports[agent.node] = &agent.config;
  }
  std::vector<Taker> all;
  for (const auto& [name, node] : state.nodes) {
    Taker& one = all.emplace_back(Taker{.name = name, .since = node.since});
    const auto report = reports.find(name);
    const Verdict verdict = report == reports.end() ? Verdict::Trying : report->second->verdict;
    if (verdict == Verdict::Failed) {
      one = {name, Taker::State::Failed, report->second->why};
    } else if (node.state == NodeState::Failed) {
      one.state = Taker::State::Lost;
    } else if (node.state == NodeState::Left || node.cut_off) {
      one.state = Taker::State::Away;
    } else if (node.info.state_version < kConfigSince && state.rollout.under_way()) {
      one = {name, Taker::State::Failed,
             "runs muster " + node.info.version + ", which is too old for it"};
    } else if (verdict == Verdict::Good) {
      one.state = Taker::State::Good;
    }
  }
  return all;
}

// First those to whom it says something new, or they would prove nothing; masters last.
std::optional<StepConfig> Coordinator::config_step(const ClusterState& state, WallTime wall) const {
  const Rollout& rollout = state.rollout;
  if (!configuration::is_watched(rollout, wall)) return std::nullopt;
  std::map<std::uint64_t, std::vector<configuration::Layer>> layers;
  const auto layers_of = [&](std::uint64_t version) -> const std::vector<configuration::Layer>& {
    const auto [known, fresh] = layers.try_emplace(version);
    if (fresh && options_.read_layers) {
      // What this master cannot read, agents may: then all are alike to it.
      known->second =
          options_.read_layers(configuration::agents_files(state, version)).value_or(known->second);
    }
    return known->second;
  };
  const auto rank = [&](const NodeName& name) {
    const NodeInfo& node = state.nodes.at(name).info;
    const bool news =
        configuration::differ_for(layers_of(rollout.before), layers_of(rollout.version), node);
    return (news ? 0 : 3) + (name == self_ ? 2 : node.master ? 1 : 0);
  };
  auto step = configuration::next_step(rollout, takers(state), rank, wall);
  if (!step) return std::nullopt;
  return StepConfig{rollout.attempt, step->stage, std::move(step->added), std::move(step->why)};
}

}  // namespace muster::agent
