#include "base/model/probe.h"

#include <array>
#include <charconv>

#include "base/hosts.h"
#include "base/ids.h"

namespace muster {
namespace {

constexpr std::array<std::string_view, 11> kKindNames{
    // In the order of ProbeKind.
    "http", "tcp", "exec", "grpc", "tls", "icmp", "dns", "unit", "process", "file", "heartbeat"};

// Returns 0 if the text is not an HTTP status code.
int status_code(std::string_view text) {
  int code = 0;
  const char* const end = text.data() + text.size();
  const bool whole = text.size() == 3 && std::from_chars(text.data(), end, code).ptr == end;
  return whole && code >= 100 && code <= 599 ? code : 0;
}

}  // namespace

std::string_view to_text(ProbeKind kind) { return kKindNames.at(static_cast<std::size_t>(kind)); }

std::string_view key_of(ProbeKind kind) {
  if (kind == ProbeKind::Http) return "httpGet";
  return kind == ProbeKind::Tcp ? "tcpSocket" : to_text(kind);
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

bool needs_monitoring_version(const ProbeSpec& probe) {
  const ProbeOptions& options = options_of(probe);
  return !options.json_assertions.empty() || !options.header_assertions.empty() ||
         !options.client_certificate.empty() || !options.proxy.empty() ||
         !options.proxy_secret.empty() || !options.ip_family.empty() || !options.schedule.empty();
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
  return probe.kind == ProbeKind::Http || probe.kind == ProbeKind::Grpc ||
         probe.kind == ProbeKind::Tls;
}

std::string url_of(const ProbeSpec& probe) {
  std::string authority = Address{normalized_host(probe.host), probe.port}.text();
  if (probe.port == (probe.scheme == "https" ? 443 : 80)) authority.erase(authority.rfind(':'));
  return probe.scheme + "://" + authority + probe.path;
}

std::string target_of(const ProbeSpec& probe) {
  const ProbeOptions& options = options_of(probe);
  if (probe.kind == ProbeKind::Http) return url_of(probe);
  if (needs_port(probe)) return Address{normalized_host(probe.host), probe.port}.text();
  if (probe.kind == ProbeKind::Exec) return probe.command.empty() ? "" : probe.command.front();
  if (probe.kind == ProbeKind::Icmp) return probe.host;
  if (probe.kind == ProbeKind::Dns && !probe.host.empty()) return options.name + "@" + probe.host;
  if (!options.name.empty()) return options.name;
  return options.file.empty() ? options.pattern : options.file;
}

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
