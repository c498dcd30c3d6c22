// Applies the commands for secrets. No message here contains the value of a secret.
#include <algorithm>
#include <utility>

#include "failover/state/applying.h"
#include "failover/state/commands_config.h"

namespace muster::failover {
namespace {

std::uint64_t size_of(const EncryptedValue& value) { return value.bytes ? value.bytes->size() : 0; }

tl::unexpected<Error> no_secret(const std::string& name) {
  return fail(Code::NotFound,
              "no secret is named \"" + name + "\": `muster secret list` lists those there are");
}

}  // namespace

Applying::Said Applying::operator()(const PutSecret& c) {
  const auto newest = [&](const std::string& name) -> std::uint64_t {
    const auto known = state_.secrets.find(name);
    return known == state_.secrets.end() ? 0 : known->second.versions.back().version;
  };
  const auto is_unchanged = [&](const SecretValue& one) {
    return one.equals != 0 && one.equals == newest(one.name);
  };
  const std::vector<SecretValue> all = c.all();
  std::set<std::string> names;
  std::uint64_t bytes = 0;
  std::size_t created = 0;
  for (const SecretValue& one : all) {
    if (size_of(one.value) == 0) return fail(Code::InvalidArgument, "the secret is empty");
    if (!names.insert(one.name).second)
      return fail(Code::InvalidArgument, "secret " + one.name + " is there twice");
    if (!is_unchanged(one)) bytes += size_of(one.value);
    if (newest(one.name) == 0) ++created;
  }
  const bool too_many = created != 0 && state_.secrets.size() + created > kSetsMax;
  if (Status ok = bytes != 0 ? check_config_room(state_, bytes, too_many) : Status(); !ok)
    return tl::unexpected(ok.error());
  const bool by_operator = enforces_limits() && by_.role == to_text(Role::Operator);
  std::vector<std::string> changed;
  std::string text;
  for (const SecretValue& one : all) {
    const std::uint64_t current = newest(one.name);
    if (!text.empty()) text += "; ";
    if (is_unchanged(one)) {
      if (!by_operator) state_.secrets[one.name].versions.back().by_operator = false;
      text += "secret " + one.name + " is unchanged, at version " + std::to_string(current);
      continue;
    }
    state_.secrets[one.name].versions.push_back(
        {current + 1, at_, by_.name, one.value, by_operator});
    state_.config_bytes += size_of(one.value);
    text += events_.announce("secret-put", {"secret", one.name},
                             {{"version", std::to_string(current + 1)}});
    changed.push_back(one.name);
  }
  // Unchanged secrets are included: secrets that were rolled back one by one may work together.
  if (all.size() > 1) text += repin(*this, {names.begin(), names.end()}, true);
  if (all.size() == 1 && !changed.empty()) text += repin(*this, changed, true);
  for (const std::string& name : changed) {
    prune_versions(state_.secrets[name].versions, versions_in_use(state_, name, true),
                   [&](const SecretVersion& old) { state_.config_bytes -= size_of(old.value); });
  }
  return changed.empty() ? unchanged(text) : text;
}

Applying::Said Applying::operator()(const DeleteSecret& c) {
  const ClusterState& state = state_;
  const auto secret = state.secrets.find(c.name);
  if (secret == state.secrets.end()) return no_secret(c.name);
  auto used = versions_in_use(state_, c.name, true);
  if (const auto alerts = state.sets.find(kAlertsSet); alerts != state.sets.end()) {
    const std::vector<std::string>& named = alerts->second.versions.back().secrets;
    if (std::count(named.begin(), named.end(), c.name) != 0)
      used.emplace(0, "the document for alerts");
  }
  for (const auto& [name, check] : state.checks) {
    if (secrets_of(check.spec.probe).contains(c.name)) used.emplace(0, "check " + name);
  }
  for (const auto& [name, workload] : state.workloads) {
    if (download_secrets_of(workload.spec).contains(c.name) ||
        certificate_secrets_of(workload.spec).contains(c.name))
      used.emplace(0, "workload " + name);
  }
  if (!used.empty()) {
    return fail(Code::Conflict, "secret " + c.name + " is used by " + used.begin()->second);
  }
  for (const SecretVersion& old : secret->second.versions)
    state_.config_bytes -= size_of(old.value);
  state_.secrets.erase(c.name);
  return events_.announce("secret-deleted", {"secret", c.name});
}

Applying::Said Applying::operator()(const Reencrypt& c) {
  if (size_of(c.value) == 0) return fail(Code::InvalidArgument, "the secret is empty");
  if (c.version == 0) {
    AuthorityRecord* authority = state_.authorities.edit(c.name);
    if (authority == nullptr)
      return fail(Code::NotFound, "no authority has the id " + quoted(c.name));
    authority->key = *c.value.bytes;
    authority->sealed_by = c.value.key;
    return "sealed";
  }
  SecretRecord* secret = state_.secrets.edit(c.name);
  if (secret == nullptr) return no_secret(c.name);
  for (SecretVersion& one : secret->versions) {
    if (one.version != c.version || one.at != c.at) continue;
    state_.config_bytes += size_of(c.value) - size_of(one.value);
    one.value = c.value;
    return "sealed";
  }
  return fail(Code::NotFound, "secret " + c.name + " has no such version any more");
}

}  // namespace muster::failover
