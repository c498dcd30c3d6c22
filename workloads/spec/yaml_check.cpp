#include "workloads/spec/yaml_check.h"

#include <algorithm>
#include <array>

#include "base/quantity.h"
#include "base/wire/spec_size.h"
#include "workloads/spec/probes/kinds.h"
#include "workloads/spec/unit_name.h"
#include "workloads/spec/workload_check.h"
#include "workloads/spec/yaml_probe.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::workloads {
namespace {

constexpr Duration kDefaultPeriod = std::chrono::seconds(30);
constexpr Duration kDefaultTimeout = std::chrono::seconds(5);
constexpr Duration kDefaultScheduleTimeout = std::chrono::hours(1);

constexpr std::array kForeignCheck{
    ForeignKey{"true", "another tool has read `on` as a truth value: write \"on\": in quotes"},
    ForeignKey{"http", "write httpGet: {url: ...}"},
    ForeignKey{"url", "write httpGet: {url: ...}"},
    ForeignKey{"tcp", "write tcpSocket: {host: ..., port: ...}"},
    ForeignKey{"ping", "write icmp: {host: ...}"},
    ForeignKey{"ttl", "write heartbeat: {} and periodSeconds"},
    ForeignKey{"command", "write exec: {command: [...]}"},
    ForeignKey{"args", "write exec: {command: [...]}"},
    ForeignKey{"interval", "write periodSeconds, a number"},
    ForeignKey{"timeout", "write timeoutSeconds, a number"},
    ForeignKey{"retries", "write failureThreshold"},
    ForeignKey{"replicas", "write from: {count: ...}"},
    ForeignKey{"quorum", "write from: {quorum: ...}"},
    ForeignKey{"schedule", "write heartbeat: {schedule: ...}"},
    ForeignKey{"depends_on", "write dependsOn"},
    ForeignKey{"conditions", "write status, json and maxResponseTime in httpGet"},
};

void read_action(const YamlNode& from, CheckAction& out) {
  if (from.key("run").present()) read_command(from.key("run"), out.run);
  if (from.key("restartUnit").read(out.restart_unit))
    out.restart_unit = with_service_suffix(std::move(out.restart_unit));
  from.key("attempts").read_number<std::uint32_t>(out.attempts, 1, 1'000'000);
  from.key("interval").read_duration(out.interval);
}

void read_failed_runs(const YamlNode& from, FailedRuns& out) {
  from.key("window").read_number(out.window, FailedRuns::kWindowMin, FailedRuns::kWindowMax);
  out.failing_percent = read_percent(from.key("failing"), 1, 100).value_or(out.failing_percent);
  out.warning_percent = read_percent(from.key("warning"), 1, 100)
                            .value_or(std::min(out.warning_percent, out.failing_percent));
}

void complete_probe(const YamlNode& document, ProbeSpec& probe) {
  const bool is_heartbeat = probe.kind == ProbeKind::Heartbeat;
  const bool has_schedule = !options_of(probe).schedule.empty();
  if (is_heartbeat && !has_schedule)
    document.key("periodSeconds").require("write how often it is pinged, or heartbeat.schedule");
  if (has_schedule && document.key("periodSeconds").present())
    document.key("periodSeconds").wrong("contradicts heartbeat.schedule: remove one of the two");
  if (is_heartbeat && !document.key("failureThreshold").present()) probe.failure_threshold = 1;
  if (!document.key("timeoutSeconds").present()) {
    probe.timeout = std::min(probe.period, kDefaultTimeout);
    // The run time of a job varies, so allow at least a tenth of the period.
    if (is_heartbeat)
      probe.timeout = std::max<Duration>(
          probe.timeout, std::chrono::floor<std::chrono::seconds>(probe.period / 10));
    if (has_schedule) probe.timeout = kDefaultScheduleTimeout;
  }
  if (probe.port != 0) return;
  with_probe_syntax(probe.kind,
                    [&]<class Syntax>(Syntax) { probe.port = Syntax::default_port(probe); });
}

}  // namespace

bool is_check_document(const YamlNode& document) {
  return lower_case(document.peek("kind")) == "check";
}

CheckSpec read_check(const YamlNode& document) {
  CheckSpec spec;
  document.foreign(kForeignCheck);
  std::string kind;
  document.key("kind").read(kind);
  if (document.key("name").require("every check has one")) document.key("name").read(spec.name);
  spec.probe.period = kDefaultPeriod;
  if (read_probe(document, ProbeOwner::Check, spec.probe)) complete_probe(document, spec.probe);
  const YamlNode from = document.key("from");
  from.key("count").read_number<std::uint32_t>(spec.count, 1, 1'000'000);
  from.key("quorum").read_number<std::uint32_t>(spec.quorum, 1, 1'000'000);
  std::string where;
  spec.on_every_node = document.key("on").read(where);
  if (spec.on_every_node && where != "every node")
    document.key("on").wrong("expected \"every node\", found " + in_quotes(where) +
                             ": constraints select nodes");
  read_constraints(document.key("constraints"), spec.constraints);
  document.key("severity").read(spec.severity);
  for (const auto& [name, value] : document.key("labels").entries(kLabelsMax))
    value.read(spec.labels[name]);
  document.key("user").read(spec.user);
  if (document.key("onFailure").present())
    read_action(document.key("onFailure"), spec.on_failure.emplace());
  if (document.key("retrySeconds").read_seconds(spec.retry) && spec.retry == Duration{0})
    document.key("retrySeconds").wrong("is 0: write more, or remove it");
  if (document.key("failedRuns").present())
    read_failed_runs(document.key("failedRuns"), spec.failed_runs.emplace());
  const YamlNode others = document.key("dependsOn");
  for (const YamlNode& item :
       others.is_text() ? std::vector{others} : others.items(kDependenciesMax, "a list of checks"))
    item.read(spec.depends_on.emplace_back());
  document.key("publicName").read(spec.public_name);
  if (encoded_size(spec).stored_bytes() > kCheckSpecBytesMax)
    document.wrong("is larger than " + size_text(kCheckSpecBytesMax) + ", the limit of a check");
  return spec;
}

}  // namespace muster::workloads
