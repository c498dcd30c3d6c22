#include "workloads/spec/yaml_probe.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <optional>
#include <utility>

#include "base/io/re2_pattern.h"
#include "base/query/assertion.h"
#include "base/text.h"
#include "workloads/spec/probe_validation.h"
#include "workloads/spec/probes/kinds.h"
#include "workloads/spec/unit_name.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

constexpr std::uint16_t kPortMin = 1;
constexpr std::uint16_t kPortMax = std::numeric_limits<std::uint16_t>::max();
constexpr std::size_t kCodesMax = 32;

// Keys of blackbox_exporter and Consul that have another name in muster.
constexpr std::array kForeignOptions{
    ForeignKey{"headers", "write httpHeaders: [{name: ..., value: ...}]"},
    ForeignKey{"header", "write httpHeaders: [{name: ..., value: ...}]"},
    ForeignKey{"valid_status_codes", "write status"},
    ForeignKey{"follow_redirects", "write followRedirects"},
    ForeignKey{"fail_if_body_matches_regexp", "write bodyNotMatches"},
    ForeignKey{"fail_if_body_not_matches_regexp", "write bodyMatches"},
    ForeignKey{"basic_auth", "write the header Authorization with value: {secret: NAME}"},
    ForeignKey{"tls_config", "write verifyCertificate, caFile and serverName"},
    ForeignKey{"insecure_skip_verify", "write verifyCertificate: false"},
    ForeignKey{"tls_skip_verify", "write verifyCertificate: false"},
    ForeignKey{"query_response", "write send and expect"},
    ForeignKey{"query_name", "write name"},
    ForeignKey{"query_type", "write type"},
    ForeignKey{"valid_rcodes", "write rcode"},
    ForeignKey{"conditions", "write status, json, responseHeaders and maxResponseTime"},
    ForeignKey{"proxy_url", "write proxy"},
    ForeignKey{"proxy-url", "write proxy"},
    ForeignKey{"preferred_ip_protocol", "write ipFamily"},
};
constexpr std::array kForeignHeartbeat{
    ForeignKey{"periodSeconds", "write it beside heartbeat"},
    ForeignKey{"timeoutSeconds", "write it beside heartbeat"},
    ForeignKey{"period", "write periodSeconds beside heartbeat"},
    ForeignKey{"interval", "write periodSeconds beside heartbeat"},
    ForeignKey{"grace", "write timeoutSeconds beside heartbeat"},
    ForeignKey{"cron", "write schedule"},
    ForeignKey{"tz", "write timeZone"},
};

// Reads the keys that workloads/spec/probes/ lists from one YAML mapping.
class ProbeReader {
 public:
  explicit ProbeReader(YamlNode from) : from_(std::move(from)) {}

  void text(const char* key, std::string& out) const { from_.key(key).read(out); }
  void lower(const char* key, std::string& out) const {
    if (from_.key(key).read(out)) out = lower_case(out);
  }
  void upper(const char* key, std::string& out) const {
    if (from_.key(key).read(out)) out = upper_case(out);
  }
  void unit(const char* key, std::string& out) const {
    if (from_.key(key).read(out)) out = with_service_suffix(std::move(out));
  }
  void port(const char* key, std::uint16_t& out) const { read_port(from_.key(key), out); }
  void flag(const char* key, bool& out) const { from_.key(key).read(out); }
  void setting(const char* key, Switch& out) const {
    bool on = false;
    if (from_.key(key).read(on)) out = on ? Switch::On : Switch::Off;
  }
  void number(const char* key, std::uint32_t& out) const {
    from_.key(key).read_number<std::uint32_t>(out, 1, 10'000);
  }
  void count(const char* key, int& out) const { from_.key(key).read_number(out, 1, 1000); }
  void seconds(const char* key, Duration& out) const { from_.key(key).read_seconds(out); }
  void duration(const char* key, Duration& out) const {
    const YamlNode at = from_.key(key);
    if (at.read_duration(out) && out == Duration{0}) at.wrong("is 0: write more, or remove it");
  }
  void size(const char* key, std::uint64_t& out) const {
    const YamlNode at = from_.key(key);
    if (at.read_size(out) && out == 0) at.wrong("is 0: write more, or remove it");
  }
  void percent(const char* key, std::uint32_t& out) const {
    out = read_percent(from_.key(key), 1, 100'000).value_or(out);
  }
  void loss(const char* key, std::uint32_t& min_replies) const {
    if (const auto most = read_percent(from_.key(key), 0, 99)) min_replies = 100 - *most;
  }
  void command(const char* key, std::vector<std::string>& out) const {
    read_command(from_.key(key), out);
  }
  // Accepts one value or a list.
  void codes(const char* key, std::vector<std::string>& out) const {
    const YamlNode at = from_.key(key);
    for (const YamlNode& item : at.is_text() ? std::vector{at} : at.items(kCodesMax, "a list"))
      item.read(out.emplace_back());
  }
  void text_or_secret(const char* key, std::string& text, std::string& secret) const {
    const YamlNode at = from_.key(key);
    if (!at.is_mapping()) return void(at.read(text));
    const YamlNode name = at.key("secret");
    if (name.require("write a text in quotes, or {secret: NAME}")) name.read(secret);
  }
  void secret(const char* key, std::string& out) const {
    const YamlNode at = from_.key(key);
    if (at.is_text())
      return at.wrong("write {secret: NAME}, and put the file with `muster secret put`");
    if (at.present() && at.key("secret").require("write {secret: NAME}"))
      at.key("secret").read(out);
  }
  void headers(const char* key, std::vector<std::pair<std::string, std::string>>& plain,
               std::vector<std::pair<std::string, std::string>>& secrets) const {
    for (const YamlNode& item : from_.key(key).items(kHeadersMax, "a list of {name, value}")) {
      std::string name;
      std::string value;
      std::string secret;
      item.key("name").read(name);
      ProbeReader(item).text_or_secret("value", value, secret);
      secret.empty() ? plain.emplace_back(name, value) : secrets.emplace_back(name, secret);
    }
  }
  // Returns true if the key is present. It then replaces scheme, host, port and path.
  bool url(const char* key, ProbeSpec& out) const {
    const YamlNode at = from_.key(key);
    if (!at.present()) return false;
    for (const char* part : {"scheme", "host", "port", "path"}) {
      if (from_.key(part).present())
        from_.key(part).wrong("is a part of url: remove one of the two");
    }
    std::string written;
    if (!at.read(written)) return true;
    if (const Status parsed = parse_probe_url(written, out); !parsed) at.wrong(parsed.error().text);
    return true;
  }

 private:
  YamlNode from_;
};

void check_patterns(const YamlNode& from, std::string_view pattern_key,
                    const ProbeOptions& options) {
  const auto check = [&](std::string_view key, const std::string& pattern) {
    if (pattern.empty()) return;
    if (const auto compiled = compile(pattern); !compiled)
      from.key(key).wrong(compiled.error().text);
  };
  check(pattern_key, options.pattern);
  check("bodyNotMatches", options.forbidden_pattern);
  const auto check_each = [&](const char* key, const std::vector<std::string>& texts,
                              Asserted what) {
    if (texts.empty()) return;
    const YamlNode at = from.key(key);
    const std::vector<YamlNode> items =
        at.is_text() ? std::vector{at} : at.items(kCodesMax, "a list");
    for (std::size_t i = 0; i < std::min(texts.size(), items.size()); ++i) {
      const Result<Assertion> parsed = parse_assertion(texts[i], what);
      if (!parsed) items[i].wrong(parsed.error().text);
      if (!parsed || !parsed->is_pattern()) continue;
      if (const auto compiled = compile(parsed->value); !compiled)
        items[i].wrong(compiled.error().text);
    }
  };
  check_each("json", options.json_assertions, Asserted::Json);
  check_each("responseHeaders", options.header_assertions, Asserted::Header);
}

std::vector<ProbeKind> kinds_allowed_for(ProbeOwner owner) {
  std::vector<ProbeKind> kinds;
  for (const ProbeTraits& row : probe_kinds()) {
    with_probe_syntax(row.kind, [&]<class Syntax>(Syntax) {
      if (!Syntax::kIsOnlyForChecks || owner == ProbeOwner::Check) kinds.push_back(row.kind);
    });
  }
  return kinds;
}

}  // namespace

std::optional<std::uint32_t> read_percent(const YamlNode& from, std::uint32_t least,
                                          std::uint32_t most) {
  std::string written;
  if (!from.read(written)) return std::nullopt;
  std::uint32_t value = 0;
  const char* const end = written.data() + written.size();
  const auto [stop, error] = std::from_chars(written.data(), end, value);
  const std::string_view unit(stop, end);
  if (error == std::errc{} && (unit == "%" || unit == " %") && value >= least && value <= most)
    return value;
  from.wrong("expected " + std::to_string(least) + "% to " + std::to_string(most) +
             "%, with the percent sign, found " + in_quotes(written));
  return std::nullopt;
}

void read_items(const YamlNode& from, std::string_view expected, std::vector<std::string>& out) {
  if (!from.present()) return;
  for (const YamlNode& item : from.items(kArgumentsMax, expected)) item.read(out.emplace_back());
}

void read_command(const YamlNode& from, std::vector<std::string>& out) {
  constexpr std::string_view kExpected =
      "a list, such as [\"/usr/bin/web\", \"--port\", \"8080\"] (no shell splits it)";
  if (!from.present()) {
    from.wrong("is missing: expected " + std::string(kExpected));
    return;
  }
  read_items(from, kExpected, out);
}

void read_port(const YamlNode& from, std::uint16_t& out) {
  std::string text;
  if (from.is_text() && from.read(text)) {
    const bool named = !text.empty() && text.find_first_not_of("0123456789-") != std::string::npos;
    if (named && text.find('/') != std::string::npos) {
      return from.wrong("every port is of TCP: write the number alone, found " + in_quotes(text));
    }
    if (named)
      return from.wrong("ports have no names here: write the number, found " + in_quotes(text));
  }
  from.read_number(out, kPortMin, kPortMax);
}

bool read_probe(const YamlNode& from, ProbeOwner owner, ProbeSpec& out) {
  int kinds = 0;
  std::string all;
  const std::vector<ProbeKind> allowed = kinds_allowed_for(owner);
  for (const ProbeKind kind : allowed) {
    all.append(kind == allowed.front()  ? ""
               : kind == allowed.back() ? " and "
                                        : ", ")
        .append(key_of(kind));
    const YamlNode at = from.key(key_of(kind));
    if (!at.present()) continue;
    ++kinds;
    out.kind = kind;
    kind == ProbeKind::Heartbeat ? at.foreign(kForeignHeartbeat) : at.foreign(kForeignOptions);
    ProbeOptions options;
    ProbeReader keys(at);
    with_probe_syntax(kind, [&]<class Syntax>(Syntax) {
      Syntax::keys(out, options, keys);
      check_patterns(at, Syntax::kPatternKey, options);
    });
    if (options != ProbeOptions{}) out.options = std::move(options);
  }
  if (kinds != 1) {
    from.wrong(std::string(kinds == 0 ? "has no check" : "has more than one check") +
               ": write one of " + all);
  }
  ProbeReader keys(from);
  timing_keys(out, keys);
  return kinds == 1;
}

}  // namespace muster::workloads
