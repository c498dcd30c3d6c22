// Which commands of version 2 and later are in the golden log? (golden_log.h says how it grows)
//
// In the order of the log, behind the lines of version 1. Examples are added at the end; those that
// the log has are never changed.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/model/command.h"
#include "tests/driver/failover/state/golden_alerts.h"
#include "tests/driver/failover/state/golden_configuration.h"
#include "tests/driver/failover/state/golden_failover.h"
#include "tests/driver/failover/state/golden_limits.h"
#include "tests/driver/failover/state/golden_releases.h"
#include "tests/driver/failover/state/golden_rollouts.h"
#include "tests/driver/failover/state/golden_services.h"

namespace muster::golden {

class Examples {
 public:
  Examples() {
    cluster();
    keys();
    leases();
    access();
    silences();
    retries();
    reused_ids();
    users();
    former_specs();
    forgotten_nodes();
    regular_expressions();
    timed_requests();
    partings();
    later_probes();
    for (CommandBody& body : failover_examples()) add(std::move(body), {}, ann_, 0, 6);
    for (CommandBody& body : alert_examples(at_)) add(std::move(body), {}, ann_, 0, 7);
    for (CommandBody& body : service_examples()) add(std::move(body), {}, ann_, 0, 8);
    for (CommandBody& body : configuration_examples(kConfiguredAt))
      add(std::move(body), {}, ann_, 0, 9);
    for (CommandBody& body : rollout_examples(13)) add(std::move(body), {}, ann_, 0, 10);
    for (CommandBody& body : job_examples(16, at_)) add(std::move(body), {}, ann_, 0, 10);
    for (CommandBody& body : limit_examples()) add(std::move(body), {}, ann_, 0, 11);
    pauses();
    conditions();
    checks();
    artifacts();
    sessions();
    registrations();
    add(ResizeDecisionLog{kDecisionLogSizeMin}, {}, {}, 0, kRelease0_10);
    promisers();
    healing();
    outages();
    for (CommandBody& body : release_examples()) add(std::move(body), {}, ann_, 0, 12);
    for (CommandBody& body : monitoring_examples(at_)) add(std::move(body), {}, ann_, 0, 12);
    written_defaults();
    for (CommandBody& body : outage_examples(at_, kOutagesAt))
      add(std::move(body), {}, {}, 0, kRelease0_12);
    for (CommandBody& body : permit_examples(at_, kPermitInstance))
      add(std::move(body), {}, {}, 0, kRelease0_13);
    for (CommandBody& body : data_examples(at_, kPermitInstance + 1))
      add(std::move(body), {}, {}, 0, kRelease0_13);
  }
  [[nodiscard]] const std::vector<Command>& all() const { return all_; }

 private:
  static Blob blob(std::string bytes) {
    return std::make_shared<const std::string>(std::move(bytes));
  }
  void add(CommandBody body, std::string request = {}, Actor by = {}, std::uint64_t asked = 0,
           std::uint32_t version = 2) {
    at_ += std::chrono::seconds(1);
    all_.push_back({.body = std::move(body),
                    .at = at_,
                    .request = std::move(request),
                    .by = std::move(by),
                    .version = version,
                    .asked = asked});
  }
  [[nodiscard]] WallTime in(int hours) const { return at_ + std::chrono::hours(hours); }

  void cluster() {
    add(ClusterFormed{"5f1d"});
    add(ClusterFormed{"other"});
    add(SetMaster{"n1", {"10.0.0.1", 7947}}, "", ann_);
    add(SetMaster{"n2", {"10.0.0.2", 7947}});
    add(SetMaster{"n4", {"10.0.0.2", 7947}});
    add(SetMaster{"n2", {"10.0.0.22", 7947}});
    add(ForgetMaster{"n1"}, "", ann_);
    add(ForgetMaster{"n2"});
    add(CoordinatorElected{"n2", 5, "asked for"});
    add(StopWorkload{"nothing"}, "v2-fails", ann_);
  }
  void keys() {
    add(PutKey{"config/a", blob("one"), {}}, "v2-put", ann_);
    add(PutKey{"config/a", blob("two"), 0});
    add(PutKey{"config/b", blob(std::string("\0\xff\n", 3)), 0});
    add(PutKey{"config/a", blob("three"), {}});
    add(PutKey{"other", blob(""), {}});
    add(PutKey{"", blob("x"), {}});
    add(DeleteKey{"other", 1});
    add(DeleteKey{"other", {}});
    add(DeleteKey{"other", {}});
    add(PutKey{"tmp/1", blob("1"), {}});
    add(PutKey{"tmp/2", blob("2"), {}});
    add(DeletePrefix{"tmp/"});
    add(DeletePrefix{"tmp/"});
  }
  void leases() {
    add(GrantLease{"backup", "n1", 5000}, "v2-lease");
    add(GrantLease{"backup", "n2", 5000});
    add(RenewLease{"backup", "n1", 4});
    add(RenewLease{"backup", "n1", 999});
    add(GrantLease{"report", "n1", 1000});
    add(GrantLease{"report", "n1", 2000});
    add(ReleaseLease{"report", "n1", 1});
    add(ReleaseLease{"report", "n1", 6});
    add(ExpireLease{"backup", 4, 1});
    add(GrantLease{"short", "n3", 10});
    // The one renewal above was at this index.
    add(ExpireLease{"backup", 4, kRenewedAt});
  }
  void access() {
    const std::string digest(64, 'c');
    TokenRecord api{.id = "t-api",
                    .kind = TokenKind::Api,
                    .role = Role::Operator,
                    .node_role = NodeRole::Agent,
                    .sha256 = digest,
                    .description = "ci",
                    .created = {},
                    .expires = {},
                    .uses_left = 0,
                    .created_by = {}};
    TokenRecord join{.id = "t-join",
                     .kind = TokenKind::Join,
                     .role = Role::Viewer,
                     .node_role = NodeRole::Agent,
                     .sha256 = digest,
                     .description = "",
                     .created = {},
                     .expires = in(1),
                     .uses_left = 2,
                     .created_by = "init"};
    add(PutToken{api}, "", ann_);
    add(PutToken{join}, "", ann_);
    add(PutToken{join});
    add(UseJoinToken{"t-join", "w5", "a1", "key5", NodeRole::Agent, in(24)});
    add(UseJoinToken{"t-join", "w5", "a2", "key5", NodeRole::Agent, in(24)});
    add(UseJoinToken{"t-join", "w5", "a3", "key6", NodeRole::Agent, in(24)});
    add(UseJoinToken{"t-join", "w6", "a4", "", NodeRole::Agent, in(24)});
    add(UseJoinToken{"t-join", "w7", "a5", "", NodeRole::Agent, in(24)});
    add(RecordCertificate{"n1", "b1", "keyn1", "", NodeRole::Master, at_, in(24)});
    add(RecordCertificate{"n1", "b2", "keyn1", "b1", NodeRole::Master, at_, in(24)});
    add(RecordCertificate{"n1", "b3", "keyn1", "zz", NodeRole::Master, at_, in(24)});
    add(RevokeNode{"n1"}, "", ann_);
    add(RevokeNode{"n1"});
    add(DeleteToken{"t-join"}, "", ann_);
    add(PutAuthority{{"ca-1", "CERT1", "KEY1", at_, true}});
    add(PutAuthority{{"ca-2", "CERT2", "KEY2", at_, true}}, "", ann_);
    add(RetireAuthority{"ca-2"});
    add(RetireAuthority{"ca-1"}, "", ann_);
    add(PutGossipKeys{{{"k1", "AAAA"}, {"k2", "BBBB"}}, "k2"});
    add(PutGossipKeys{{{"k1", "AAAA"}}, "k2"});
  }
  void silences() {
    SilenceRecord silence{.matchers = {{"alertname", MatchKind::Equal, "NodeFailed"},
                                       {"node", MatchKind::Like, "w*"},
                                       {"zone", MatchKind::NotEqual, "a"},
                                       {"zone", MatchKind::NotLike, "b*"}},
                          .starts = at_,
                          .ends = in(2),
                          .created_by = {},
                          .comment = "disk swap"};
    add(PutSilence{"s1", silence}, "", ann_);
    add(PutSilence{"s2", silence});
    add(DeleteSilence{"s2"}, "", ann_);
    add(DeleteSilence{"s2"});
  }
  void retries() {
    add(PutKey{"config/a", blob("one"), {}}, "v2-put", ann_);
    add(StopWorkload{"nothing"}, "v2-fails", ann_);
    add(GrantLease{"backup", "n1", 5000}, "v2-lease");
    add(PutKey{"config/a", blob("after"), {}}, "r-put");  // an id of version 1
  }
  void reused_ids() {
    add(PutKey{"config/c", blob("one"), {}}, "v2-asked", ann_, 0x5eedULL << 40);
    add(PutKey{"config/c", blob("one"), {}}, "v2-asked", ann_, 0x5eedULL << 40);
    add(PutKey{"config/c", blob("two"), {}}, "v2-asked", ann_, 1);
    add(PutKey{"config/c", blob("two"), {}}, "v2-asked", {}, 0x5eedULL << 40);
    add(PutKey{"config/c", blob("two"), {}}, "v2-put", ann_, 1);  // one that was not told
  }
  void users() {
    const auto add3 = [this](CommandBody body) { add(std::move(body), "", ann_, 0, 3); };
    add3(RecordUserCertificate{"c1", "bob", Role::Operator, in(24), "ca-2"});
    add3(RecordUserCertificate{"c2", "bob", Role::Viewer, in(48), "ca-2"});
    add3(RecordUserCertificate{"c2", "eve", Role::Admin, in(48), "ca-2"});
    add3(RecordUserCertificate{"c3", "eve", Role::Admin, at_, "ca-2"});
    add3(RecordUserCertificate{"c4", "eve", Role::Viewer, in(2), "ca-2"});
    add3(RevokeUserCertificates{"", "c1"});
    add3(RevokeUserCertificates{"", "c1"});
    add3(RevokeUserCertificates{"bob", ""});
    add3(RevokeUserCertificates{"bob", ""});
    add3(RevokeUserCertificates{"", ""});
  }
  void add4(CommandBody body, std::string request = {}) {
    add(std::move(body), std::move(request), ann_, 0, 4);
  }
  // A change that is taken back before it is rolled out, and a restart.
  void former_specs() {
    WorkloadSpec shop;
    shop.name = "shop";
    shop.command = {"/bin/shop", "1"};
    shop.replicas = 2;
    WorkloadSpec next = shop;
    next.command = {"/bin/shop", "2"};
    NodeInfo node;
    node.name = "n7";
    node.takes_root_workloads = false;
    node.state_version = 4;
    add4(NodeUp{node});
    add4(NodeCutOff{"n7"});
    add4(NodeCutOff{"n7"});
    add4(NodeCutOff{"n7", false});
    add4(PutWorkload{shop});
    add4(PlaceInstance{"shop", 1, "n7", 0, "room"});
    add4(PlaceInstance{"shop", 1, "n7", 0, "room"});
    add4(PutWorkload{next});
    add4(PlaceInstance{"shop", 2, "n7", 0, "room"});
    InstanceStatus status{.instance = 6, .phase = Phase::Running, .at = at_, .why = {}};
    add4(ReportInstances{{status}});
    status.probe = "HTTP 503";
    add4(ReportInstances{{status}});
    status.phase = Phase::Done;
    status.failed = true;
    status.why = "exit status 3";
    add4(ReportInstances{{status}});
    shop.replicas = 3;
    add4(PutWorkload{shop});
    add4(RestartWorkload{"shop"});
    add4(PutWorkload{next});
    add4(RestartWorkload{"nothing"});
    add4(StopWorkload{"shop"});
  }
  void forgotten_nodes() {
    add4(ForgetNode{"n7"});
    add4(NodeFailed{"n7", "nobody reaches it"});
    add4(ForgetNode{"n7"}, "v4-forget");
    add4(ForgetNode{"n7"}, "v4-forget");
    add4(ForgetNode{"n7"});
  }
  void regular_expressions() {
    add4(PutSilence{
        "s4",
        {.matchers = {{"node", MatchKind::Regex, "w[0-9]+"}, {"zone", MatchKind::NotRegex, "a|b"}},
         .starts = at_,
         .ends = in(2),
         .created_by = {},
         .comment = "rack 4"}});
  }
  void timed_requests() {
    add4(PutKey{"config/d", blob("one"), {}}, "v4-put");
    at_ -= std::chrono::seconds(30);  // another coordinator's clock
    add4(PutKey{"config/d", blob("two"), {}}, "v4-put-2");
    at_ += std::chrono::hours(1);
    add4(PutKey{"config/d", blob("three"), {}}, "v4-put-3");
    add4(PutKey{"config/d", blob("one"), {}}, "v4-put");
  }

  void partings() {
    NodeInfo node;
    node.name = "n8";
    node.state_version = 4;
    add4(NodeUp{node});
    add4(NodeShutdownNotice{"n8", {10'000}});
    add4(NodeShutdownNotice{"n8", {10'000}});
    node.boot = "next";
    add4(NodeUp{node});
    add4(NodeShutdownNotice{"n8", {}});
    add4(NodeLeft{"n8"});
    add4(NodeShutdownNotice{"n8", {}});
    add4(NodeShutdownNotice{"n9", {}});
  }

  void later_probes() {
    WorkloadSpec spec;
    spec.name = "shop";
    spec.command = {"/usr/bin/shop"};
    spec.startup.emplace().termination_grace = std::chrono::seconds(5);
    spec.liveness.emplace().kind = ProbeKind::Grpc;
    spec.liveness->service = "shop";
    add4(PutWorkload{spec});
    all_.back().version = 5;
  }

  void pauses() {
    WorkloadSpec spec;
    spec.name = "edge";
    spec.command = {"/usr/bin/edge"};
    spec.floating_address = {"10.0.9.1/32", "eth0"};
    spec.more_addresses = {{"10.0.9.2/32", "eth0"}};
    spec.max_pause = std::chrono::seconds(5);
    spec.without_quorum = WithoutQuorum::Release;
    spec.on_acquire = {"/usr/bin/cloud", "attach"};
    spec.on_release = {"/usr/bin/cloud", "detach"};
    add(PutWorkload{spec}, {}, ann_, 0, kRelease0_10);
    spec.name = "edge-2";
    spec.floating_address->ip = "10.0.9.3/32";
    spec.max_pause = {};
    spec.never_pauses = true;
    add(PutWorkload{spec}, {}, ann_, 0, kRelease0_10);  // its second address is taken
  }

  void promisers() {
    using State = Promiser::State;
    constexpr InstanceId kEdgeInstance = 18;
    constexpr std::uint64_t kEdgeToken = 24;
    const auto now = [this](CommandBody body) { add(std::move(body), {}, {}, 0, kRelease0_11); };
    now(PlaceInstance{"edge", 1, "ranged", 0, "room"});
    now(SetPromisers{kEdgeInstance, kEdgeToken,
                     Promisers{9,
                               {{1, "n1", State::Added},
                                {2, "n2", State::Asked, {"10.0.0.2", 7946}},
                                {3, "n3", State::Leaving},
                                {4, "n4", State::Withheld}},
                               {"10.0.9.1"}}});
    now(SetPromisers{kEdgeInstance, 1, {}});  // it has another token
    InstanceStatus status{.instance = kEdgeInstance, .phase = Phase::Ready, .why = ""};
    status.peer_list = 9;
    status.paused = true;
    status.address_conflict = "another host answers";
    now(ReportInstances{{status}});
  }

  void outages() {
    const auto now = [this](CommandBody body) { add(std::move(body), {}, {}, 0, kRelease0_11); };
    const WallTime from = at_;
    const WallTime until = from + std::chrono::seconds(9);
    now(SetConditions{"n20", {}, "", {{"router", "port 80 is in use", from}}});
    InstanceStatus status{.instance = 21, .phase = Phase::Ready, .why = ""};
    status.first_served_at = from;
    status.failures = RecentFailures{"exit 1", "FATAL", "no schema", {{from, until, "exit 1"}}};
    now(ReportInstances{{status}});
    now(RecordOutages{
        {{"healed", {{from, {}, "exit 1"}}}, {"no-such-workload", {{from, {}, ""}}}}});
    now(RecordOutages{{{"healed", {{from, until, "exit 1: FATAL"}}}}});
  }

  void healing() {
    constexpr InstanceId kFirst = 19;
    const auto now = [this](CommandBody body) { add(std::move(body), {}, {}, 0, kRelease0_11); };
    WorkloadSpec spec;
    spec.name = "healed";
    spec.command = {"/usr/bin/healed"};
    spec.host_volumes = {"data"};
    spec.restart.immediate = Switch::Off;
    spec.restart.elsewhere = false;
    now(PutWorkload{spec});
    now(SetConditions{"n20", {}, download_key(std::string("nginx"))});
    PlaceInstance place{"healed", 1, "ranged", 0, "room"};
    place.index = 0;
    now(place);
    place.node = "n20";
    place.replaces = kFirst;
    place.is_second = place.proven = true;
    now(place);
    now(StopInstance{kFirst + 1, "it is no better"});
    now(place);
    InstanceStatus status{.instance = kFirst + 2, .phase = Phase::Ready, .why = ""};
    status.start_ms = 1200;
    now(ReportInstances{{status}});
    now(KeepSecond{kFirst + 2, true, true});
    now(KeepSecond{kFirst + 2, true});  // it is none any more
    now(place);
    status.phase = Phase::Running;
    now(ReportInstances{{status}});
  }

  // Values that earlier versions store as the default.
  void written_defaults() {
    WorkloadSpec spec;
    spec.name = "movable";
    spec.command = {"/usr/bin/movable"};
    spec.restart.elsewhere = true;
    spec.on_return = OnReturn::KeepReplacement;
    add(PutWorkload{spec}, {}, ann_, 0, kRelease0_12);
  }

  void conditions() {
    NodeInfo node;
    node.name = "n20";
    node.rpc = {"10.0.0.20", 7947};
    node.state_version = kRelease0_1;
    add(NodeUp{node}, {}, {}, 0, kRelease0_10);
    add(SetConditions{"n20", {{ConditionKind::Interface, "the link of eth1 is down", "eth1"}}}, {},
        {}, 0, kRelease0_10);
    add(SetConditions{"n20", {}}, {}, {}, 0, kRelease0_10);
  }

  void checks() {
    CheckSpec shop{.name = "shop", .count = 3, .quorum = 2, .labels = {{"team", "web"}}};
    shop.probe.kind = ProbeKind::Http;
    shop.probe.host = "shop.example";
    shop.probe.port = 443;
    shop.probe.options = ProbeOptions{.status = {"200"}, .pattern = "ok", .warn_days = 7};
    add(PutCheck{shop}, {}, ann_, 0, kRelease0_10);
    const CheckChange failing{"shop",
                              all_.size(),
                              CheckState::Failing,
                              "n1: status 502",
                              {{"n1", CheckState::Failing, "status 502"}}};
    add(ChangeChecks{{failing}}, {}, {}, 0, kRelease0_10);
    add(ChangeChecks{{{"shop", failing.version, CheckState::Passing}}}, {}, {}, 0, kRelease0_10);
    CheckSpec backup{.name = "backup"};
    backup.probe.kind = ProbeKind::Heartbeat;
    add(PutCheck{backup}, {}, ann_, 0, kRelease0_10);
    add(PingCheck{"backup"}, {}, ann_, 0, kRelease0_10);
    add(DeleteCheck{"backup"}, {}, ann_, 0, kRelease0_10);
  }

  void registrations() {
    ProbeSpec ttl;
    ttl.kind = ProbeKind::Heartbeat;
    const CheckSpec check = registered_check({"n20", "service:api-1", "alive", "a note", "api-1",
                                              Health::Passing, std::chrono::hours(1)},
                                             ttl);
    add(
        RegisterService{
            {"n20", "api-1", "API", "10.0.0.7", 81, "v1\n", "team\nweb\n"}, {check}, true},
        {}, ann_, 0, kRelease0_10);
    add(RegisterService{{"n20", "api-2", "API"}}, {}, ann_, 0, kRelease0_10);
    add(DeregisterService{"n20", "api-2"}, {}, ann_, 0, kRelease0_10);
    WorkloadSpec spec;
    spec.name = "tagged";
    spec.external = {{"10.0.0.8", 80}};
    spec.service.emplace().tags = {"v1"};
    add(PutWorkload{spec}, {}, ann_, 0, kRelease0_10);
  }

  void artifacts() {
    WorkloadSpec spec;
    spec.name = "downloaded";
    spec.driver = "podman";
    spec.image = "registry.example/app:1";
    spec.image_pull_secret = "registry";
    spec.artifacts = {{"https://files.example/app.tgz",
                       std::string(64, 'a'),
                       true,
                       {{"X-Site", "a"}},
                       {{"Authorization", "files"}}}};
    add(PutWorkload{spec}, {}, ann_, 0, kRelease0_10);
    RecordCertificate named{"n21", "d1", "keyn21", "", NodeRole::Master, at_, in(24)};
    named.dns_names = {"muster.example"};
    add(named, {}, {}, 0, kRelease0_10);
  }

  void sessions() {
    const auto add11 = [&](CommandBody body) { add(std::move(body), {}, ann_, 0, kRelease0_10); };
    const std::string first = "00000000-0000-0000-0000-000000000001";
    const std::string second = "00000000-0000-0000-0000-000000000002";
    const std::string third = "00000000-0000-0000-0000-000000000003";
    const std::chrono::seconds delay(15);
    add11(CreateSession{first, {"db", "n20", std::chrono::seconds(10), "10s", delay, true}});
    add11(CreateSession{second, {"web", "n20", {}, "", delay, false, {"serfHealth"}, {"shop"}}});
    add11(CreateSession{third, {.node = "n20"}});
    add11(ChangeKey{KeyVerb::Set, "lock/plain", blob("v"), 42, 0});
    add11(ChangeKey{KeyVerb::Acquire, "lock/a", blob("a"), 0, {}, first});
    add11(ChangeKey{KeyVerb::Acquire, "lock/a", blob("b"), 0, {}, second});  // it is held
    add11(ChangeKey{KeyVerb::Acquire, "lock/b", blob("b"), 1, {}, second});
    add11(ChangeKey{KeyVerb::Acquire, "lock/c", blob("c"), 0, {}, third});
    add11(ChangeKey{KeyVerb::Acquire, "lock/d", blob("d"), 0, {}, third});
    add11(ChangeKey{KeyVerb::Release, "lock/d", blob(""), 0, {}, third});
    add11(ChangeKey{KeyVerb::Delete, "lock/d", blob("")});
    add11(RenewSession{first});
    add11(DestroySession{first});
    add11(NodeFailed{"n20", "silent"});
    add11(ExpireSessions{{{second, 0}, {third, 0}}, {{"lock/a", 1}}});
  }

  static constexpr std::uint64_t kRenewedAt = 1174;
  static constexpr std::uint64_t kConfiguredAt = 1316;
  static constexpr std::uint64_t kOutagesAt = 1448;
  const Actor ann_{"ann", "admin", "10.0.0.9"};
  WallTime at_{std::chrono::milliseconds(1'800'000'000'000)};
  std::vector<Command> all_;
};

}  // namespace muster::golden
