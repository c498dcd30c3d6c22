// One run of a probe: what a prober is given, and what it finds.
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
  ProbeSpec probe;  // host and port filled in
  // The defaults of a check: redirects are followed, certificates verified, only 2xx passes, and a
  // name that does not resolve is a failure. Otherwise those of Kubernetes.
  bool for_check = false;
  std::map<std::string, std::string> secrets{};  // all of secrets_of(probe)
};

struct UnitRestart {
  std::string unit;
};

// A measurement beside the duration. agent/api/check_metrics.cpp names each.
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

struct PerformanceValue {  // of a Nagios plugin
  std::string label;
  std::string unit;  // "seconds", "bytes", "ratio", "counter" or empty
  double value = 0;
  bool operator==(const PerformanceValue&) const = default;
};

struct ProbeResult {
  CheckState state = CheckState::Unknown;  // Unknown: the probe could not be made
  std::string message{};                   // for people; it may hold words of the target
  Duration took{};
  std::vector<std::pair<Figure, double>> figures{};
  std::vector<PerformanceValue> performance{};
  std::string body{};  // of a failing HTTP answer to a workload's probe; it may hold secrets
  bool has_no_connection = false;  // a probe over TCP has failed before one was established

  // Takes the state and the message if the state is worse than the present one.
  void worsen(CheckState to, std::string why);
  [[nodiscard]] std::optional<double> figure(Figure which) const;
  [[nodiscard]] WallTime certificate_ends() const;  // 0: none was shown
};

[[nodiscard]] ProbeResult failed(std::string why);
[[nodiscard]] ProbeResult not_made(std::string why);
[[nodiscard]] ProbeResult lookup_failed(const ProbeOrder& order, std::string why);

// ProbeOptions::payload, or its secret.
[[nodiscard]] const std::string& payload_of(const ProbeOrder& order);
[[nodiscard]] bool verifies_certificate(const ProbeOrder& order);

void judge_response_time(const ProbeSpec& probe, Duration took, ProbeResult& result);
struct CertificateTimes {  // as in ShownChain (base/io/openssl_chain.h)
  WallTime earliest{};
  WallTime verified{};
  WallTime renewal_overdue{};
};
void judge_certificate(const ProbeSpec& probe, const CertificateTimes& times, WallTime now,
                       ProbeResult& result);

// What a workload's probe makes of it: a warning passes. The text is empty for a plain pass.
[[nodiscard]] std::pair<CheckResult, std::string> for_workload(const ProbeSpec& probe,
                                                               const ProbeResult& result);

}  // namespace muster::health
