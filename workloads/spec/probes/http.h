// The keys and rules of `httpGet`, which makes an HTTP request.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/problem.h"
#include "base/query/assertion.h"
#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct HttpSyntax : ProbeSyntax {
  static constexpr std::string_view kPatternKey = "bodyMatches";
  static constexpr std::string_view kPayloadKey = "body";
  static std::uint16_t default_port(const ProbeSpec& probe) {
    return probe.scheme == "https" ? 443 : 80;
  }

  template <class Probe, class Options, class Keys>
  static void keys(Probe& probe, Options& options, Keys& rows) {
    if (!rows.url("url", probe)) {
      rows.text("path", probe.path);
      rows.lower("scheme", probe.scheme);
      rows.port("port", probe.port);
      rows.text("host", probe.host);
    }
    rows.upper("method", options.method);
    rows.headers("httpHeaders", probe.headers, options.secret_headers);
    rows.text_or_secret("body", options.payload, options.payload_secret);
    rows.setting("followRedirects", options.follow_redirects);
    rows.codes("status", options.status);
    rows.text("bodyMatches", options.pattern);
    rows.text("bodyNotMatches", options.forbidden_pattern);
    rows.codes("json", options.json_assertions);
    rows.codes("responseHeaders", options.header_assertions);
    rows.text_or_secret("proxy", options.proxy, options.proxy_secret);
    network_keys(options, rows);
    certificate_keys(options, rows);
  }

  template <class Rules>
  static void validate(const ProbeSpec& probe, const ProbeOptions& options, Rules& rules) {
    rules.target("url");
    if (probe.scheme != "http" && probe.scheme != "https")
      rules.add("scheme", in_quotes(probe.scheme) + " is not known: write http or https");
    rules.url_path("path", probe.path);
    if (options.method.size() > 32 || !is_alphanumeric_or(options.method, "-_"))
      rules.add("method", in_quotes(options.method) + " is not an HTTP method");
    const bool has_body = !options.payload.empty() || !options.payload_secret.empty();
    if (options.method == "HEAD" && (reads_body(options) || has_body))
      rules.add("method", "HEAD has no body to send or to match: write GET or POST");
    for (const std::string& status : options.status) {
      if (status_range(status).first == 0)
        rules.add("status",
                  in_quotes(status) + " is not an HTTP status: write 200, 2xx or 200-204");
    }
    rules.assertions("json", options.json_assertions, Asserted::Json);
    rules.assertions("responseHeaders", options.header_assertions, Asserted::Header);
    if (!options.proxy_secret.empty()) rules.secret("proxy", options.proxy_secret);
    if (!options.proxy.empty()) rules.proxy_url("proxy", options.proxy);
    rules.headers("httpHeaders", probe.headers, options.secret_headers);
  }
};

}  // namespace muster::workloads
