#include "api/check_metrics.h"

#include <array>
#include <map>

namespace muster::agent {
namespace {

using health::Figure;
using Pairs = std::vector<std::pair<std::string, std::string>>;

struct CheckMetric {
  const char* name;
  const char* help;
  const char* phase = nullptr;  // the value of the label `phase`
  MetricType type = MetricType::Gauge;
};
constexpr CheckMetric kPhases{"probe_http_duration_seconds",
                              "Duration of the HTTP request by phase, summed over redirects."};
// Indexed by health::Figure.
constexpr std::array kFigureMetrics{
    CheckMetric{"probe_http_status_code", "Status of the last HTTP response; 0 without one."},
    CheckMetric{"probe_http_redirects", "Redirects that were followed."},
    CheckMetric{"probe_http_ssl", "1 if the last HTTP response came over TLS."},
    CheckMetric{"probe_http_uncompressed_body_length",
                "Bytes of the response body that were read."},
    CheckMetric{kPhases.name, kPhases.help, "resolve"},
    CheckMetric{kPhases.name, kPhases.help, "connect"},
    CheckMetric{kPhases.name, kPhases.help, "tls"},
    CheckMetric{kPhases.name, kPhases.help, "processing"},
    CheckMetric{kPhases.name, kPhases.help, "transfer"},
    CheckMetric{"probe_failed_due_to_regex", "1 if a pattern made the probe fail."},
    CheckMetric{"probe_dns_lookup_time_seconds", "Time to resolve the target's name."},
    CheckMetric{"probe_ssl_earliest_cert_expiry",
                "Unix time of the first expiry among the certificates that the server sent."},
    CheckMetric{"probe_ssl_last_chain_expiry_timestamp_seconds",
                "Unix time at which the verified certificate chain expires."},
    CheckMetric{"probe_icmp_duration_seconds", "Mean round-trip time.", "rtt"},
    CheckMetric{"muster_check_packet_loss_ratio", "Share of the echo requests without a reply."},
    CheckMetric{"probe_dns_answer_rrs", "Records in the answer section."},
    CheckMetric{"muster_check_processes", "Processes that a process check has found."},
    CheckMetric{"muster_check_process_cpu_seconds_total", "CPU time of those processes.", nullptr,
                MetricType::Counter},
    CheckMetric{"muster_check_process_resident_bytes", "Resident memory of those processes."},
    CheckMetric{"muster_check_file_size_bytes", "Size of the file of a file check."},
    CheckMetric{"muster_check_file_age_seconds", "Time since that file was modified."},
    CheckMetric{"probe_http_version", "HTTP version of the last response; 0 without one."},
    CheckMetric{"probe_tls_version_info", "Always 1; the label has the TLS version."},
};
static_assert(kFigureMetrics.size() == static_cast<std::size_t>(Figure::TlsVersion) + 1);
constexpr CheckMetric kSuccess{"probe_success",
                               "1 if the last run on this node passed or had a warning."};
constexpr CheckMetric kDuration{"probe_duration_seconds", "Duration of the last run on this node."};
constexpr CheckMetric kPerformance{
    "muster_check_performance",
    "Performance data of a Nagios plugin by label and unit, in base units."};
constexpr CheckMetric kState{
    "muster_check_state",
    "State of a check: 0 passing, 1 warning, 2 failing, 3 unknown. Coordinator only."};
constexpr CheckMetric kUptime{
    "muster_check_uptime_ratio",
    "Share of the time in which a check was not failing, by window. Coordinator only."};
constexpr CheckMetric kCheckLabels{"muster_check_labels",
                                   "Always 1; has the labels of a check. Coordinator only."};

class CheckFamilies {
 public:
  void add(const CheckMetric& metric, const Pairs& labels, double value, const Pairs& more = {}) {
    Family& family = families_[metric.name];
    if (family.name.empty()) family = {metric.name, metric.help, metric.type, {}};
    Sample& sample = family.samples.emplace_back(Sample{labels, value});
    if (metric.phase != nullptr) sample.labels.emplace_back("phase", metric.phase);
    sample.labels.insert(sample.labels.end(), more.begin(), more.end());
  }
  Families take() {
    Families all;
    for (auto& [name, family] : families_) all.push_back(std::move(family));
    return all;
  }

 private:
  std::map<std::string_view, Family> families_;
};

Pairs labels_of_check(const CheckSpec& spec) {
  const std::string target = target_of(spec.probe);
  return {{"check", spec.name}, {"target", target.empty() ? spec.name : target}};
}

void add_run(const health::LastRun& run, CheckFamilies& out) {
  const Pairs labels = labels_of_check(run.order->spec);
  const health::ProbeResult& result = run.result;
  out.add(kSuccess, labels, result.state <= CheckState::Warning ? 1 : 0);
  out.add(kDuration, labels, seconds(result.took));
  for (const auto& [figure, value] : result.figures) {
    const CheckMetric& metric = kFigureMetrics.at(static_cast<std::size_t>(figure));
    if (figure == Figure::TlsVersion) {
      out.add(metric, labels, 1,
              {{"version", "TLS 1." + std::to_string(static_cast<int>(value) - 10)}});
    } else {
      out.add(metric, labels, value);
    }
    if (figure == Figure::HttpResolve)
      out.add(kFigureMetrics[static_cast<std::size_t>(Figure::LookupSeconds)], labels, value);
  }
  for (const health::PerformanceValue& one : result.performance)
    out.add(kPerformance, labels, one.value, {{"label", one.label}, {"unit", one.unit}});
}

void add_record(const CheckRecord& record, WallTime now, CheckFamilies& out) {
  constexpr std::array kNagiosCodes{0, 1, 3, 2};  // indexed by CheckState
  const Pairs labels = labels_of_check(record.spec);
  out.add(kState, labels, kNagiosCodes.at(static_cast<std::size_t>(record.state)));
  Pairs own;
  for (const auto& [name, value] : record.spec.labels) {
    if (!name.starts_with("__")) own.emplace_back(name, value);  // reserved by Prometheus
  }
  if (!own.empty()) out.add(kCheckLabels, {{"check", record.spec.name}}, 1, own);
  const Uptime uptime = uptime_of(history_of(record, now), now);
  if (uptime.day) out.add(kUptime, labels, *uptime.day, {{"window", "24h"}});
  if (uptime.month) out.add(kUptime, labels, *uptime.month, {{"window", "30d"}});
  if (is_pinged(record.spec) && record.has_result())
    out.add(kSuccess, labels, record.state == CheckState::Passing ? 1 : 0);
}

}  // namespace

Families check_families(const View& view) {
  CheckFamilies out;
  for (const auto& [name, run] : view.checks) {
    // Just after its kind has changed, a heartbeat check may still have a run of its old probe.
    const bool is_heartbeat = view.master && view.master->state->checks.contains(name) &&
                              is_pinged(view.master->state->checks.at(name).spec);
    if (!is_heartbeat) add_run(run, out);
  }
  if (view.master && view.master->coordinating) {
    for (const auto& [name, record] : view.master->state->checks) add_record(record, view.now, out);
  }
  return out.take();
}

}  // namespace muster::agent
