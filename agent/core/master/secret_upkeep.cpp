#include "agent/core/master/secret_upkeep.h"

#include <algorithm>

#include "agent/core/master/command_preparation.h"

namespace muster::agent {

void SecretUpkeep::on_applied(const CommandBody& body) {
  const auto is = [&]<class... Kinds>() { return (holds_alternative<Kinds>(body) || ...); };
  const auto* up = get_if<NodeUp>(&body);
  due_ = due_ || (up != nullptr && up->info.master) ||
         is.operator()<PutSecret, DeleteSecret, Reencrypt, PutAuthority, RetireAuthority,
                       PutAlertingConfig>();
}

std::optional<CommandBody> SecretUpkeep::step(const ClusterState& state,
                                              const Electorate& electorate, bool coordinates) {
  if (!std::exchange(due_, false)) return std::nullopt;
  const std::string lacks = configuration::keyring_problem(state, vault_.keys);
  if (std::exchange(lacks_keys_, lacks) != lacks && !lacks.empty()) {
    emit_(Notice{Level::Error, "this master " + lacks + ": it leads only while no other can"});
  }
  if (!coordinates || under_way_) return std::nullopt;
  std::optional<CommandBody> next = next_upkeep(state, electorate);
  under_way_ = next.has_value();
  return next;
}

void SecretUpkeep::on_done(bool applied) {
  under_way_ = false;
  due_ = applied;  // after a failure, try again when keys or masters change
}

// Re-encrypts a secret or CA key with the current key, once every master has that key. Also
// converts an alerting configuration that predates config sets into a config set.
std::optional<CommandBody> SecretUpkeep::next_upkeep(const ClusterState& state,
                                                     const Electorate& electorate) const {
  if (!state.alerting.text.empty() && !state.sets.contains(kAlertsSet))
    return alerts_as_set(state, state.alerting.text);
  if (vault_.keys.empty()) return std::nullopt;
  const std::string& first = vault_.keys.front();
  for (const auto& [name, address] : electorate.masters()) {
    const auto node = state.nodes.find(name);  // it may not have registered yet
    if (node == state.nodes.end() || !std::ranges::contains(node->second.info.secret_keys, first))
      return std::nullopt;
  }
  const auto reencrypt = [&](const std::string& of, const Result<Blob>& clear) {
    return clear.and_then([&](const Blob& bytes) { return vault_.encrypt(of, bytes); });
  };
  for (const auto& [id, one] : state.authorities) {
    if (one.sealed_by == first) continue;
    if (auto sealed = reencrypt("authority " + id, vault_.key_of(one)))
      return Reencrypt{id, 0, {}, *sealed};
  }
  for (const auto& [name, secret] : state.secrets) {
    for (const SecretVersion& one : secret.versions) {
      if (one.value.key == first) continue;
      if (auto sealed = reencrypt("secret " + name, vault_.secret(name, one)))
        return Reencrypt{name, one.version, one.at, *sealed};
    }
  }
  return std::nullopt;
}

}  // namespace muster::agent
