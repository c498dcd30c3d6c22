// What a probe asks and what it requires of the answer. Workloads and checks share it.
//
// Plain values, already validated (workloads/spec/probe_check.h). Names and defaults are those of
// Kubernetes where it has them.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/shared_optional.h"
#include "base/time.h"

namespace muster {

// kStateVersion: checks, the probe kinds after Grpc, and ProbeOptions.
inline constexpr std::uint32_t kChecksSince = 11;
// kStateVersion: assertions, proxies, client certificates, schedules of heartbeats, dependencies,
// planned downtime and public names.
inline constexpr std::uint32_t kMonitoringSince = 12;

enum class ProbeKind { Http, Tcp, Exec, Grpc, Tls, Icmp, Dns, Unit, Process, File, Heartbeat };
[[nodiscard]] std::string_view to_text(ProbeKind kind);  // "http", "tcp", "exec", ...
[[nodiscard]] std::string_view key_of(ProbeKind kind);   // "httpGet", "tcpSocket", "exec", ...

// It examines the node that it runs on.
[[nodiscard]] constexpr bool is_local(ProbeKind kind) {
  return kind == ProbeKind::Exec || kind == ProbeKind::Unit || kind == ProbeKind::Process ||
         kind == ProbeKind::File;
}

// A setting whose default differs between checks and the probes of workloads.
enum class Switch { Default, On, Off };
[[nodiscard]] constexpr bool is_on(Switch setting, bool by_default) {
  return setting == Switch::Default ? by_default : setting == Switch::On;
}

// The settings that most probes do not have. Empty and 0 mean: not set.
struct ProbeOptions {
  std::string method{};          // Http
  std::string payload{};         // Http: the request's body. Tcp: what is sent
  std::string payload_secret{};  // the secret that holds it instead
  std::vector<std::pair<std::string, std::string>> secret_headers{};  // Http: name, secret
  std::vector<std::string> status{};  // Http: "200", "2xx", "200-204". Dns: "NXDOMAIN"
  Switch follow_redirects = Switch::Default;
  // RE2. Http: in the body. Tcp: in a line. Dns: a whole answer. Process: in the command line.
  std::string pattern{};
  std::string forbidden_pattern{};  // Http
  Duration warn_time{0};            // response time
  Duration max_time{0};

  bool tls = false;        // Tcp, Grpc
  std::string starttls{};  // Tcp, Tls: the protocol
  Switch verify_certificate = Switch::Default;
  std::string ca_file{};
  std::string server_name{};
  std::uint32_t warn_days = 0;  // that the certificate chain must have left
  std::uint32_t fail_days = 0;

  std::uint32_t packets = 0;              // Icmp
  std::uint32_t min_replies_percent = 0;  // Icmp: 100 less maxLoss; 0: one reply is enough
  std::string name{};                     // Dns: the question. Unit: the unit
  std::string record_type{};              // Dns
  bool over_tcp = false;                  // Dns
  std::string file{};                     // Tcp: a Unix socket. Process: a pidfile. File: itself
  std::uint32_t max_cpu_percent = 0;      // Process: of one core
  std::uint64_t min_bytes = 0;            // File
  std::uint64_t max_bytes = 0;            // File: its size. Process: resident memory
  Duration max_age{0};                    // File

  // All below: since kMonitoringSince.
  std::vector<std::string> json_assertions{};    // Http; base/query/assertion.h
  std::vector<std::string> header_assertions{};  // likewise
  std::string client_certificate{};              // the secret with it and its key
  std::string proxy{};                           // Http: a URL
  std::string proxy_secret{};                    // the secret that holds it instead
  std::string ip_family{};                       // "ipv4" or "ipv6"
  std::string schedule{};                        // Heartbeat: as in crontab(5)
  std::string time_zone{};                       // Heartbeat
  bool operator==(const ProbeOptions&) const = default;
};

struct ProbeSpec {
  ProbeKind kind = ProbeKind::Tcp;
  std::string host;             // empty: the node's own address. Dns: the node's resolver
  std::uint16_t port = 0;       // 0: the workload's port, or the protocol's
  std::string path = "/";       // Http
  std::string scheme = "http";  // Http: http or https
  std::vector<std::pair<std::string, std::string>> headers;  // Http
  std::vector<std::string> command;                          // Exec: argv
  std::string service;  // Grpc: of which grpc.health.v1 is asked; empty: the server as a whole
  Duration initial_delay{0};
  Duration period = std::chrono::seconds(10);  // between the starts of two checks
  Duration timeout = std::chrono::seconds(1);  // no answer by then is a failure
  int success_threshold = 1;                   // in a row; always 1 but for readiness
  int failure_threshold = 3;                   // in a row
  // SIGTERM to SIGKILL after this probe has failed; 0: the workload's stop_grace. Not of readiness.
  Duration termination_grace{0};
  SharedOptional<ProbeOptions> options{};  // nothing: all are at their defaults
  bool operator==(const ProbeSpec&) const = default;
};

[[nodiscard]] const ProbeOptions& options_of(const ProbeSpec& probe);
[[nodiscard]] std::set<std::string> secrets_of(const ProbeSpec& probe);
[[nodiscard]] bool needs_monitoring_version(const ProbeSpec& probe);
// It requires something of the body of an HTTP response.
[[nodiscard]] bool reads_body(const ProbeOptions& options);
// How long a startup probe lets a program take, with all its runs.
[[nodiscard]] Duration longest_start(const ProbeSpec& startup);
// It connects to a port of a host.
[[nodiscard]] bool needs_port(const ProbeSpec& probe);

// Without the port if that is the scheme's.
[[nodiscard]] std::string url_of(const ProbeSpec& probe);
// What is probed, for people and as a label: a URL, host:port, a path, a unit, a program.
[[nodiscard]] std::string target_of(const ProbeSpec& probe);

// The first and last of the HTTP status codes that "200", "2xx" or "200-204" means; {0, 0}: it is
// none of these forms.
[[nodiscard]] std::pair<int, int> status_range(std::string_view text);

}  // namespace muster
