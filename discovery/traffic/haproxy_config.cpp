#include "discovery/traffic/haproxy_config.h"

#include <chrono>

#include "workloads/spec/route_validation.h"

namespace muster::discovery {
namespace {

// The space in each buffer that is reserved for the headers that the load balancer and a route add.
constexpr std::uint64_t kRewriteBytes = workloads::kAddedHeaderBytesMax + 2048;
constexpr std::uint64_t kBytesPerHeaderLine = 128;
constexpr int kResends = 2;

std::string millis(Duration time) {
  return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time).count()) + "ms";
}

// Binds IPv4 and IPv6 separately. A dual-stack socket would show IPv4 clients as ::ffff:10.0.0.1.
std::string bind_lines(const Address& at, const std::string& name,
                       const std::string& bind_options = "") {
  const auto line = [&](const std::string& host, const char* only) {
    return "  bind " + Address{host, at.port}.text() + " name " + name + only + bind_options + "\n";
  };
  return at.host == "::" ? line("::", " v6only") + line("0.0.0.0", "") : line(at.host, "");
}

std::string buffers_text(std::uint64_t header_bytes) {
  const std::uint64_t lines = header_bytes / kBytesPerHeaderLine;
  const std::uint64_t index_bytes = 8 * lines + 1024;  // HAProxy's header index shares the buffer
  return "  tune.bufsize " + std::to_string(header_bytes + index_bytes + kRewriteBytes) +
         "\n  tune.maxrewrite " + std::to_string(kRewriteBytes) + "\n  tune.http.maxhdr " +
         std::to_string(lines) + "\n";
}

// The log formats leave out the query string, which may contain tokens.
std::string log_text(const RouterOptions& options, const char* format) {
  if (!options.access_log) return "";
  return std::string(
             "  log stdout len 4096 format raw local0\n  option dontlognull\n  log-format '") +
         format + "'\n";
}
constexpr const char* kHttpLog =
    "%[var(txn.client)] [%tr] %{+Q,+E}[var(txn.host)] %{+Q,+E}HM %{+Q,+E}HPO %ST %B %Ta "
    "%[var(txn.to),field(1,/),field(-1,:)] %si:%sp %ts";
constexpr const char* kTcpLog = "%ci [%t] %fp TCP - - %B %Tt %b %si:%sp %ts";

// After a reload, an idle connection is closed only with its next response. Otherwise the client's
// next request could race with the close.
std::string common_text(const RouterOptions& options, const RouterHost& host) {
  const std::uint16_t https_port = options.https.port;
  return "# Written by muster before every start and reload: a change here is lost.\nglobal\n" +
         (host.user.empty()
              ? ""
              : "  user " + host.user + "\n  gid " + std::to_string(host.group) + "\n") +
         buffers_text(options.max_header_size) + "  set-var proc.https_port str(" +
         (https_port == 0 || https_port == 443 ? "" : ":" + std::to_string(https_port)) + ")\n" +
         "  noreuseport\n  tune.pattern.cache-size 0\n  fd-hard-limit 65536\n  hard-stop-after " +
         millis(options.linger) + R"(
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
  option abortonclose
  retries )" +
         std::to_string(kRouterRetries) + R"(
  option redispatch 1
)";
}

std::string trust_text(const RouterOptions& options) {
  std::string text;
  for (const IpPrefix& network : options.trusted)
    text += "  acl trusted src " + network.text() + "\n";
  return text;
}

// Only a trusted proxy may state the client's address, txn.client, which `allow` and ip-hash use.
// `peer` is an expression for the peer's address as text; `option forwardfor` would format the
// address again for each request.
std::string forwarding_text(const RouterOptions& options, const std::string& scheme,
                            const char* peer) {
  const bool trusts = !options.trusted.empty();
  const std::string unless = trusts ? " unless trusted\n" : "\n";
  std::string text = trust_text(options) + "  http-request del-header X-Forwarded- -m beg" +
                     unless + "  http-request del-header Forwarded" + unless +
                     "  http-request del-header X-Real-IP" + unless +
                     "  http-request set-var(txn.client) src\n";
  if (trusts) text += "  http-request set-var(txn.client) req.hdr_ip(X-Forwarded-For,-1)\n";
  if (options.access_log) text += "  http-request set-var(txn.host) req.fhdr(host)\n";
  const std::string if_missing = trusts ? " if !{ req.hdr(X-Forwarded-Proto) -m found }\n" : "\n";
  return text + "  http-request add-header X-Forwarded-Proto " + scheme + if_missing +
         "  http-request add-header X-Forwarded-For %[" + peer + "]\n";
}

// A map key is the host and the path, followed by a slash, and the longest prefix wins. So /api/
// matches /api and /api/x, but not /apix. Most requests spell host and path exactly as their route
// does, and `allow` skips the remaining rules for them.
//
// Any other path is normalized as in HttpRoute::canonical(), which is how the most lenient server
// reads it. So //admin and /%61dmin get the rules of /admin. The request is not changed.
std::string matching_text() {
  const std::string map = std::string(",map_beg(") + kRoutesFile + ")";
  const std::string find = ",concat(,req.path,/)" + map;
  const std::string otherwise = " unless { var(txn.to) -m found }\n";
  return R"(  http-request deny deny_status 400 if { req.fhdr(host) -m sub / * , }
  http-request allow if !{ path -m reg [^a-zA-Z0-9/._~-]|//|/[.] } { base,concat(/))" +
         map +
         R"cfg(,set-var(txn.to) -m found }
  http-request deny deny_status 400 if { path -i -m reg '(^|[/\x5c]|%2f|%5c)([.]|%2e){1,2}($|[/;\x5c]|%2f|%3b|%5c)' }
  http-request set-var(req.path) 'path,regsub("%(?![0-9a-fA-F]{2})",!,g),url_dec,regsub(";[^/\x5c]*",,g),regsub("[/\x5c]+",/,g),bytes(0,)cfg" +
         std::to_string(workloads::kRoutePathBytesMax + 1) + R"(),url_enc,regsub(%2F,/,g)'
  http-request deny deny_status 400 if { path -m found } !{ var(req.path) -m found }
  http-request set-var(req.host) req.fhdr(host),field(1,:),rtrim(.),lower
  http-request set-var(txn.to) var(req.host))" +
         find + "\n" + "  http-request set-var(req.domain) var(req.host),field(2,.,0)" + otherwise +
         "  http-request set-var(txn.to) str(*.),concat(,req.domain)" + find + otherwise +
         "  http-request set-var(txn.to) str(*)" + find + otherwise +
         "  http-request return status 404" + otherwise +
         "  use_backend %[var(txn.to),field(1,:/)]\n";
}

// Passes some requests through a second, internal connection. If an instance's connection breaks
// during a request that is not the first on the client's connection, HAProxy closes the client's
// connection too. Browsers and curl then resend the request, even a POST. On the internal
// connection the request is the first, and gets 502 instead. gRPC is exempt: its statuses would be
// lost there, and it does not resend.
//
// A client that authenticates its connection (NTLM, Negotiate) must keep one connection to one
// instance, so its requests are never passed on. No request is passed on after
// commands_before_stop().
std::string passing_text(const RouterOptions& options, const std::string& scheme) {
  const auto pass = [&](const char* backend, const char* condition) {
    return "  http-request allow if " + std::string(condition) + " { srv_is_up(handed_" + scheme +
           "/present) } { str(" + backend + scheme + "),set-var(txn.to) -m found }\n";
  };
  return R"(  tcp-request session set-var(sess.peer) src,concat()
  acl bound var(sess.bound) -m found
  http-request set-var(sess.bound) bool(1) if { req.fhdr(authorization) -i -m beg ntlm negotiate }
  http-response set-var(sess.server) srv_name if bound
)" + pass("handed_", "{ stopping } { fc_http_major 1 }") +
         pass("handed_",
              "{ method POST PATCH } !{ http_first_req } !bound "
              "!{ req.fhdr(content-type) -i -m reg ^application/grpc([+;]|$) }") +
         (options.resend ? pass("resend_", "METH_GET !bound !{ req.hdr(upgrade) -m found }") : "");
}

// HAProxy has one retry limit for failed connections and for resent requests. Getting past a dead
// node needs many connection retries, but a request that crashes its instance must not reach many
// instances. So a GET passes through two proxies. The inner one retries connections, and the outer
// one resends the request when the inner one closes without a response.
std::string resending_text(const RouterOptions& options, const std::string& scheme,
                           const std::string& socket) {
  return "backend resend_" + scheme + "\n  retries " + std::to_string(kResends) +
         "\n  timeout server " + millis(2 * workloads::kRouteTimeoutMax) + R"(
  retry-on conn-failure empty-response
  http-request set-log-level silent
  http-request set-header Muster-Peer %[var(sess.peer)]
  server inner )" +
         socket + "\nfrontend resent_" + scheme + "\n  bind " + socket + "\n" +
         log_text(options, kHttpLog) + R"(  errorfile 502 /dev/null
  http-request set-var(req.peer) req.fhdr(Muster-Peer)
  http-request del-header Muster-Peer
  http-request set-src var(req.peer)
)" + forwarding_text(options, scheme, "var(req.peer)") +
         matching_text();
}

// A worker from before a reload gets no more server updates. So it passes the last request of each
// keep-alive connection, unchanged, to the current worker. HTTP/2 clients get a GOAWAY at once.
std::string handover_text(const std::string& name, const std::string& socket) {
  return "backend handed_" + name + "\n  timeout server " +
         millis(2 * workloads::kRouteTimeoutMax) +
         "\n  http-request set-log-level silent\n  option http-server-close\n  server present " +
         socket + " send-proxy-v2\n";
}

// HAProxy cannot treat the PROXY header as optional. So a TCP frontend inspects the first bytes,
// and passes every connection on with a PROXY header: the trusted peer's, or its own.
std::string proxy_header_text(const RouterOptions& options, const std::string& name,
                              const Address& at, const std::string& inner) {
  return "frontend door_" + name + "\n  mode tcp\n" + bind_lines(at, name) + trust_text(options) +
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

std::string frontend_text(const RouterOptions& options, const RouterHost& host,
                          const std::string& scheme, const Address& at,
                          const std::string& bind_options) {
  const std::string inner = "abns@muster-" + host.id + "-" + scheme;
  const std::string handed = inner + "-handed";
  const bool inspects_first = !options.trusted.empty();
  return handover_text(scheme, handed) +
         (options.resend ? resending_text(options, scheme, inner + "-resent") : "") +
         (inspects_first ? proxy_header_text(options, scheme, at, inner) : "") +
         "frontend routes_" + scheme + "\n  bind " + handed + " accept-proxy\n" +
         (inspects_first ? "  bind " + inner + " accept-proxy" + bind_options + "\n"
                         : bind_lines(at, scheme, bind_options)) +
         log_text(options, kHttpLog) + passing_text(options, scheme) +
         forwarding_text(options, scheme, "var(sess.peer)") + matching_text();
}

}  // namespace

std::vector<std::string> commands_before_stop() {
  return {"disable server handed_http/present", "disable server handed_https/present"};
}

bool binds_port(std::string_view configuration, std::uint16_t port) {
  return configuration.find(":" + std::to_string(port) + " name ") != std::string_view::npos;
}

Address listener_address(const RouterOptions& options, std::uint16_t port) {
  return {options.http.port != 0 ? options.http.host : options.https.host, port};
}

std::string listener_text(const RouterOptions& options, const Address& at,
                          const std::string& backend) {
  return "frontend listen_" + std::to_string(at.port) +
         "\n  mode tcp\n  no option idle-close-on-response\n" + bind_lines(at, "tcp") +
         log_text(options, kTcpLog) + "  default_backend " + backend + "\n";
}

std::string frontends_text(const RouterOptions& options, const RouterHost& host) {
  std::string text = common_text(options, host);
  if (options.http.port != 0) text += frontend_text(options, host, "http", options.http, "");
  // Without strict-sni, the first certificate is the default, and adding or removing it needs a
  // reload.
  if (options.https.port != 0) {
    text += frontend_text(
        options, host, "https", options.https,
        std::string(options.default_certificate.empty() ? " ssl strict-sni" : " ssl") +
            " alpn h2,http/1.1 crt-list " + kCertificateList);
  }
  if (options.metrics.port == 0) return text;
  return text + "frontend exporter\n" + bind_lines(options.metrics, "exporter") +
         "  http-request use-service prometheus-exporter if { path /metrics }\n"
         "  http-request return status 404\n";
}

}  // namespace muster::discovery
