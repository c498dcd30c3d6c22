// The commands of state versions 12 to 14 in the golden log (see golden_log.h): manifests,
// transactions, heartbeats, planned downtime, outages and start permits.
#pragma once

#include <memory>
#include <vector>

#include "base/model/command.h"

namespace muster::golden {

inline std::vector<CommandBody> release_examples() {
  std::vector<CommandBody> all;
  const auto text = [](const char* bytes) { return std::make_shared<const std::string>(bytes); };
  WorkloadSpec shop;
  shop.name = "shop";
  shop.command = {"/usr/bin/shop"};
  shop.labels = {{"stack", "shop"}};
  shop.port = 8443;
  shop.stop_signal = "SIGQUIT";
  shop.kill_mode = KillMode::Mixed;
  shop.template_env = {{"URL", "postgres://shop:{{secret shop-db | url}}@db"}};
  shop.service.emplace().routes = {
      {"released.example", "/", {.protocol = RouteProtocol::Http2, .certificate = "shop-tls"}}};
  WorkloadSpec mailer;
  mailer.name = "mailer";
  mailer.command = {"/usr/bin/mailer"};
  mailer.labels = shop.labels;
  CheckSpec alive{.name = "mailer-alive", .labels = shop.labels};
  alive.probe.kind = ProbeKind::Heartbeat;
  all.emplace_back(ApplyManifest{{{shop}, {mailer}}, {}, {{alive}}, {"a:1:1", "a:9:1", "b:1:1"}});
  mailer.port = 8444;
  mailer.service = shop.service;
  all.emplace_back(
      ApplyManifest{.workloads = {{mailer}}, .origins = {"a:1:1"}});  // refused: shop has the route
  all.emplace_back(ApplyManifest{.workloads = {{shop}}, .prune = PruneLabel{"stack", "shop"}});
  using Verb = TransactionVerb;
  all.emplace_back(KeyTransaction{{{Verb::Set, "txn/a", text("a"), 7},
                                   {Verb::CompareAndSet, "txn/b", text("b")},
                                   {Verb::GetTree, "txn/", text("")}}});
  all.emplace_back(KeyTransaction{{{Verb::Delete, "txn/a", text("")},
                                   {Verb::CheckIndex, "txn/b", text(""), 0, 1},
                                   {Verb::Lock, "txn/b", text(""), 0, 0, "no-such-session"}}});
  return all;
}

inline std::vector<CommandBody> monitoring_examples(WallTime now) {
  using namespace std::chrono_literals;
  CheckSpec api{.name = "api", .retry = 10s, .depends_on = {"shop"}, .public_name = "API"};
  api.failed_runs = FailedRuns{20, 10, 60};
  api.probe.kind = ProbeKind::Http;
  api.probe.host = "api.example";
  api.probe.port = 443;
  api.probe.options = ProbeOptions{.json_assertions = {".status == UP"},
                                   .header_assertions = {"has(ETag)"},
                                   .proxy = "http://proxy.example:3128"};
  CheckSpec nightly{.name = "nightly"};
  nightly.probe.kind = ProbeKind::Heartbeat;
  nightly.probe.options = ProbeOptions{.schedule = "30 2 * * *", .time_zone = "Europe/Berlin"};
  const SilenceRecord downtime{
      {{"check", MatchKind::Equal, "nightly"}}, now, now + 1h, "ann", "", true, "nights"};
  return {PutCheck{api},
          DeleteCheck{"shop"},  // refused: api depends on shop
          PutCheck{nightly},
          PutSilence{"nights", downtime},
          PingCheck{"nightly", JobEvent::Started},
          PingCheck{"nightly", JobEvent::Failed, "no space"},
          PingCheck{"nightly", JobEvent::Succeeded, "", 1min},  // older than the last ping
          MoveSilence{"nights", now + 24h, now + 25h},
          PingCheck{"nightly"}};
}

// `index` is the log index that the first command gets.
inline std::vector<CommandBody> outage_examples(WallTime now, std::uint64_t index) {
  using namespace std::chrono_literals;
  CheckSpec front{.name = "front", .depends_on = {"healed"}};
  front.probe.kind = ProbeKind::Tcp;
  front.probe.host = "shop_front_1.example.";
  front.probe.port = 443;
  return {PutCheck{front}, ChangeChecks{{{"front", index, CheckState::Passing}}},
          ChangeChecks{{{"front", index, CheckState::Failing, "refused", {}, now + 2500ms}}},
          RecordOutages{{{"healed", {{now, {}, "5xx", OutageReason::FailedRequests}}}}}};
}

inline constexpr InstanceId kPermitInstance = 20;

// A job with values that were defaults before. Its attempt, `instance`, begins, and is lost.
inline std::vector<CommandBody> permit_examples(WallTime now, InstanceId instance) {
  NodeInfo node;
  node.name = "n30";
  node.rpc = {"10.0.0.30", 7947};
  node.drivers = {"podman"};
  node.state_version = kRelease0_13;
  WorkloadSpec bill;
  bill.name = "bill";
  bill.driver = "podman";
  bill.image = "registry.example/bill:latest";
  bill.restart.when = RestartWhen::Never;
  bill.stop_grace = kFormerStopGrace;
  bill.job = JobSpec{.retries = kFormerRetries};
  InstanceStatus status{.instance = instance, .phase = Phase::Starting, .at = now, .why = {}};
  status.asks_to_begin = true;
  InstanceStatus later = status;
  later.image = ImageBuild{"x86_64", "0a1b", "sha256:2c3d", true};
  later.killed_at = now;
  later.killed_after = kFormerStopGrace;
  return {NodeUp{node},
          PutWorkload{bill},
          PlaceInstance{.workload = "bill", .node = "n30", .reason = "run 1", .run = 1},
          ReportInstances{{status}},
          ReportInstances{{later}},
          AdvanceRun{"bill", 1, {{"", instance, TaskEnd::Lost, "is lost with its node"}}}};
}

// `instance` is the next instance number. Pre: n30 is alive.
inline std::vector<CommandBody> data_examples(WallTime now, InstanceId instance) {
  WorkloadSpec store;
  store.name = "store";
  store.command = {"/usr/bin/store"};
  store.exclusive = true;
  store.data = DataKind::Local;
  store.host_volumes = {"data"};
  WorkloadSpec next = store;
  next.command.emplace_back("--new");
  PlaceInstance place{.workload = "store", .node = "n30", .reason = "first", .index = 0};
  PlaceInstance successor = place;
  successor.revision = 2;
  successor.cause = Cause::NewRevision;
  InstanceStatus status{
      .instance = instance, .phase = Phase::Ready, .pid = 7, .at = now, .why = {}};
  status.fencing = {1};
  const InstanceStatus crashed{
      .instance = instance + 1, .phase = Phase::Backoff, .at = now, .why = {}};
  return {PutWorkload{store},
          place,
          SetFencing{instance, true},
          ReportInstances{{status}},
          PutWorkload{next},
          successor,
          ReportInstances{{crashed}},
          StepRollout{"store", 2, RolloutStep::Halt, "it crashes"},
          StopInstance{instance + 1, "n30 is draining", Cause::Drained},
          StopWorkload{"store"},
          PutWorkload{store}};
}

}  // namespace muster::golden
