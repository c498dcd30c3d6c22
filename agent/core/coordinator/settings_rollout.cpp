#include "agent/core/coordinator/settings_rollout.h"

#include <map>
#include <utility>

#include "configuration/steps.h"

namespace muster::agent {

namespace {

using configuration::Taker;

std::vector<Taker> takers(const ClusterState& state, const AgentSessions& sessions) {
  std::map<std::string_view, const AgentsReport*> reports;
  for (const auto& [stream, agent] : sessions.all()) {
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

}  // namespace

// First those to whom it says something new, or they would prove nothing; masters last.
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
      // What this master cannot read, agents may: then all are alike to it.
      known->second =
          read_layers(configuration::agents_files(state, version)).value_or(known->second);
    }
    return known->second;
  };
  const auto rank = [&](const NodeName& name) {
    const NodeInfo& node = state.nodes.at(name).info;
    const bool news =
        configuration::differ_for(layers_of(rollout.before), layers_of(rollout.version), node);
    return (news ? 0 : 3) + (name == coordinator ? 2 : node.master ? 1 : 0);
  };
  auto step = configuration::next_step(rollout, takers(state, sessions), rank, wall);
  if (!step) return std::nullopt;
  return StepConfig{rollout.attempt, step->stage, std::move(step->added), std::move(step->why)};
}

}  // namespace muster::agent
