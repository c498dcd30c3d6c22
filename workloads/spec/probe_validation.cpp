#include "workloads/spec/probe_validation.h"

#include <algorithm>
#include <utility>

#include "base/hosts.h"
#include "base/ids.h"
#include "base/ip_address.h"
#include "base/quantity.h"
#include "base/query/assertion.h"
#include "workloads/spec/probes/kinds.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

constexpr std::size_t kUrlPathBytesMax = 4096;
constexpr std::size_t kFilePathBytesMax = 4096;
constexpr std::size_t kPatternBytesMax = 1024;
constexpr std::size_t kPayloadBytesMax = 8192;
constexpr int kThresholdMax = 1000;
constexpr std::string_view kStarttlsProtocols = "smtp, imap, pop3, ftp, postgres";

bool is_url_path(const std::string& path) {
  return path.starts_with('/') && path.size() <= kUrlPathBytesMax && one_line_text(path) &&
         path.find(' ') == std::string::npos;
}

// Unlike the host of a node, it may have underscores, as the names of containers do, and a final
// dot, which turns the search domains off.
bool is_probed_host(std::string host) {
  if (host.ends_with('.') && !is_ipv6(host)) {
    host.pop_back();
    if (parse_ip(host)) return false;
  }
  if (!is_ipv6(host)) std::ranges::replace(host, '_', 'x');
  return valid_host(host);
}

// Collects the problems of one probe. The files in workloads/spec/probes/ call the public rules.
class ProbeRules {
 public:
  ProbeRules(const std::string& prefix, const ProbeSpec& probe, ProbeOwner owner)
      : prefix_(prefix), probe_(probe), options_(options_of(probe)), owner_(owner) {}

  std::vector<Problem> take() {
    with_probe_syntax(probe_.kind, [&]<class Syntax>(Syntax) {
      if (Syntax::kIsOnlyForChecks && owner_ != ProbeOwner::Check)
        add("", "is only for a check: write kind: Check");
      Syntax::validate(probe_, options_, *this);
      certificate(Syntax::kHasTlsKey);
      ip_family();
      texts(Syntax::kPayloadKey, Syntax::kPatternKey);
    });
    timing();
    return std::move(problems_);
  }

  void add(std::string_view key, std::string what) {
    problems_.push_back({path_of(key), std::move(what)});
  }
  void absolute(const char* key, const std::string& path, std::size_t most = kFilePathBytesMax) {
    if (path.starts_with('/') && path.size() <= most && one_line_text(path)) return;
    add(key,
        in_quotes(path) + " is not an absolute path of at most " + std::to_string(most) + " bytes");
  }
  // `words`: the allowed values, separated by ", ".
  void one_of(const char* key, const std::string& word, std::string_view words) {
    const std::string all = ", " + std::string(words) + ", ";
    if (is_alphanumeric_or(word, "") && all.find(", " + word + ", ") != all.npos) return;
    add(key, in_quotes(word) + " is not known: write one of " + std::string(words));
  }
  void secret(std::string_view key, const std::string& name) {
    if (!valid_name(name)) add(key, in_quotes(name) + " is not the name of a secret");
  }
  void host(const char* key, const std::string& name) {
    if (const std::string why = ipv6_problem(name); !why.empty()) {
      add(key, in_quotes(name) + " " + why);
    } else if (!name.empty() && !is_probed_host(name)) {
      add(key, in_quotes(name) + " is not a host name or numeric address");
    }
  }

  // Validates the host and the port. `key` is the key that a check without a host should set.
  void target(const char* key) {
    host("host", probe_.host);
    const bool is_check = owner_ == ProbeOwner::Check;
    if (is_check && probe_.host.empty()) return add(key, "is missing: write what is to be checked");
    if (probe_.port != 0 || !needs_port(probe_) || owner_ == ProbeOwner::WorkloadWithPort) return;
    add("port", is_check ? "is missing"
                         : "is missing, and the workload has no port either: set one of them");
  }

  void url_path(const char* key, const std::string& path) {
    if (!is_url_path(path))
      add(key, in_quotes(path) + " is not a path: begin it with /, without blanks");
  }

  void command(const char* key, const std::vector<std::string>& arguments) {
    for (Problem& one : command_problems(path_of(key), arguments))
      problems_.push_back(std::move(one));
  }

  void headers(const char* key, const std::vector<std::pair<std::string, std::string>>& plain,
               const std::vector<std::pair<std::string, std::string>>& secrets) {
    if (plain.size() + secrets.size() > kHeadersMax)
      return add(key, "more than " + std::to_string(kHeadersMax));
    for (std::size_t i = 0; i < plain.size(); ++i) {
      const auto& [name, value] = plain[i];
      if (valid_header(name, value)) continue;
      add(std::string(key) + "[" + std::to_string(i) + "]",
          in_quotes(name) + " is not a header that HTTP can carry");
    }
    for (const auto& [name, value] : secrets) {
      if (!valid_header(name, ""))
        add(key, in_quotes(name) + " is not a header that HTTP can carry");
      secret(key, value);
    }
  }

  void assertions(const char* key, const std::vector<std::string>& texts, Asserted what) {
    if (texts.size() > kAssertionsMax)
      return add(key, "more than " + std::to_string(kAssertionsMax));
    for (const std::string& text : texts) {
      if (const auto parsed = parse_assertion(text, what); !parsed) add(key, parsed.error().text);
    }
  }

  void proxy_url(const char* key, std::string_view url) {
    if (url.find('@') != url.npos)
      return add(key, "has a user or a password, which everybody could read: write {secret: NAME}");
    const std::size_t separator = url.find("://");
    if (separator == url.npos) return add(key, "is not a URL, such as http://proxy.example:3128");
    one_of(key, std::string(url.substr(0, separator)), "http, https, socks5, socks5h");
    const std::string_view rest = url.substr(separator + 3);
    const auto address =
        parse_address(rest.substr(0, rest.size() - (rest.ends_with('/') ? 1 : 0)), 1);
    if (!address || !is_probed_host(address->host))
      add(key, in_quotes(rest) + " is not a host with a port");
  }

 private:
  [[nodiscard]] std::string path_of(std::string_view key) const {
    return prefix_ + std::string(key_of(probe_.kind)) + (key.empty() ? "" : ".") + std::string(key);
  }

  void ip_family() {
    if (options_.ip_family.empty()) return;
    one_of("ipFamily", options_.ip_family, "ipv4, ipv6");
    const auto numeric = parse_ip(normalized_host(probe_.host));
    if (numeric && numeric->six != (options_.ip_family == "ipv6"))
      add("ipFamily", "contradicts the address " + probe_.host);
    if (!options_.proxy.empty() || !options_.proxy_secret.empty() || !options_.file.empty())
      add("ipFamily", "has no effect on the target behind a proxy or a Unix socket");
  }

  void certificate(bool has_tls_key) {
    if (!options_.starttls.empty()) one_of("starttls", options_.starttls, kStarttlsProtocols);
    if (!options_.ca_file.empty()) absolute("caFile", options_.ca_file);
    host("serverName", options_.server_name);
    if (!options_.ca_file.empty() && options_.verify_certificate == Switch::Off)
      add("caFile", "has no effect with verifyCertificate: false");
    if (options_.warn_days != 0 && options_.warn_days <= options_.fail_days)
      add("warnDays", "is not more than failDays, so it would never warn");
    const bool is_set = options_.verify_certificate == Switch::On || !options_.ca_file.empty() ||
                        !options_.server_name.empty() || options_.warn_days != 0 ||
                        options_.fail_days != 0 || !options_.client_certificate.empty();
    if (!options_.client_certificate.empty())
      secret("clientCertificate", options_.client_certificate);
    const bool is_plain = has_tls_key && !options_.tls && options_.starttls.empty();
    if (is_set && is_plain) add("", "has settings for a certificate, and no TLS: write tls: true");
  }

  void texts(std::string_view payload_key, std::string_view pattern_key) {
    const auto bounded = [&](std::string_view key, const std::string& text, std::size_t most) {
      if (text.size() > most || !valid_utf8(text))
        add(key, "is not UTF-8 of at most " + std::to_string(most) + " bytes");
    };
    bounded(payload_key, options_.payload, kPayloadBytesMax);
    bounded(pattern_key, options_.pattern, kPatternBytesMax);
    bounded("bodyNotMatches", options_.forbidden_pattern, kPatternBytesMax);
    if (!options_.payload_secret.empty()) secret(payload_key, options_.payload_secret);
  }

  void timing() {
    const auto within = [&](const char* key, Duration value, Duration min, Duration max) {
      if (value >= min && value <= max) return;
      problems_.push_back({prefix_ + key, duration_text(value) + " is not between " +
                                              duration_text(min) + " and " + duration_text(max)});
    };
    const bool is_heartbeat = probe_.kind == ProbeKind::Heartbeat;
    const hours year(24 * 366);
    within("initialDelaySeconds", probe_.initial_delay, Duration{0},
           is_heartbeat ? year : hours(24));
    within("periodSeconds", probe_.period, milliseconds(50), is_heartbeat ? year : hours(24));
    within("timeoutSeconds", probe_.timeout, milliseconds(10), is_heartbeat ? year : hours(1));
    within("terminationGracePeriodSeconds", probe_.termination_grace, Duration{0}, hours(1));
    for (const auto& [key, value] : {std::pair{"successThreshold", probe_.success_threshold},
                                     std::pair{"failureThreshold", probe_.failure_threshold}}) {
      if (value >= 1 && value <= kThresholdMax) continue;
      problems_.push_back({prefix_ + key, std::to_string(value) + " is not between 1 and " +
                                              std::to_string(kThresholdMax)});
    }
    const Duration fails_after =
        options_.max_time != Duration{0} ? options_.max_time : probe_.timeout;
    if (options_.max_time > probe_.timeout)
      add("maxResponseTime", "is more than timeoutSeconds, " + duration_text(probe_.timeout));
    if (options_.warn_time >= fails_after && options_.warn_time != Duration{0})
      add("warnResponseTime",
          "would never warn: the probe fails after " + duration_text(fails_after));
  }

  const std::string& prefix_;
  const ProbeSpec& probe_;
  const ProbeOptions& options_;
  ProbeOwner owner_;
  std::vector<Problem> problems_;
};

}  // namespace

std::vector<Problem> probe_problems(const std::string& prefix, const ProbeSpec& probe,
                                    ProbeOwner owner) {
  return ProbeRules(prefix, probe, owner).take();
}

Status parse_probe_url(std::string_view url, ProbeSpec& out) {
  const std::size_t separator = url.find("://");
  const std::string_view rest =
      separator == url.npos ? url : url.substr(separator + 3, url.find('#') - separator - 3);
  const std::string_view authority = rest.substr(0, rest.find_first_of("/?"));
  if (authority.find('@') != authority.npos) {
    return fail(Code::InvalidArgument,
                "has a user or a password, which everybody could read: write the header "
                "Authorization with value: {secret: NAME}");
  }
  const auto refuse = [&](const std::string& why) {
    return fail(Code::InvalidArgument, in_quotes(url) + " is not a URL: " + why);
  };
  const std::string scheme = lower_case(std::string(url.substr(0, separator)));
  if (separator == url.npos || (scheme != "http" && scheme != "https"))
    return refuse("begin it with http:// or https://");
  const auto address = parse_address(authority, scheme == "https" ? 443 : 80);
  if (!address || !is_probed_host(address->host))
    return refuse("write a host name or a numeric address, and a port from 1 to 65535 if any");
  std::string path(rest.substr(authority.size()));
  if (!path.starts_with('/')) path.insert(0, "/");
  if (!is_url_path(path)) return refuse("write its path without blanks, in at most 4096 bytes");
  out.scheme = scheme;
  out.host = address->host;
  out.port = address->port;
  out.path = std::move(path);
  return {};
}

}  // namespace muster::workloads
