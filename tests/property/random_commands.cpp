#include "tests/property/random_commands.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <utility>

#include "base/model/legacy_texts.h"
#include "configuration/template_scan.h"
#include "failover/reconcile.h"

namespace muster::property {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

PutFile file_of(std::string name, std::string bytes) {
  const std::string digest = hex16(fnv1a64(bytes));
  TemplateNames names = configuration::scan_template(bytes).names;
  return {std::move(name), std::move(bytes), digest, std::move(names)};
}

}  // namespace

RandomCommands::RandomCommands(std::uint64_t seed)
    : rng_(seed), nodes_(2 + below(4)), workloads_(1 + below(3)), features_(rng_.next()) {
  struct Weighted {
    Action action;
    std::size_t weight;
    bool optional;
  };
  using R = RandomCommands;
  for (const auto& [action, weight, optional] :
       std::initializer_list<Weighted>{{&R::join_node, 2, false},
                                       {&R::put_workload, 1, false},
                                       {&R::report_progress, 12, false},
                                       {&R::change_workload, 3, false},
                                       {&R::lose_node, 2, false},
                                       {&R::remove_node, 3, false},
                                       {&R::report_trouble, 3, false},
                                       {&R::steer_rollout, 3, true},
                                       {&R::maintain_node, 2, true},
                                       {&R::steer_workload, 3, true},
                                       {&R::stop_workload, 1, true},
                                       {&R::apply_manifest, 2, true},
                                       {&R::change_files, 4, true},
                                       {&R::change_identity, 2, true},
                                       {&R::change_alerts, 1, true},
                                       {&R::change_checks, 1, true},
                                       {&R::change_sessions, 2, true},
                                       {&R::change_registrations, 1, true},
                                       {&R::any_kind, 6, true}}) {
    if (!optional || rng_.chance(55))
      actions_.insert(actions_.end(), weight * (1 + below(2)), action);
  }
}

CommandBody RandomCommands::next(const ClusterState& state, WallTime now) {
  state_ = &state;
  now_ = now;
  if (state.index < nodes_) return join_node();
  if (state.workloads.empty() && rng_.chance(50)) return put_workload();
  // These are accepted only in states that the other actions seldom meet.
  if (state.brake && rng_.chance(50)) return ReleaseBrake{};
  if (state.silences.contains("nights") && rng_.chance(15))
    return MoveSilence{"nights", now_ + hours(1), now_ + hours(2)};
  if (!state.placements.empty() && rng_.chance(1))
    return SetFencing{state.placements.begin()->first, rng_.chance(50)};
  if (!state.kv.empty() && rng_.chance(2)) return DeleteKey{state.kv.begin()->first};
  if (!state.authorities.empty() && rng_.chance(3))
    return RetireAuthority{state.authorities.begin()->first};
  return (this->*actions_[below(actions_.size())])();
}

std::uint32_t RandomCommands::below(std::uint64_t n) {
  return static_cast<std::uint32_t>(rng_.below(n));
}

const Placement* RandomCommands::placement() {
  const auto& all = state_->placements;
  return all.empty() ? nullptr : &std::next(all.begin(), below(all.size()))->second;
}

CommandBody RandomCommands::join_node() {
  NodeInfo info;
  info.name = state_->index < nodes_ ? "n" + std::to_string(state_->index) : node();
  info.zone = rng_.chance(50) ? "a" : "b";
  if (rng_.chance(80)) info.labels["kind"] = "w";
  if (rng_.chance(70)) info.volumes["data"] = "/data";
  info.capacity = {1000 * (1 + below(4)), std::uint64_t{1} << 32};
  info.rpc = {"10.0.0.1" + info.name.substr(1), 7947};
  info.http = {info.rpc.host, 7948};
  info.master = rng_.chance(30);
  info.takes_workloads = rng_.chance(95);
  // Stored node records may have any version, also one that belongs to no release.
  info.state_version =
      rng_.chance(95) ? kStateVersion : kRelease0_1 + below(kStateVersion - kRelease0_1);
  info.drivers = {"systemd", "podman"};
  info.fencers = {"keeper"};
  info.service_ips = rng_.chance(50) ? 2 : 0;
  if (rng_.chance(20)) info.router_metrics = {info.rpc.host, 8405};
  return NodeUp{std::move(info)};
}

CommandBody RandomCommands::lose_node() {
  switch (below(8)) {
    case 0: return NodeLeft{node()};
    case 1: {
      if (rng_.chance(50)) return NodeCutOff{node(), rng_.chance(60)};
      SetConditions set{node(), {}};
      if (rng_.chance(40)) return set;
      const std::uint64_t kind = rng_.below(std::uint64_t{kConditionTraits.size()});
      set.conditions.push_back({static_cast<ConditionKind>(kind), "sick", "eth0"});
      return set;
    }
    case 2: return NodeShutdownNotice{node(), {rng_.chance(50) ? 0U : 5000U}};
    default: return NodeFailed{node(), "silent"};
  }
}

CommandBody RandomCommands::remove_node() {
  if (rng_.chance(80)) return ForgetNode{node()};
  return RetireNode{node(), rng_.chance(70) ? "" : node(), seconds(30)};
}

CommandBody RandomCommands::maintain_node() {
  const auto effect = rng_.chance(50) ? TaintEffect::NoSchedule : TaintEffect::NoExecute;
  switch (below(8)) {
    case 0: return MarkNode{node(), {{"kind", rng_.chance(50) ? "w" : ""}}};
    case 1: return MarkNode{node(), {}, {{"gpu", "", effect}}};
    case 2: return MarkNode{node(), {}, {}, {{"gpu"}}};
    case 3: return Rebalance{rng_.chance(25)};
    case 4:
      return rng_.chance(50) ? CommandBody(SetBrake{{node()}, "many"}) : Acknowledge{"", node()};
    default: return MaintainNode{node(), static_cast<Maintenance>(below(3)), seconds(30)};
  }
}

CommandBody RandomCommands::put_workload() {
  return PutWorkload{spec_named(workload()), "", rng_.chance(20)};
}

CommandBody RandomCommands::apply_manifest() {
  ApplyManifest manifest;
  for (const std::string& name : std::set{workload(), workload()}) {
    manifest.workloads.push_back({spec_named(name)});
    if (rng_.chance(70)) manifest.workloads.back().spec.labels["stack"] = "a";
  }
  for (PutWorkload& put : manifest.workloads) {
    const auto known = state_->workloads.find(put.spec.name);
    if (known != state_->workloads.end() && rng_.chance(30)) put.spec = known->second.spec;
    put.retry = rng_.chance(20);
  }
  if (rng_.chance(50)) manifest.prune = PruneLabel{"stack", "a"};
  return manifest;
}

CommandBody RandomCommands::change_workload() {
  const auto known = state_->workloads.find(workload());
  if (known == state_->workloads.end() || known->second.spec.command.empty()) return put_workload();
  WorkloadSpec spec = known->second.spec;
  if (rng_.chance(20) && why_not_scalable(spec).empty() && !spec.scale) {
    spec.replicas = 1 + below(4);
  } else {
    spec.command = {"/bin/v" + std::to_string(below(4))};
  }
  return PutWorkload{std::move(spec), "", rng_.chance(20)};
}

CommandBody RandomCommands::steer_workload() {
  switch (below(8)) {
    case 0: return RestartWorkload{workload()};
    case 1:
      return ScaleWorkload{workload(), rng_.chance(80) ? std::optional(below(5)) : std::nullopt};
    case 2: return SwitchOver{workload(), node()};
    case 3: return ManageWorkload{workload(), rng_.chance(70)};
    case 4: return Acknowledge{workload(), ""};
    case 5: return Autoscale{workload(), 1 + below(3), 1 + below(3), "load"};
    default: return SteerJob{workload(), static_cast<JobOrder>(below(3))};
  }
}

CommandBody RandomCommands::steer_rollout() {
  const auto order = rng_.chance(40) ? RolloutOrder::Revert : static_cast<RolloutOrder>(below(3));
  return SteerRollout{workload(), order, rng_.chance(70) ? 0 : below(6)};
}

CommandBody RandomCommands::stop_workload() { return StopWorkload{workload()}; }

// Reports what agents would report after carrying out most of their assignments.
CommandBody RandomCommands::report_progress() {
  ReportInstances report;
  for (const auto& [id, placed] : state_->placements) {
    if (placed.lost && state_->nodes.contains(placed.node) &&
        state_->nodes.at(placed.node).state == NodeState::Alive) {
      return rng_.chance(50) ? CommandBody(KeepInstance{id}) : ForgetInstance{id, "not there"};
    }
    if (placed.lost || placed.status.phase == Phase::Done || rng_.chance(20)) continue;
    const auto record = state_->workloads.find(placed.workload);
    const bool ends = record != state_->workloads.end() && rng_.chance(50) &&
                      record->second.spec.restart.when != RestartWhen::Always;
    InstanceStatus status = placed.status;
    status.phase = placed.wanted == Wanted::Stop ? Phase::Stopped
                   : ends                        ? Phase::Done
                                                 : Phase::Ready;
    status.standing = placed.active ? Standing::Active : Standing::Standby;
    status.files = {.turn = placed.turn};
    if (status == placed.status) continue;
    status.at = now_;
    report.statuses.push_back(std::move(status));
  }
  return report;
}

CommandBody RandomCommands::report_trouble() {
  const Placement* placed = placement();
  if (placed == nullptr) return put_workload();
  if (rng_.chance(50)) placed = &std::prev(state_->placements.end())->second;  // likely a canary
  InstanceStatus status = placed->status;
  status.phase = rng_.chance(50) ? Phase::Done : static_cast<Phase>(below(9));
  status.failed = status.phase == Phase::Done && rng_.chance(85);
  status.restarts += below(3);
  status.standing = rng_.chance(70) ? Standing::Standby : static_cast<Standing>(below(5));
  status.files.stale = rng_.chance(20);
  status.at = now_;
  // Sometimes uses the longest text that an agent can send, because other texts are built from it.
  status.why = rng_.below(500) == 0 ? std::string(kEventTextBytesMax - below(200), 'x')
               : rng_.chance(15)    ? kUnwatched
                                    : "exit 1";
  return ReportInstances{{std::move(status)}};
}

CommandBody RandomCommands::change_files() {
  const std::string text = "version " + std::to_string(below(4));
  const auto value = std::make_shared<const std::string>(text);
  switch (below(12)) {
    case 0: return DeleteConfig{config_set()};
    case 1: return DeleteSecret{secret()};
    case 2: return PutConfig{.name = config_set(), .like = below(4)};
    case 3:
      return PutConfig{std::string(kAgentsSet), {file_of("a.yaml", rng_.chance(30) ? "" : text)}};
    case 4: return StepConfig{state_->rollout.attempt, static_cast<Stage>(1 + below(5)), {node()}};
    case 5: return PutSecret{secret(), {"", value}};
    case 6: return PutSecret{secret(), {"", value}, 0, {{secret(), {"", value}}}};
    case 7: return PutKey{"app/" + std::to_string(below(4)), value};
    case 8: return DeletePrefix{"app/"};
    default: {
      PutConfig put{config_set(), {file_of("f0", text)}};
      const std::string names_secret = "{{secret \"" + secret() + "\"}}";
      if (rng_.chance(80))
        put.files.push_back(file_of("f1", rng_.chance(50) ? names_secret : text));
      return put;
    }
  }
}

CommandBody RandomCommands::change_identity() {
  const std::string id = "i" + std::to_string(below(2));
  const std::string serial = std::to_string(below(40));
  const WallTime expires = now_ + hours(1);
  const std::string digest(64, 'a');
  const auto lease = state_->leases.find(id);
  const LeaseRecord held = lease == state_->leases.end() ? LeaseRecord{} : lease->second;
  switch (below(14)) {
    case 0:
      return PutToken{{.id = id,
                       .kind = TokenKind::Join,
                       .sha256 = digest,
                       .description = "",
                       .expires = expires,
                       .uses_left = 2,
                       .created_by = ""}};
    case 1: return UseJoinToken{id, node(), serial, digest, NodeRole::Agent, expires};
    case 2: return RecordCertificate{node(), serial, digest, "", NodeRole::Agent, now_, expires};
    case 3: return RecordUserCertificate{serial, "ann", Role::Viewer, expires, id};
    case 4: return RevokeUserCertificates{"ann", ""};
    case 5: return PutAuthority{{id, "certificate", "key", now_, rng_.chance(50)}};
    case 6: return PutGossipKeys{{{"0123abcd", std::string(43, 'A') + "="}}, "0123abcd"};
    case 7: return SetMaster{node(), {"10.0.1." + serial, 7947}};
    case 8: return GrantLease{id, "holder", 5000};
    case 9: return RenewLease{id, held.holder, held.token};
    case 10: return ReleaseLease{id, held.holder, held.token};
    case 11: return ForgetMaster{node()};
    case 12: return Reencrypt{id, 0, {}, {"key", std::make_shared<const std::string>("sealed")}};
    default: return ExpireLease{id, held.token, held.renewed};
  }
}

CommandBody RandomCommands::change_alerts() {
  AlertRecord alert{{{"alertname", "Disk"}, {"node", node()}}, {{"summary", "full"}}, now_};
  alert.ends_at = now_ + seconds(below(600));
  const std::string id = fingerprint(alert.labels);
  switch (below(6)) {
    case 0: return PostAlerts{{alert}};
    case 1: return ChangeAlerts{AlertSource::Node, {alert}};
    case 2: return AcknowledgeAlert{id, hours(1)};
    case 3:
      return RecordNotification{
          static_cast<NotificationStep>(below(4)), 1, {id}, "team", false, "", now_};
    case 4:
      return PutSilence{"i0",
                        {{{"node", MatchKind::Equal, node()}}, now_, now_ + hours(1), "ann", ""}};
    default:
      return PutConfig{.name = std::string(kAlertsSet),
                       .files = {file_of("alerts.yaml", "route: " + node())},
                       .secrets = {secret()}};
  }
}

CommandBody RandomCommands::change_checks() {
  const std::string name = "c" + std::to_string(below(2));
  const auto known = state_->checks.find(name);
  if (known == state_->checks.end() || rng_.chance(15)) {
    CheckSpec spec{.name = name, .on_every_node = rng_.chance(50)};
    spec.probe.kind = rng_.chance(50) ? ProbeKind::Heartbeat : ProbeKind::File;
    if (rng_.chance(30)) spec.depends_on = {"c" + std::to_string(below(2))};
    return PutCheck{std::move(spec)};
  }
  if (rng_.chance(15)) return DeleteCheck{name};
  if (rng_.chance(30)) return PingCheck{name, static_cast<JobEvent>(below(3))};
  if (rng_.chance(15)) {
    return PutSilence{"nights",
                      {.matchers = {{"check", MatchKind::Equal, name}},
                       .starts = now_,
                       .ends = now_ + hours(1),
                       .created_by = "",
                       .comment = "",
                       .is_downtime = true,
                       .during = "nights"}};
  }
  const auto state = static_cast<CheckState>(below(4));
  return ChangeChecks{
      {{name, known->second.version, state, "why", {{node(), state, "seen", "done"}}}}};
}

CommandBody RandomCommands::change_sessions() {
  const std::string id = "00000000-0000-0000-0000-00000000000" + std::to_string(below(2));
  const std::string key = "app/" + std::to_string(below(4));
  const auto known = state_->sessions.find(id);
  if (known == state_->sessions.end()) {
    SessionSpec spec{.node = node(),
                     .ttl = seconds(10 * below(2)),
                     .lock_delay = seconds(below(2)),
                     .deletes = rng_.chance(50)};
    if (rng_.chance(50)) spec.node_checks = {std::string(kNodeAliveCheck)};
    if (rng_.chance(10)) spec.service_checks = {"c0"};
    return CreateSession{id, std::move(spec)};
  }
  if (const auto delay = state_->lock_delays.find(key); delay != state_->lock_delays.end())
    return ExpireSessions{{}, {{key, delay->second.index}}};
  const auto value = std::make_shared<const std::string>(std::to_string(below(2)));
  switch (below(8)) {
    case 0: return RenewSession{id};
    case 1: return DestroySession{id};
    case 2: return ExpireSessions{{{id, rng_.chance(70) ? known->second.renewed : 0}}};
    case 3:
    case 4: return ChangeKey{KeyVerb::Acquire, key, value, 0, {}, id};
    default: return ChangeKey{static_cast<KeyVerb>(below(4)), key, value, below(2), {}, id};
  }
}

CommandBody RandomCommands::change_registrations() {
  Registration service{node(), "r" + std::to_string(below(2)), rng_.chance(50) ? "api" : "w0"};
  if (!state_->registrations.empty() && rng_.chance(40)) {
    const Registration& known = state_->registrations.begin()->second;
    return DeregisterService{known.node, known.id};
  }
  ProbeSpec ttl;
  ttl.kind = ProbeKind::Heartbeat;
  const CheckSpec check = registered_check(
      {.node = service.node, .id = "c" + std::to_string(below(2)), .service_id = service.id}, ttl);
  if (rng_.chance(20)) return PutCheck{check};
  return RegisterService{std::move(service), {check}, rng_.chance(50)};
}

CommandBody RandomCommands::any_kind() {
  CommandBody body = command_of_kind(below(kCommandTable.size()), *state_, now_, rng_);
  if (auto* resize = get_if<ResizeDecisionLog>(&body); resize != nullptr && rng_.chance(70))
    resize->bytes += kDecisionLogSizeMin;
  // The coordinator validates or completes these commands before it proposes them.
  if (holds_alternative<PutWorkload>(body)) return put_workload();
  if (holds_alternative<ApplyManifest>(body)) return apply_manifest();
  if (holds_alternative<PutConfig>(body)) return change_files();
  return body;
}

}  // namespace muster::property
