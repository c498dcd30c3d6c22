#include "failover/consensus/found_anew.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "base/model/floating_ip.h"
#include "base/model/instance_index.h"
#include "base/model/rpc.h"
#include "failover/consensus/command_pieces.h"
#include "failover/consensus/raft_check.h"
#include "failover/consensus/state_validation.h"
#include "failover/state/commands.h"
#include "failover/state/event_writer.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

bool may_run(Phase phase) {
  return phase != Phase::Done && phase != Phase::Stopped && phase != Phase::Refused;
}

bool runs_only_once(const ClusterState& state, const Placement& placement) {
  const auto record = state.workloads.find(placement.workload);
  return placement.run != 0 || (record != state.workloads.end() &&
                                record->second.spec.restart.when == RestartWhen::Never);
}

// A task that had no instance then may have had one since, so it is not started. Its run fails.
void abandon_unstarted_tasks(ClusterState& state) {
  const auto jobs = state.jobs;
  for (const auto& [name, job] : jobs) {
    if (job.running() == 0) continue;
    std::set<std::pair<std::uint64_t, NodeName>> started;  // run and RunTask::node
    for (const Placement* placement : placements_of(state, name)) {
      if (placement->wanted != Wanted::Run) continue;
      started.insert({{placement->run, ""}, {placement->run, placement->node}});
    }
    for (JobRun& run : state.jobs[name].runs) {
      const std::size_t abandoned = std::erase_if(run.tasks, [&](const RunTask& task) {
        return !started.contains({run.number, task.node});
      });
      run.failed += static_cast<std::uint32_t>(abandoned);
      if (abandoned != 0) run.why = kOutcomeLostInRestore;
    }
  }
}

// Likewise a workload that runs only once, and had not been placed yet.
void hold_unstarted_workloads(ClusterState& state) {
  const auto workloads = state.workloads;
  for (const auto& [name, record] : workloads) {
    const bool once = !record.spec.job && record.spec.restart.when == RestartWhen::Never;
    if (once && record.replicas() != 0 && placements_of(state, name).empty())
      state.workloads[name].may_have_run = true;
  }
}

void doubt_placements(ClusterState& state, const Founder& founder) {
  const auto runs = [](const Placement& placement) { return may_run(placement.status.phase); };
  state.placements.edit_if(runs, [&](Placement& placement) {
    placement.status.phase = Phase::Pending;
    placement.status.pid = 0;
    placement.unconfirmed = runs_only_once(state, placement);
    placement.status.at = founder.now;
    placement.status.why =
        "the cluster began again from " + founder.from + "; its agent has not said yet how it is";
  });
}

bool could_be_active(const Placement& copy) {
  return !copy.exclusive && copy.lease != Duration{0} && copy.wanted == Wanted::Run && !copy.lost &&
         may_run(copy.status.phase);
}

// Any member may have become the active one since, and may need the promises of all others.
void suppose_failsafe(ClusterState& state, const WorkloadRecord& record) {
  std::vector<Promiser> members;
  for (const Placement* copy : placements_of(state, record.spec.name)) {
    if (!could_be_active(*copy)) continue;
    const auto node = std::as_const(state).nodes.find(copy->node);
    members.push_back({copy->instance, copy->node, Promiser::State::Asked,
                       node == state.nodes.end() ? Address{} : node->second.info.gossip});
  }
  if (members.size() > rpc::kLeasePeersMax + 1) return;
  for (const Promiser& member : members) {
    Placement& holder = state.placements[member.instance];
    const WorkloadSpec& spec = spec_of(record, holder.revision);
    if (spec.without_quorum != WithoutQuorum::Stay || members.size() == 1) continue;
    Promisers& list = holder.promisers.emplace();
    list = {state.index, members};
    std::erase(list.members, member);
    for (const IpAddress& ip : floating_ips(spec)) list.addresses.push_back(ip.text());
    holder.status.newest_peer = members.back().instance;
  }
}

// Nobody knows who has had a lease since, or with which fencing token.
void doubt_leases(ClusterState& state) {
  state.placements.edit_if([](const Placement& copy) { return copy.lease != Duration{0}; },
                           [&](Placement& copy) {
                             copy.token = state.next_token++;
                             copy.active = copy.hands_over = copy.status.owes_release = false;
                             copy.status.standing = Standing::Standby;
                             copy.status.follows = 0;
                             copy.status.address_conflict.clear();
                           });
  for (const auto workloads = state.workloads; const auto& [name, record] : workloads) {
    if (lease_of(record.spec) == Duration{0}) continue;
    state.workloads[name].holder_unknown = true;
    suppose_failsafe(state, record);
  }
}

}  // namespace

std::uint64_t Ahead::of(std::uint64_t last, WallTime now) const {
  const auto since_1970 = std::max<std::int64_t>(now.time_since_epoch().count(), 0);
  return std::max(last, static_cast<std::uint64_t>(since_1970) * a_second / 1000) + ahead;
}

ClusterState found_anew(ClusterState state, const Founder& founder) {
  state.index = kIndexesAhead.of(state.index, founder.now);
  state.next_token = kTokensAhead.of(state.next_token, founder.now);
  state.unrecorded_from = state.next_instance;
  state.next_instance = kInstancesAhead.of(state.next_instance, founder.now);
  state.unrecorded_below = state.next_instance;
  state.next_event = kEventsAhead.of(state.next_event, founder.now);
  state.coordinator.clear();
  state.masters.clear();
  state.masters[founder.name] = {founder.rpc, founder.id};
  index_placements(state);
  doubt_placements(state, founder);
  doubt_leases(state);
  abandon_unstarted_tasks(state);
  hold_unstarted_workloads(state);
  state.restored_at = founder.now;
  // The pings since the snapshot are lost, so heartbeat periods start again.
  for (const auto checks = state.checks; const auto& [name, check] : checks) {
    if (!is_pinged(check.spec)) continue;
    state.checks[name].pinged_at = {};
    state.checks[name].started_at = {};
    state.checks[name].applied_at = founder.now;
  }
  state.leases.clear();
  std::vector<std::string> to_join;
  for (const auto& [id, token] : std::as_const(state.tokens)) {
    if (token.kind == TokenKind::Join) to_join.push_back(id);
  }
  for (const std::string& id : to_join) state.tokens.erase(id);
  // Who waits for changes after an index that is gone must read everything again.
  state.kv_changes.clear();
  state.kv_changes_from = state.index;
  Command founding;
  founding.at = founder.now;
  founding.version = 1;  // which records no decision
  EventWriter events(state, founding);
  events.add("founded-anew", {}, {{"founder", founder.name}, {"source", founder.from}});
  events.finish();
  return state;
}

Result<ClusterState> replay(const raft::Stored& stored, const Codec& codec) {
  if (stored.has_no_log()) {
    return fail(Code::NotFound, "the log is empty: this master never held the cluster's state");
  }
  if (Status sound = check_stored(stored); !sound) return tl::unexpected(sound.error());
  ClusterState state;
  if (stored.snapshot.index != 0) {
    auto decoded = load_state(codec, *stored.snapshot_data);
    if (!decoded) return tl::unexpected(decoded.error());
    state = std::move(*decoded);
  }
  raft::Index index = stored.first;
  CommandJoiner joiner;
  for (const raft::Entry& entry : stored.entries) {
    const raft::Index at = index++;
    const raft::Blob bytes = at <= stored.snapshot.index ? nullptr : joiner.take(entry);
    if (bytes == nullptr) continue;
    const auto command = codec.decode_command(*bytes);
    if (!command) {
      return fail(Code::DataLoss, "entry " + std::to_string(at) +
                                      " of the log cannot be read: " + command.error().text);
    }
    // That a command no longer fitted is part of what happened.
    static_cast<void>(apply(state, at, *command));
  }
  return state;
}

SnapshotInfo info_of(const ClusterState& state, const std::string& cluster, raft::Term term,
                     const NodeName& taken_by, WallTime now) {
  SnapshotInfo info;
  info.cluster = cluster;
  info.cluster_id = state.id;
  info.index = state.index;
  info.term = std::max(term, state.term);
  info.taken_at = now;
  info.taken_by = taken_by;
  for (const auto& [name, master] : state.masters) {
    info.masters.emplace_back(name, master.rpc.text());
  }
  info.state_version = state.version;
  return info;
}

}  // namespace muster::failover
