// What the files of the probe kinds share: their defaults, and keys that several kinds have.
//
// Pure. Each kind is a struct that derives from ProbeSyntax and has two static functions:
//
//   keys(probe, options, rows) lists the keys below the kind's own key, one row for each, as in
//   workloads/spec/workload_keys.h. `rows` reads them (ProbeReader in yaml_probe.cpp) or writes
//   them (ProbeWriter in probe_json.cpp).
//
//   validate(probe, options, rules) reports invalid values to `rules` (ProbeRules in
//   probe_validation.cpp), which then validates the keys that several kinds have.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/model/probe.h"

namespace muster::workloads {

// Defaults for all kinds. A kind overrides a member by declaring it again.
struct ProbeSyntax {
  static constexpr std::string_view kPatternKey = "expect";  // the key for ProbeOptions::pattern
  static constexpr std::string_view kPayloadKey = "send";    // the key for ProbeOptions::payload
  static constexpr bool kHasTlsKey = false;  // true if TLS is off until `tls` is set
  static constexpr bool kIsOnlyForChecks = false;
  // The port of a check that names none; 0 if there is no default.
  static std::uint16_t default_port(const ProbeSpec& /*probe*/) { return 0; }
};

// Whether each character is an ASCII letter, a digit or one of `others`.
[[nodiscard]] inline bool is_alphanumeric_or(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.find(c) != others.npos;
  });
}

template <class Probe, class Keys>
void address_keys(Probe& probe, Keys& keys) {
  keys.port("port", probe.port);
  keys.text("host", probe.host);
}

// The keys of every probe that uses the network.
template <class Options, class Keys>
void network_keys(Options& options, Keys& keys) {
  keys.duration("warnResponseTime", options.warn_time);
  keys.duration("maxResponseTime", options.max_time);
  keys.lower("ipFamily", options.ip_family);
}

template <class Options, class Keys>
void certificate_keys(Options& options, Keys& keys) {
  keys.setting("verifyCertificate", options.verify_certificate);
  keys.text("caFile", options.ca_file);
  keys.text("serverName", options.server_name);
  keys.number("warnDays", options.warn_days);
  keys.number("failDays", options.fail_days);
  keys.secret("clientCertificate", options.client_certificate);
}

// The keys on the same level as the probe's kind.
template <class Probe, class Keys>
void timing_keys(Probe& probe, Keys& keys) {
  keys.seconds("initialDelaySeconds", probe.initial_delay);
  keys.seconds("periodSeconds", probe.period);
  keys.seconds("timeoutSeconds", probe.timeout);
  keys.count("successThreshold", probe.success_threshold);
  keys.count("failureThreshold", probe.failure_threshold);
}

}  // namespace muster::workloads
