// The input and the result of one run of a probe.
//
// Plain values, and the pure rules that all kinds of probe share.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/model/check.h"
#include "health/probes/probe.h"

namespace muster::health {

struct ProbeOrder {
  ProbeSpec probe;  // with host and port filled in
  // Selects the defaults of a check: redirects are followed, certificates are verified, only 2xx
  // passes, and a name that does not resolve is a failure. Otherwise the Kubernetes defaults apply.
  bool for_check = false;
  std::map<std::string, std::string> secrets{};  // the values for secrets_of(probe)
};

struct UnitRestart {
  std::string unit;
  Duration start_time{};      // a unit that has run for less is still starting, and is left alone
  bool only_if_dead = false;  // a unit that runs is left alone
};

// A measurement other than the duration. api/check_metrics.cpp maps each to a metric name.
enum class Figure {
  HttpStatus,
  HttpRedirects,
  HttpOverTls,
  HttpBodyBytes,
  HttpResolve,
  HttpConnect,
  HttpTls,
  HttpProcessing,
  HttpTransfer,
  FailedByPattern,
  LookupSeconds,
  EarliestExpiry,
  ChainExpiry,
  RoundTripSeconds,
  LossRatio,
  DnsAnswers,
  Processes,
  ProcessCpuSeconds,
  ProcessMemoryBytes,
  FileBytes,
  FileAgeSeconds,
  HttpVersion,
  TlsVersion,  // 13 is TLS 1.3
};

struct PerformanceValue {  // one value from a Nagios plugin's performance data
  std::string label;
  std::string unit;  // "seconds", "bytes", "ratio", "counter" or empty
  double value = 0;
  bool operator==(const PerformanceValue&) const = default;
};

struct ProbeResult {
  CheckState state = CheckState::Unknown;  // Unknown if the probe could not be run
  std::string message{};                   // for people; may contain text from the target
  Duration took{};
  std::vector<std::pair<Figure, double>> figures{};
  std::vector<PerformanceValue> performance{};
  std::string body{};              // the start of a failing HTTP response; may contain secrets
  bool has_no_connection = false;  // a probe over TCP failed before it was connected
  bool is_too_slow = false;  // it failed for slowness, possibly without waiting for the timeout
  std::optional<std::uint32_t> restarts{};  // of a service, by systemd

  // Sets the state and the message, but only if `to` is worse than the current state.
  void worsen(CheckState to, std::string why);
  [[nodiscard]] std::optional<double> figure(Figure which) const;
  [[nodiscard]] WallTime certificate_ends() const;  // 0 if the server sent no certificate
};

[[nodiscard]] ProbeResult failed(std::string why);
[[nodiscard]] ProbeResult not_run(std::string why);
[[nodiscard]] ProbeResult lookup_failed(const ProbeOrder& order, std::string why);

// ProbeOptions::payload, or the value of the payload's secret.
[[nodiscard]] const std::string& payload_of(const ProbeOrder& order);
[[nodiscard]] bool verifies_certificate(const ProbeOrder& order);

void judge_response_time(const ProbeSpec& probe, Duration took, ProbeResult& result);
struct CertificateTimes {  // as in ServerChain (base/io/openssl_chain.h)
  WallTime earliest{};
  WallTime verified{};
  WallTime renewal_overdue{};  // the default time of a warning; 0: there is none
};
void judge_certificate(const ProbeSpec& probe, const CertificateTimes& times, WallTime now,
                       ProbeResult& result);

// Converts a result for a workload's probe, for which a warning counts as a pass. The text is empty
// for a pass without a warning.
[[nodiscard]] std::pair<CheckResult, std::string> for_workload(const ProbeSpec& probe,
                                                               const ProbeResult& result);

}  // namespace muster::health
