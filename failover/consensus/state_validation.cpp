#include "failover/consensus/state_validation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/model/instance_index.h"
#include "failover/state/sessions.h"

namespace muster::failover {
namespace {

// Each function below returns the contradiction that it has found, or nothing.
using Contradiction = std::optional<std::string>;

Contradiction check_counter(const char* name, std::uint64_t next, std::uint64_t highest_used) {
  constexpr std::uint64_t kCounterMax = std::uint64_t{1} << 62;  // so that it cannot wrap
  const std::string is = std::string(name) + " is " + std::to_string(next);
  if (next == 0 || next > kCounterMax) return is + ", which is out of range";
  if (next <= highest_used) return is + ", but " + std::to_string(highest_used) + " is in use";
  return std::nullopt;
}

Contradiction check_counters(const ClusterState& state) {
  std::uint64_t instance = 0;
  std::uint64_t token = 0;
  for (const auto& [id, placement] : state.placements) {
    instance = std::max(instance, id);
    token = std::max(token, placement.token);
  }
  for (const auto& [name, lease] : state.leases) token = std::max(token, lease.token);
  if (auto found = check_counter("next_instance", state.next_instance, instance)) return found;
  if (auto found = check_counter("next_token", state.next_token, token)) return found;
  return check_counter("next_event", state.next_event,
                       state.events.empty() ? 0 : state.events.rbegin()->sequence);
}

Contradiction check_keys(const ClusterState& state) {
  for (const auto& [name, node] : state.nodes) {
    if (node.info.name != name) return "node " + name + " has the record of " + node.info.name;
  }
  for (const auto& [name, record] : state.workloads) {
    if (record.spec.name != name)
      return "workload " + name + " has the spec of " + record.spec.name;
  }
  for (const auto& [id, placement] : state.placements) {
    if (id == 0 || placement.instance != id)
      return "instance " + std::to_string(id) + " has the record of another instance";
  }
  return std::nullopt;
}

Contradiction check_registrations(const ClusterState& state) {
  for (const auto& [key, service] : state.registrations) {
    if (key != registration_key(service.node, service.id) || !valid_name(listed_name(service.name)))
      return "a registered service of " + service.node + " has a wrong key or name";
  }
  for (const auto& [name, record] : state.checks) {
    const auto& own = record.spec.registered;
    if (own && (name != record.spec.name || name != registered_check_name(own->node, own->id)))
      return "a registered check of " + own->node + " has a wrong name";
  }
  return std::nullopt;
}

Contradiction check_workloads(const ClusterState& state) {
  for (const auto& [name, record] : state.workloads) {
    if (record.spec.job && !state.jobs.contains(name)) return "job " + name + " has no runs record";
    if (record.roll.open() && !state.revisions.contains(name))
      return "workload " + name + " has a rollout, but no revisions";
  }
  for (const auto& [name, job] : state.jobs) {
    const auto record = state.workloads.find(name);
    if (record == state.workloads.end() || !record->second.spec.job)
      return "there are runs of " + name + ", which is not a job";
  }
  return std::nullopt;
}

Contradiction check_configuration(const ClusterState& state) {
  for (const auto& [name, set] : state.sets) {
    if (set.versions.empty()) return "config set " + name + " has no version";
    for (const SetVersion& version : set.versions) {
      const auto is_stored = [&](const auto& file) { return state.contents.contains(file.second); };
      if (version.files.empty() ||
          !std::all_of(version.files.begin(), version.files.end(), is_stored))
        return "config set " + name + " lacks a file of version " + std::to_string(version.version);
    }
  }
  for (const auto& [name, secret] : state.secrets) {
    if (secret.versions.empty()) return "secret " + name + " has no version";
  }
  return std::nullopt;
}

Contradiction check_sessions(const ClusterState& state) {
  for (const auto& [id, session] : state.sessions) {
    if (!is_session_id(id) || !check_session_spec(session.spec)) return "a session is not valid";
  }
  for (const auto& [key, record] : state.kv) {
    if (!record.session.empty() && !state.sessions.contains(record.session))
      return "a key is held by a session that does not exist";
  }
  for (const auto& [key, lock] : state.lock_delays) {
    if (lock.delay <= Duration{0} || lock.delay > kLockDelayMax) return "a lock delay is not valid";
  }
  return std::nullopt;
}

}  // namespace

Status check_consistency(const ClusterState& state) {
  for (const auto check : {check_counters, check_keys, check_registrations, check_workloads,
                           check_configuration, check_sessions}) {
    if (const Contradiction found = check(state))
      return fail(Code::DataLoss, "the cluster state contradicts itself: " + *found);
  }
  return {};
}

Result<ClusterState> load_state(const Codec& codec, std::string_view bytes) {
  Result<ClusterState> state = codec.decode_state(bytes);
  if (!state) return state;
  if (Status consistent = check_consistency(*state); !consistent)
    return tl::unexpected(consistent.error());
  index_placements(*state);
  return state;
}

Result<std::string> encode_loadable_state(const Codec& codec, const ClusterState& state) {
  std::string bytes = codec.encode_state(state);
  if (const auto loaded = load_state(codec, bytes); !loaded)
    return fail(Code::DataLoss, "the snapshot could not be loaded again: " + loaded.error().text);
  return bytes;
}

}  // namespace muster::failover
