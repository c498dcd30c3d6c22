#include "discovery/traffic/haproxy_config.h"

#include <chrono>

namespace muster::discovery {
namespace {

std::string millis(Duration time) {
  return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time).count()) + "ms";
}

std::string bind_line(const Address& at) {
  return "  bind " + at.text() + (at.host == "::" ? " v4v6" : "");
}

// After a reload an idle connection is ended with its next answer: else the client's next request
// may cross the close.
std::string common_text(const RouterOptions& options, const RouterHost& host) {
  return "# Written by muster before every start and reload: a change here is lost.\nglobal\n" +
         (host.user.empty() ? "" : "  user " + host.user + "\n") +
         "  noreuseport\n  fd-hard-limit 65536\n  hard-stop-after " + millis(options.linger) + R"(
defaults
  mode http
  timeout connect )" +
         millis(options.connect_timeout) + R"(
  timeout queue 5s
  timeout http-request 10s
  timeout http-keep-alive 2m
  timeout client 1h
  timeout server 1h
  timeout tunnel 1h
  timeout client-fin 30s
  option idle-close-on-response
  retries 3
  option redispatch 1
  retry-on conn-failure empty-response junk-response
)";
}

std::string trust_text(const RouterOptions& options) {
  std::string text;
  for (const IpPrefix& network : options.trusted)
    text += "  acl trusted src " + network.text() + "\n";
  return text;
}

// A key is the host and the path with a slash behind it, and the longest beginning wins: so /api/
// takes /api and /api/x, and not /apix.
std::string rules_text(const RouterOptions& options) {
  const std::string unless = options.trusted.empty() ? "\n" : " unless trusted\n";
  const std::string find = std::string(",concat(,req.path),map_beg(") + kRoutesFile + ")";
  std::string text = trust_text(options) + R"(  http-request set-var(req.path) path,concat(/)
  http-request set-var(req.host) req.fhdr(host),field(1,:),rtrim(.),lower
  http-request deny deny_status 400 if { path -m sub // } || { var(req.path) -i -m sub /./ /.. %2e }
  http-request deny deny_status 400 if { var(req.host) -m sub / * }
  http-request del-header X-Forwarded- -m beg)" +
                     unless + "  http-request del-header Forwarded" + unless +
                     "  http-request del-header X-Real-IP" + unless;
  text += "  http-request set-var(req.to) var(req.host)" + find + "\n";
  const std::string otherwise = " unless { var(req.to) -m found }\n";
  text += "  http-request set-var(req.domain) var(req.host),field(2,.,0)" + otherwise;
  text += "  http-request set-var(req.to) str(*.),concat(,req.domain)" + find + otherwise;
  text += "  http-request set-var(req.to) str(*)" + find + otherwise;
  text += "  http-request return status 404" + otherwise;
  text += "  http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]";
  text += options.trusted.empty() ? "\n" : " unless { req.hdr(X-Forwarded-Proto) -m found }\n";
  if (!options.trusted.empty())
    text += "  http-request set-var(req.named) req.hdr_ip(X-Forwarded-For,-1)\n";
  text += "  option forwardfor\n";
  return text + "  http-request disable-l7-retry unless METH_GET\n  use_backend %[var(req.to)]\n";
}

// HAProxy cannot leave it to the peer whether a PROXY header comes. So a door looks at the first
// bytes, and hands every connection on with one: a trusted peer's, or its own.
std::string door_text(const RouterOptions& options, const std::string& name, const Address& at,
                      const std::string& inner) {
  return "frontend door_" + name + "\n  mode tcp\n" + bind_line(at) + "\n" + trust_text(options) +
         R"(  tcp-request inspect-delay 10s
  tcp-request content accept if !trusted || { req.len ge 12 }
  tcp-request content reject
  acl proxy_header req.payload(0,6) -m bin 50524f585920
  acl proxy_header req.payload(0,12) -m bin 0d0a0d0a000d0a515549540a
  use_backend as_sent_)" +
         name + " if trusted proxy_header\n  default_backend named_" + name + "\nbackend as_sent_" +
         name + "\n  mode tcp\n  server inner " + inner + "\nbackend named_" + name +
         "\n  mode tcp\n  server inner " + inner + " send-proxy-v2\n";
}

}  // namespace

std::string fronts_text(const RouterOptions& options, const RouterHost& host) {
  std::string text = common_text(options, host);
  std::string binds;
  for (const bool tls : {false, true}) {
    const Address& at = tls ? options.https : options.http;
    if (at.port == 0) continue;
    const std::string name = tls ? "https" : "http";
    const std::string inner = "abns@muster-" + host.id + "-" + name;
    if (!options.trusted.empty()) text += door_text(options, name, at, inner);
    binds += options.trusted.empty() ? bind_line(at) : "  bind " + inner + " accept-proxy";
    // Without strict-sni one certificate is the default, and cannot come or go without a reload.
    if (tls) binds.append(" ssl strict-sni alpn h2,http/1.1 crt-list ").append(kCertificateList);
    binds += "\n";
  }
  text += "frontend routes\n" + binds + rules_text(options);
  if (options.metrics.port == 0) return text;
  return text + "frontend exporter\n" + bind_line(options.metrics) +
         "\n  http-request use-service prometheus-exporter if { path /metrics }\n"
         "  http-request return status 404\n";
}

}  // namespace muster::discovery
