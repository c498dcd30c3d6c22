// The spec of a probe: the request to make, and the requirements on the answer. Workloads and
// checks both use it.
//
// Plain values, already validated (workloads/spec/probe_validation.h). Names and defaults follow
// Kubernetes where it has an equivalent.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/copy_on_write.h"
#include "base/time.h"

namespace muster {

enum class ProbeKind { Http, Tcp, Exec, Grpc, Tls, Icmp, Dns, Unit, Process, File, Heartbeat };

// What a kind of probe examines.
enum class ProbeSubject {
  Port,   // a port of a host; for Tcp, alternatively a Unix socket
  Host,   // a host, for which no port must be given
  Node,   // the node that it runs on
  Pings,  // nothing: it waits for pings
};

struct ProbeSpec;

// One row of the table of probe kinds. The kind's keys and their rules are in
// workloads/spec/probes/, and health/probes/asio_prober.cpp selects the code that runs it.
struct ProbeTraits {
  ProbeKind kind;
  std::string_view name;  // "http", "tcp", "exec", ...
  std::string_view key;   // in YAML: "httpGet", "tcpSocket", "exec", ...
  ProbeSubject subject;
  std::string (*target)(const ProbeSpec&);  // see target_of()
};
[[nodiscard]] std::span<const ProbeTraits> probe_kinds();  // in the order of ProbeKind
[[nodiscard]] const ProbeTraits& traits_of(ProbeKind kind);

[[nodiscard]] inline std::string_view to_text(ProbeKind kind) { return traits_of(kind).name; }
[[nodiscard]] inline std::string_view key_of(ProbeKind kind) { return traits_of(kind).key; }
[[nodiscard]] inline bool is_local(ProbeKind kind) {
  return traits_of(kind).subject == ProbeSubject::Node;
}

// A setting whose default differs between checks and the probes of workloads.
enum class Switch { Default, On, Off };
[[nodiscard]] constexpr bool is_on(Switch setting, bool by_default) {
  return setting == Switch::Default ? by_default : setting == Switch::On;
}

// The settings that most probes do not use. Empty and 0 mean "not set". Each comment names the
// probe kinds to which the setting applies.
struct ProbeOptions {
  std::string method{};          // Http
  std::string payload{};         // Http: the request body. Tcp: the bytes to send
  std::string payload_secret{};  // alternatively, the secret that holds the payload
  std::vector<std::pair<std::string, std::string>> secret_headers{};  // Http: header, secret name
  std::vector<std::string> status{};  // Http: "200", "2xx", "200-204". Dns: "NXDOMAIN"
  Switch follow_redirects = Switch::Default;
  // An RE2 pattern. Http: searched in the body. Tcp: searched in a line. Dns: must match a whole
  // answer. Process: searched in the command line.
  std::string pattern{};
  std::string forbidden_pattern{};  // Http
  Duration warn_time{0};            // response time
  Duration max_time{0};

  bool tls = false;        // Tcp, Grpc
  std::string starttls{};  // Tcp, Tls: the protocol
  Switch verify_certificate = Switch::Default;
  std::string ca_file{};
  std::string server_name{};
  std::uint32_t warn_days = 0;  // days for which the certificate chain must remain valid
  std::uint32_t fail_days = 0;

  std::uint32_t packets = 0;              // Icmp
  std::uint32_t min_replies_percent = 0;  // Icmp: 100 minus maxLoss; 0: one reply is enough
  std::string name{};                     // Dns: the name to query. Unit: the unit's name
  std::string record_type{};              // Dns
  bool over_tcp = false;                  // Dns
  std::string file{};  // Tcp: a Unix socket. Process: a pidfile. File: the file to examine
  std::uint32_t max_cpu_percent = 0;  // Process: percent of one core
  std::uint64_t min_bytes = 0;        // File
  std::uint64_t max_bytes = 0;        // File: its size. Process: resident memory
  Duration max_age{0};                // File

  // The members below exist since 0.11.
  std::vector<std::string> json_assertions{};    // Http; see base/query/assertion.h
  std::vector<std::string> header_assertions{};  // Http; same syntax
  std::string client_certificate{};  // the secret that holds the certificate and its key
  std::string proxy{};               // Http: a URL
  std::string proxy_secret{};        // alternatively, the secret that holds the proxy's URL
  std::string ip_family{};           // "ipv4" or "ipv6"
  std::string schedule{};            // Heartbeat: as in crontab(5)
  std::string time_zone{};           // Heartbeat
  bool operator==(const ProbeOptions&) const = default;
};

struct ProbeSpec {
  ProbeKind kind = ProbeKind::Tcp;
  std::string host;             // empty: the node's own address, or for Dns the node's resolver
  std::uint16_t port = 0;       // 0: the workload's port, or the protocol's default
  std::string path = "/";       // Http
  std::string scheme = "http";  // Http: http or https
  std::vector<std::pair<std::string, std::string>> headers;  // Http
  std::vector<std::string> command;                          // Exec: argv
  std::string service;  // Grpc: the service to query with grpc.health.v1; empty: the whole server
  Duration initial_delay{0};
  Duration period = std::chrono::seconds(10);  // between the starts of two runs
  Duration timeout = std::chrono::seconds(1);  // a run fails without an answer by then
  int success_threshold = 1;  // consecutive successes; always 1 except for readiness
  int failure_threshold = 3;  // consecutive failures
  // The time from SIGTERM to SIGKILL after this probe has failed; 0: the workload's stop_grace. Not
  // used for readiness probes.
  Duration termination_grace{0};
  SharedOptional<ProbeOptions> options{};  // empty: all options have their defaults
  bool operator==(const ProbeSpec&) const = default;
};

[[nodiscard]] const ProbeOptions& options_of(const ProbeSpec& probe);
[[nodiscard]] std::set<std::string> secrets_of(const ProbeSpec& probe);
// Whether the probe examines the body of an HTTP response.
[[nodiscard]] bool reads_body(const ProbeOptions& options);
// The longest time that a startup probe allows a program, over all of the probe's runs.
[[nodiscard]] Duration longest_start(const ProbeSpec& startup);
// Whether the probe connects to a port of a host.
[[nodiscard]] bool needs_port(const ProbeSpec& probe);

// The URL of an HTTP probe. It omits the port if that is the scheme's default.
[[nodiscard]] std::string url_of(const ProbeSpec& probe);
// The probe's target, for display and as a label: a URL, host:port, a path, a unit or a program.
[[nodiscard]] std::string target_of(const ProbeSpec& probe);

// The first and last HTTP status code of "200", "2xx" or "200-204". Returns {0, 0} for any other
// form.
[[nodiscard]] std::pair<int, int> status_range(std::string_view text);

}  // namespace muster
