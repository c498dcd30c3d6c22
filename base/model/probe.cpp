#include "base/model/probe.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/enum_table.h"
#include "base/hosts.h"
#include "base/ids.h"

namespace muster {
namespace {

std::string address_target(const ProbeSpec& probe) {
  return Address{normalized_host(probe.host), probe.port}.text();
}
std::string socket_target(const ProbeSpec& probe) {
  return needs_port(probe) ? address_target(probe) : options_of(probe).file;
}
std::string program_target(const ProbeSpec& probe) {
  return probe.command.empty() ? "" : probe.command.front();
}
std::string host_target(const ProbeSpec& probe) { return probe.host; }
std::string query_target(const ProbeSpec& probe) {
  return options_of(probe).name + (probe.host.empty() ? "" : "@" + probe.host);
}
std::string unit_target(const ProbeSpec& probe) { return options_of(probe).name; }
std::string process_target(const ProbeSpec& probe) {
  const ProbeOptions& options = options_of(probe);
  return options.file.empty() ? options.pattern : options.file;
}
std::string file_target(const ProbeSpec& probe) { return options_of(probe).file; }
std::string no_target(const ProbeSpec& /*probe*/) { return ""; }

constexpr auto kProbeTraits = std::to_array<ProbeTraits>({
    {ProbeKind::Http, "http", "httpGet", ProbeSubject::Port, url_of},
    {ProbeKind::Tcp, "tcp", "tcpSocket", ProbeSubject::Port, socket_target},
    {ProbeKind::Exec, "exec", "exec", ProbeSubject::Node, program_target},
    {ProbeKind::Grpc, "grpc", "grpc", ProbeSubject::Port, address_target},
    {ProbeKind::Tls, "tls", "tls", ProbeSubject::Port, address_target},
    {ProbeKind::Icmp, "icmp", "icmp", ProbeSubject::Host, host_target},
    {ProbeKind::Dns, "dns", "dns", ProbeSubject::Host, query_target},
    {ProbeKind::Unit, "unit", "unit", ProbeSubject::Node, unit_target},
    {ProbeKind::Process, "process", "process", ProbeSubject::Node, process_target},
    {ProbeKind::File, "file", "file", ProbeSubject::Node, file_target},
    {ProbeKind::Heartbeat, "heartbeat", "heartbeat", ProbeSubject::Pings, no_target},
});
static_assert(has_row_for_each_kind(kProbeTraits));

// Returns 0 if the text is not an HTTP status code.
int status_code(std::string_view text) {
  int code = 0;
  const char* const end = text.data() + text.size();
  const bool whole = text.size() == 3 && std::from_chars(text.data(), end, code).ptr == end;
  return whole && code >= 100 && code <= 599 ? code : 0;
}

}  // namespace

std::span<const ProbeTraits> probe_kinds() { return kProbeTraits; }

const ProbeTraits& traits_of(ProbeKind kind) {
  return kProbeTraits.at(static_cast<std::size_t>(kind));
}

const ProbeOptions& options_of(const ProbeSpec& probe) {
  static const ProbeOptions defaults;
  return probe.options ? *probe.options : defaults;
}

std::set<std::string> secrets_of(const ProbeSpec& probe) {
  const ProbeOptions& options = options_of(probe);
  std::set<std::string> names;
  for (const std::string* name :
       {&options.payload_secret, &options.client_certificate, &options.proxy_secret}) {
    if (!name->empty()) names.insert(*name);
  }
  for (const auto& [header, secret] : options.secret_headers) names.insert(secret);
  return names;
}

bool reads_body(const ProbeOptions& options) {
  return !options.pattern.empty() || !options.forbidden_pattern.empty() ||
         !options.json_assertions.empty();
}

Duration longest_start(const ProbeSpec& startup) {
  const Duration each = std::max(startup.period, startup.timeout);
  return startup.initial_delay + each * startup.failure_threshold + startup.timeout;
}

bool needs_port(const ProbeSpec& probe) {
  if (probe.kind == ProbeKind::Tcp) return options_of(probe).file.empty();
  return traits_of(probe.kind).subject == ProbeSubject::Port;
}

std::string url_of(const ProbeSpec& probe) {
  std::string authority = Address{normalized_host(probe.host), probe.port}.text();
  if (probe.port == (probe.scheme == "https" ? 443 : 80)) authority.erase(authority.rfind(':'));
  return probe.scheme + "://" + authority + probe.path;
}

std::string target_of(const ProbeSpec& probe) { return traits_of(probe.kind).target(probe); }

std::pair<int, int> status_range(std::string_view text) {
  if (text.size() == 3 && text.ends_with("xx")) {
    const int first = status_code(std::string(1, text.front()) + "00");
    return {first, first == 0 ? 0 : first + 99};
  }
  const std::size_t dash = text.find('-');
  const int first = status_code(text.substr(0, dash));
  const int last = dash == text.npos ? first : status_code(text.substr(dash + 1));
  return first != 0 && first <= last ? std::pair(first, last) : std::pair(0, 0);
}

}  // namespace muster
