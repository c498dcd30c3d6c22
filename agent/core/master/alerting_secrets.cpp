#include "agent/core/master/alerting_secrets.h"

#include <set>
#include <string>

namespace muster::agent {
namespace {

using SecretNames = std::set<std::string>;

// Includes the secrets of all stored versions, because a rollback can return to any of them.
SecretNames alerting_secrets(const ClusterState& state) {
  SecretNames names;
  const auto alerts = state.sets.find(kAlertsSet);
  if (alerts == state.sets.end()) return names;
  for (const SetVersion& version : alerts->second.versions)
    names.insert(version.secrets.begin(), version.secrets.end());
  return names;
}

SecretNames secrets_of_workload(const ClusterState& state, const std::string& name) {
  const auto found = state.workloads.find(name);
  if (found == state.workloads.end()) return {};
  const WorkloadSpec& spec = found->second.spec;
  SecretNames names = download_secrets_of(spec);
  names.merge(certificate_secrets_of(spec));
  for (const auto* probe : {&spec.startup, &spec.liveness, &spec.readiness}) {
    if (*probe) names.merge(secrets_of(**probe));
  }
  for (const Pin& pin : found->second.pins) {
    if (pin.source == FileSource::Secret) names.insert(pin.name);
  }
  return names;
}

SecretNames secrets_of_set(const ClusterState& state, const std::string& name) {
  SecretNames names;
  const auto set = state.sets.find(name);
  if (set == state.sets.end()) return names;
  for (const auto& [file, digest] : set->second.versions.back().files) {
    const std::vector<std::string>& named = state.contents.at(digest).names.secrets;
    names.insert(named.begin(), named.end());
  }
  return names;
}

SecretNames secrets_named_by(const CommandBody& body, const ClusterState& after) {
  if (const auto* put = get_if<PutCheck>(&body)) return secrets_of(put->spec.probe);
  if (const auto* put = get_if<PutWorkload>(&body))
    return secrets_of_workload(after, put->spec.name);
  if (const auto* put = get_if<PutConfig>(&body)) return secrets_of_set(after, put->name);
  if (const auto* steer = get_if<SteerRollout>(&body);
      steer && steer->order == RolloutOrder::Revert)
    return secrets_of_workload(after, steer->workload);
  SecretNames names;
  if (const auto* manifest = get_if<ApplyManifest>(&body)) {
    for (const PutWorkload& put : manifest->workloads)
      names.merge(secrets_of_workload(after, put.spec.name));
    for (const PutCheck& put : manifest->checks) names.merge(secrets_of(put.spec.probe));
  }
  if (const auto* put = get_if<PutSecret>(&body)) {
    for (const SecretValue& secret : put->all()) names.insert(secret.name);
  }
  return names;
}

// Fails if a workload or a check uses one of the secrets in `added`. An operator may have
// referenced such a secret before it existed.
Status check_unshared(const ClusterState& state, const SecretNames& added) {
  const auto check = [&](const SecretNames& used, const std::string& user) -> Status {
    for (const std::string& name : used) {
      if (!added.contains(name)) continue;
      return fail(Code::Conflict, ("secret " + name + " is used by ").append(user) +
                                      ", so operators can read it: give the alerting "
                                      "configuration a secret of its own");
    }
    return {};
  };
  for (const auto& [name, record] : state.checks) {
    if (Status ok = check(secrets_of(record.spec.probe), "check " + name); !ok) return ok;
  }
  for (const auto& [name, record] : state.workloads) {
    if (Status ok = check(secrets_of_workload(state, name), "workload " + name); !ok) return ok;
  }
  return {};
}

}  // namespace

Status check_alerting_secrets(const ClusterState& before, const ClusterState& after,
                              const Command& command) {
  if (command.by.role == to_text(Role::Admin)) {
    const auto* put = get_if<PutConfig>(&command.body);
    const bool has_roles = !before.authorities.empty();
    if (!has_roles || put == nullptr || put->name != kAlertsSet) return {};
    SecretNames added = alerting_secrets(after);
    for (const std::string& name : alerting_secrets(before)) added.erase(name);
    return added.empty() ? Status() : check_unshared(before, added);
  }
  const SecretNames reserved = alerting_secrets(before);
  if (reserved.empty()) return {};
  for (const std::string& name : secrets_named_by(command.body, after)) {
    if (!reserved.contains(name)) continue;
    return fail(Code::PermissionDenied,
                "secret " + name +
                    " is used by the alerting configuration: only admins change it or use it");
  }
  return {};
}

}  // namespace muster::agent
