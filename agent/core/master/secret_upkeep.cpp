#include "agent/core/master/secret_upkeep.h"

#include <algorithm>

#include "agent/core/common_version.h"
#include "agent/core/master/command_preparation.h"

namespace muster::agent {

void SecretUpkeep::on_applied(const CommandBody& body) {
  const auto is = [&]<class... Kinds>() { return (holds_alternative<Kinds>(body) || ...); };
  const auto* up = get_if<NodeUp>(&body);
  due_ = due_ || (up != nullptr && up->info.master) ||
         is.operator()<PutSecret, DeleteSecret, Reseal, PutAuthority, RetireAuthority,
                       PutAlertDocument>();
}

std::optional<CommandBody> SecretUpkeep::step(const ClusterState& state,
                                              const Electorate& electorate, bool coordinates) {
  if (!std::exchange(due_, false)) return std::nullopt;
  const std::string lacks = configuration::lack_of(state, vault_.keys);
  if (std::exchange(lacks_keys_, lacks) != lacks && !lacks.empty()) {
    emit_(Notice{Level::Error, "this master " + lacks + ": it leads only while no other can"});
  }
  if (!coordinates || under_way_) return std::nullopt;
  // A master that is not on record counts as an old one.
  if (common_version(state, electorate.masters()).version < kConfigSince) return std::nullopt;
  std::optional<CommandBody> next = next_upkeep(state, electorate);
  under_way_ = next.has_value();
  return next;
}

void SecretUpkeep::on_done(bool applied) {
  under_way_ = false;
  due_ = applied;  // else with the next change of keys or masters
}

// What is not under the key that seals now, once every master has that; and a document for alerts
// from before there were sets.
std::optional<CommandBody> SecretUpkeep::next_upkeep(const ClusterState& state,
                                                     const Electorate& electorate) const {
  if (!state.alerting.text.empty() && !state.sets.contains(kAlertsSet))
    return alerts_as_set(state, state.alerting.text);
  if (vault_.keys.empty()) return std::nullopt;
  const std::string& first = vault_.keys.front();
  for (const auto& [name, address] : electorate.masters()) {
    const auto& keys = state.nodes.at(name).info.secret_keys;
    if (std::find(keys.begin(), keys.end(), first) == keys.end()) return std::nullopt;
  }
  const auto anew = [&](const std::string& of, const Result<Blob>& clear) {
    return clear.and_then([&](const Blob& bytes) { return vault_.seal(of, bytes); });
  };
  for (const auto& [id, one] : state.authorities) {
    if (one.sealed_by == first) continue;
    if (auto sealed = anew("authority " + id, vault_.key_of(one)))
      return Reseal{id, 0, {}, *sealed};
  }
  for (const auto& [name, secret] : state.secrets) {
    for (const SecretVersion& one : secret.versions) {
      if (one.value.key == first) continue;
      if (auto sealed = anew("secret " + name, vault_.secret(name, one)))
        return Reseal{name, one.version, one.at, *sealed};
    }
  }
  return std::nullopt;
}

}  // namespace muster::agent
