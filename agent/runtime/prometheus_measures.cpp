#include "agent/runtime/prometheus_measures.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/alerts.h"
#include "api/problems.h"
#include "base/model/fitness.h"
#include "base/serving/serving.h"
#include "failover/placement.h"

namespace muster::agent {
namespace {

using collector::Labels;
using Series = std::vector<std::pair<Labels, double>>;

double unix_seconds(WallTime at) {
  return std::chrono::duration<double>(at.time_since_epoch()).count();
}

// As `muster workloads` calls it: a job that failed for good is done, and not as it should be.
std::string phase_of(const Placement& placement) {
  if (placement.lost) return "lost";
  return placement.status.failed ? "failed" : std::string(to_text(placement.status.phase));
}

void measure_state(collector::Instruments& to, const MasterView& master) {
  const ClusterState& state = *master.state;
  std::map<NodeState, double> nodes{
      {NodeState::Alive, 0}, {NodeState::Failed, 0}, {NodeState::Left, 0}};
  for (const auto& [name, node] : state.nodes) ++nodes[node.state];
  Series by_state;
  for (const auto& [which, count] : nodes) {
    by_state.push_back({{{"state", std::string(to_text(which))}}, count});
  }
  to.replace("muster_nodes", by_state);

  std::map<std::pair<std::string, std::string>, double> phases;
  for (const auto& [id, placement] : state.placements) {
    ++phases[{placement.workload, phase_of(placement)}];
  }
  Series instances;
  for (const auto& [key, count] : phases) {
    instances.push_back({{{"workload", key.first}, {"phase", key.second}}, count});
  }
  to.replace("muster_workload_instances", instances);

  Series wanted;
  for (const auto& [name, record] : state.workloads) {
    wanted.push_back({{{"workload", name}}, double(failover::wanted_copies(state, record))});
  }
  to.replace("muster_workload_wanted", wanted);
}

void measure_rules(collector::Instruments& to, const ClusterState& state) {
  Series rolls;
  Series counts;
  for (const auto& [name, record] : state.workloads) {
    if (record.roll.stage != Stage::None)
      rolls.push_back({{{"workload", name}},
                       double(record.roll.pause == Pause::NoData ? RolloutState::Failed
                                                                 : state_of(record.roll))});
    if (record.spec.scale) counts.push_back({{{"workload", name}}, double(record.replicas())});
  }
  Series successes;
  Series failures;
  Series due;
  for (const auto& [name, job] : state.jobs) {
    const Labels labels{{"workload", name}};
    const JobRun* last = job.last_ended();
    successes.push_back({labels, unix_seconds(job.last_success)});
    failures.push_back({labels, last != nullptr && last->state == RunState::Failed ? 1 : 0});
    if (job.next != WallTime{} && !job.suspended) due.push_back({labels, unix_seconds(job.next)});
  }
  to.replace("muster_rollout_state", rolls);
  to.replace("muster_scale_wanted", counts);
  to.replace("muster_job_last_success_timestamp_seconds", successes);
  to.replace("muster_job_failed", failures);
  to.replace("muster_job_next_run_timestamp_seconds", due);
}

void measure_fitness(collector::Instruments& to, const MasterView& master, WallTime now) {
  const ClusterState& state = *master.state;
  Series conditions;
  Series left;
  for (const auto& [name, node] : state.nodes) {
    std::set<std::string> kinds;
    for (const NodeCondition& one : node.conditions) kinds.emplace(to_text(one.kind));
    for (const std::string& kind : kinds)
      conditions.push_back({{{"member", name}, {"kind", kind}}, 1});
    if (node.state == NodeState::Left)
      left.push_back({{{"member", name}}, unix_seconds(node.since)});
  }
  Series unreachable;
  for (const auto& [name, why] : master.unreachable) unreachable.push_back({{{"member", name}}, 1});
  std::map<std::string, double> counts;
  for (const auto& [id, copy] : state.placements) {
    if (!copy.lost && !copy.status.blind.empty()) ++counts[copy.workload];
  }
  Series blind;
  for (const auto& [name, count] : counts) blind.push_back({{{"workload", name}}, count});
  Series served;
  Series uptimes;
  Series reverted;
  for (const auto& [name, record] : state.workloads) {
    const Labels labels{{"workload", name}};
    if (is_wanted(state, record)) served.push_back({labels, is_down(state, record) ? 0 : 1});
    const Uptime uptime = uptime_of(history_of(state, record, now), now);
    if (uptime.day) uptimes.push_back({{{"workload", name}, {"window", "24h"}}, *uptime.day});
    if (uptime.month) uptimes.push_back({{{"workload", name}, {"window", "30d"}}, *uptime.month});
    if (record.roll.rollback_to != 0 && !record.roll.why.empty())
      reverted.push_back({labels, unix_seconds(record.applied_at)});
  }
  to.replace("muster_node_condition", conditions);
  to.replace("muster_node_left_timestamp_seconds", left);
  to.replace("muster_node_unreachable", unreachable);
  to.replace("muster_probe_blind_instances", blind);
  to.replace("muster_workload_up", served);
  to.replace("muster_workload_uptime_ratio", uptimes);
  to.replace("muster_rollout_reverted_timestamp_seconds", reverted);
}

void measure_alerts(collector::Instruments& to, const View& view) {
  const std::vector<ShownAlert> alerts = view.master ? alerts_now(view) : std::vector<ShownAlert>();
  Series problems;
  for (const PagingProblem& one : paging_problems(view, alerts)) {
    problems.push_back(
        {{{"kind", std::string(one.kind)}, {"subject", one.subject}, {"severity", one.severity}},
         1});
  }
  to.replace("muster_problem", problems);
  if (!view.master) return;
  Series by_state;
  for (const std::string_view state : kAlertStates) {
    const auto count = std::count_if(alerts.begin(), alerts.end(),
                                     [&](const ShownAlert& one) { return one.state == state; });
    by_state.push_back({{{"state", std::string(state)}}, static_cast<double>(count)});
  }
  to.replace("muster_alerts", by_state);
  to.set("muster_alerts_firing", {}, static_cast<double>(alerts.size()));
}

void measure_failover(collector::Instruments& to, const ClusterState& state) {
  std::map<std::string, double> actives;
  Series unmanaged;
  for (const auto& [name, record] : state.workloads) {
    if (has_active(record.spec) && record.replicas() > 0) actives[name] = 0;
    if (record.unmanaged) unmanaged.push_back({{{"workload", name}}, 1});
  }
  for (const auto& [id, copy] : state.placements) {
    if (copy.lost || copy.status.standing != Standing::Active) continue;
    if (const auto found = actives.find(copy.workload); found != actives.end()) found->second = 1;
  }
  Series active;
  for (const auto& [name, one] : actives) active.push_back({{{"workload", name}}, one});
  Series maintained;
  for (const auto& [name, node] : state.nodes) {
    if (node.maintenance == Maintenance::None) continue;
    maintained.push_back({{{"member", name}, {"mode", std::string(to_text(node.maintenance))}}, 1});
  }
  to.replace("muster_workload_active", active);
  to.replace("muster_workload_unmanaged", unmanaged);
  to.replace("muster_node_maintenance", maintained);
  to.set("muster_brake_engaged", {}, state.brake ? 1 : 0);
}

// Ready ones are counted also where there are none.
void measure_services(collector::Instruments& to, const View& view) {
  Series endpoints;
  for (const auto& [name, service] : view.services.services) {
    std::map<std::string_view, double> states{{to_text(EndpointState::Ready), 0}};
    for (const auto& [id, one] : service.endpoints) ++states[to_text(view.services.state_of(one))];
    for (const auto& [state, count] : states) {
      endpoints.push_back({{{"service", name}, {"state", std::string(state)}}, count});
    }
  }
  to.replace("muster_service_endpoints", endpoints);
  if (!view.services.known()) return;
  const auto age = view.now - view.services_stale_since.value_or(view.now);
  to.set("muster_service_list_age_seconds", {}, std::max(0.0, seconds(age)));
}

void measure_sets(collector::Instruments& to, const View& view) {
  std::map<std::string_view, std::uint64_t> versions{{kAgentsSet, view.config_version}};
  for (const auto& [id, instance] : view.instances) {
    for (const Pin& pin : instance.pins) {
      if (pin.source == FileSource::Secret) continue;
      std::uint64_t& oldest = versions.try_emplace(set_of(pin.name), pin.version).first->second;
      oldest = std::min(oldest, pin.version);
    }
  }
  if (view.master) {
    const auto& sets = view.master->state->sets;
    if (const auto alerts = sets.find(kAlertsSet); alerts != sets.end())
      versions[kAlertsSet] = alerts->second.versions.back().version;
  }
  Series series;
  for (const auto& [set, version] : versions)
    series.push_back({{{"set", std::string(set)}}, double(version)});
  to.replace("muster_config_version", series);
}

// What `muster masters` shows; the lag and the contact of others only the coordinator knows.
void measure_masters(collector::Instruments& to, const View& view) {
  const MasterView& master = *view.master;
  Series votes;
  Series lags;
  Series contacts;
  Series expiries;
  for (const ServerView& server : master.servers) {
    const Labels labels{{"master", server.name}};
    votes.push_back({labels, server.voter ? 1 : 0});
    const auto certificate = master.state->certificates.find(server.name);
    if (certificate != master.state->certificates.end()) {
      expiries.push_back({labels, unix_seconds(certificate->second.expires)});
    }
    const bool self = server.name == view.self.name;
    if (!self && server.last_contact == kNever) continue;
    const raft::Index match = self ? master.last : server.match;
    lags.push_back({labels, double(master.last - std::min(master.last, match))});
    if (self) continue;
    const auto ago = view.now - view.clock.wall_at(server.last_contact);
    contacts.push_back({labels, std::max(0.0, std::chrono::duration<double>(ago).count())});
  }
  to.set("muster_raft_last_index", {}, double(master.last));
  to.replace("muster_master_vote", votes);
  to.replace("muster_master_lag_entries", lags);
  to.replace("muster_master_last_contact_seconds", contacts);
  to.replace("muster_master_certificate_expiry_timestamp_seconds", expiries);
}

}  // namespace

PacketCounters::PacketCounters(collector::Instruments& in, const std::string& direction) {
  constexpr std::array<const char*, kKinds> kNames{"ping",   "indirect_ping", "ack",       "nack",
                                                   "gossip", "name_query",    "name_reply"};
  for (std::size_t i = 0; i < kKinds; ++i) {
    by_kind_[i] =
        in.counter("muster_gossip_packets_total", {{"direction", direction}, {"kind", kNames[i]}});
  }
}

void Measures::count(const View& view) {
  const auto add = [&](const char* name, std::uint64_t now, std::uint64_t& before,
                       const Labels& labels = {}) {
    if (counted_once_ && now == before) return;
    to_.count(name, labels, static_cast<double>(now - before));
    before = now;
  };
  const auto dropped = [&](const char* reason, std::uint64_t now, std::uint64_t& before) {
    add("muster_gossip_dropped_total", now, before, {{"reason", reason}});
  };
  const health::SwimCounters& now = view.gossip;
  dropped("foreign-cluster", now.foreign_cluster, counted_.foreign_cluster);
  dropped("wrong-version", now.wrong_version, counted_.wrong_version);
  dropped("misaddressed", now.misaddressed, counted_.misaddressed);
  dropped("refused-claim", now.refused_claims, counted_.refused_claims);
  add("muster_gossip_probes_total", now.probes, counted_.probes);
  add("muster_gossip_probes_failed_total", now.probes_failed, counted_.probes_failed);
  add("muster_gossip_refutations_total", now.refutations, counted_.refutations);
  add("muster_gossip_hints_total", now.hints, counted_.hints);
  add("muster_gossip_stream_acks_total", now.stream_acks, counted_.stream_acks);
  add("muster_gossip_digest_syncs_total", now.digest_syncs, counted_.digest_syncs);
  add("muster_gossip_stalls_total", now.stalls, counted_.stalls);
  add("muster_member_flaps_total", view.flaps, flaps_counted_);
  for (std::size_t kind = 0; view.master && kind < kCommandKinds; ++kind) {
    const std::uint64_t applied = view.master->commands[kind];
    if (applied == commands_counted_[kind]) continue;
    add("muster_commands_total", applied, commands_counted_[kind],
        {{"kind", std::string(kCommandTable[kind].name)}});
  }
  counted_once_ = true;
}

void Measures::measure_traffic(std::uint64_t received, std::uint64_t sent) {
  const auto add = [&](const char* direction, std::uint64_t now, std::uint64_t& before) {
    to_.count("muster_rpc_bytes_total", {{"direction", direction}},
              static_cast<double>(now - before));
    before = now;
  };
  add("received", received, received_counted_);
  add("sent", sent, sent_counted_);
}

// A master that was taken away goes on as an agent: what it knew last is nobody's truth.
void Measures::forget_mastery() {
  if (!std::exchange(mastered_, false)) return;
  commands_counted_ = {};  // one that is made a master again counts from the beginning
  for (const char* name : {"muster_raft_term",
                           "muster_raft_commit_index",
                           "muster_raft_applied_index",
                           "muster_raft_has_leader",
                           "muster_raft_last_index",
                           "muster_master_vote",
                           "muster_master_lag_entries",
                           "muster_master_last_contact_seconds",
                           "muster_master_certificate_expiry_timestamp_seconds",
                           "muster_nodes",
                           "muster_workload_instances",
                           "muster_workload_wanted",
                           "muster_alerts_firing",
                           "muster_alerts",
                           "muster_workload_active",
                           "muster_workload_unmanaged",
                           "muster_node_maintenance",
                           "muster_node_condition",
                           "muster_node_left_timestamp_seconds",
                           "muster_node_unreachable",
                           "muster_probe_blind_instances",
                           "muster_workload_up",
                           "muster_rollout_reverted_timestamp_seconds",
                           "muster_brake_engaged",
                           "muster_rollout_state",
                           "muster_scale_wanted",
                           "muster_job_last_success_timestamp_seconds",
                           "muster_job_failed",
                           "muster_job_next_run_timestamp_seconds"}) {
    to_.replace(name, {});
  }
}

void Measures::measure(const View& view, std::size_t rpc_streams) {
  count(view);
  using gossip::MemberState;
  std::map<MemberState, double> members{{MemberState::Alive, 0},
                                        {MemberState::Suspect, 0},
                                        {MemberState::Failed, 0},
                                        {MemberState::Left, 0}};
  for (const auto& [name, member] : *view.members) ++members[member.state];
  Series by_state;
  for (const auto& [state, count] : members) {
    by_state.push_back({{{"state", std::string(to_text(state))}}, count});
  }
  std::sort(by_state.begin(), by_state.end());  // as they are kept
  to_.replace("muster_members", by_state);
  to_.set("muster_gossip_health_score", {}, view.health_score);
  to_.set("muster_insecure", {}, view.insecure ? 1 : 0);
  to_.set("muster_lease_remaining_seconds", {}, double(view.lease_remaining_ms) / 1000);
  Series expiry;
  if (view.certificate_ends) expiry.push_back({{}, unix_seconds(*view.certificate_ends)});
  to_.replace("muster_certificate_expiry_timestamp_seconds", expiry);
  Series offset;  // as long as it is known
  if (view.clock_offset) offset.push_back({{}, double(view.clock_offset->count()) / 1000});
  to_.replace("muster_clock_offset_seconds", offset);
  to_.set("muster_rpc_streams", {}, static_cast<double>(rpc_streams));
  const bool coordinating = view.master && view.master->coordinating;
  to_.set("muster_is_coordinator", {}, coordinating ? 1 : 0);
  const bool disk_failing = view.state_failing || (view.master && view.master->disk_failing);
  to_.set("muster_disk_failing", {}, disk_failing ? 1 : 0);
  measure_services(to_, view);
  measure_sets(to_, view);
  measure_alerts(to_, view);
  if (!view.master) return forget_mastery();
  mastered_ = true;
  to_.set("muster_raft_term", {}, static_cast<double>(view.master->term));
  to_.set("muster_raft_commit_index", {}, static_cast<double>(view.master->commit));
  to_.set("muster_raft_applied_index", {}, static_cast<double>(view.master->applied));
  to_.set("muster_raft_has_leader", {}, view.master->has_leader ? 1 : 0);
  measure_masters(to_, view);
  measure_state(to_, *view.master);
  measure_fitness(to_, *view.master, view.now);
  measure_failover(to_, *view.master->state);
  measure_rules(to_, *view.master->state);
}

}  // namespace muster::agent
