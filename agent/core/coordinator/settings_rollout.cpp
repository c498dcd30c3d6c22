#include "agent/core/coordinator/settings_rollout.h"

#include <map>
#include <utility>

#include "configuration/steps.h"

namespace muster::agent {

namespace {

using configuration::RolloutTarget;

std::vector<RolloutTarget> rollout_nodes(const ClusterState& state, const AgentSessions& sessions) {
  std::map<std::string_view, const AgentsReport*> reports;
  for (const auto& [stream, agent] : sessions.all()) {
    if (agent.registered && agent.config.attempt == state.rollout.attempt)
      reports[agent.node] = &agent.config;
  }
  std::vector<RolloutTarget> all;
  for (const auto& [name, node] : state.nodes) {
    RolloutTarget& one = all.emplace_back(RolloutTarget{.name = name, .since = node.since});
    const auto report = reports.find(name);
    const Verdict verdict = report == reports.end() ? Verdict::Trying : report->second->verdict;
    if (verdict == Verdict::Failed) {
      one = {name, RolloutTarget::State::Failed, report->second->why};
    } else if (node.state == NodeState::Failed) {
      one.state = RolloutTarget::State::Lost;
    } else if (node.state == NodeState::Left || node.cut_off) {
      one.state = RolloutTarget::State::Away;
    } else if (verdict == Verdict::Good) {
      one.state = RolloutTarget::State::Good;
    }
  }
  return all;
}

}  // namespace

// Nodes whose settings change come first, because the others would not test the new version. Within
// each group, masters come last.
std::optional<StepConfig> next_settings_step(const ClusterState& state,
                                             const AgentSessions& sessions,
                                             const configuration::ReadLayers& read_layers,
                                             const NodeName& coordinator, WallTime wall) {
  const Rollout& rollout = state.rollout;
  if (!configuration::is_watched(rollout, wall)) return std::nullopt;
  std::map<std::uint64_t, std::vector<configuration::Layer>> layers;
  const auto layers_of = [&](std::uint64_t version) -> const std::vector<configuration::Layer>& {
    const auto [known, fresh] = layers.try_emplace(version);
    if (fresh && read_layers) {
      // Agents may understand a version that this master cannot read. This master then treats all
      // nodes alike.
      known->second =
          read_layers(configuration::agents_files(state, version)).value_or(known->second);
    }
    return known->second;
  };
  const auto rank = [&](const NodeName& name) {
    const NodeInfo& node = state.nodes.at(name).info;
    const bool differs =
        configuration::differ_for(layers_of(rollout.before), layers_of(rollout.version), node);
    return (differs ? 0 : 3) + (name == coordinator ? 2 : node.master ? 1 : 0);
  };
  auto step = configuration::next_step(rollout, rollout_nodes(state, sessions), rank, wall);
  if (!step) return std::nullopt;
  return StepConfig{rollout.attempt, step->stage, std::move(step->added), std::move(step->why)};
}

}  // namespace muster::agent
