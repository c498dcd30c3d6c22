#include "discovery/traffic/haproxy_backends.h"

#include <algorithm>
#include <chrono>

#include "base/text.h"
#include "workloads/spec/route_validation.h"

namespace muster::discovery {
namespace {

std::string in_milliseconds(Duration time) {
  return std::to_string(std::chrono::ceil<std::chrono::milliseconds>(time).count()) + "ms";
}

// HAProxy can add a server at runtime only if the hash is consistent.
std::string balance_text(Balance balance, const char* client) {
  switch (balance) {
    case Balance::RoundRobin: break;
    case Balance::LeastConnections: return "  balance leastconn\n";
    case Balance::IpHash: return std::string("  balance ") + client + "\n  hash-type consistent\n";
  }
  return "  balance roundrobin\n";
}

std::string tls_server_options(const BackendTls& tls) {
  std::string options = " ssl";
  if (!tls.server_name.empty()) options += " sni str(" + tls.server_name + ")";
  if (!tls.verify) return options + " verify none";
  return options + " verify required verifyhost " + tls.server_name + " ca-file " +
         (tls.ca.empty() ? "@system-ca" : ca_file_name(tls.ca));
}

// `add server` ignores default-server, and in 2.6 also HAProxy's own defaults. Without explicit
// pool options, each request would open a new connection. An HTTP/2 pool also needs max-reuse,
// which `add server` refuses.
std::string protocol_server_options(const ServiceSettings& terms, HttpVersion protocol) {
  const std::string tls = terms.tls ? tls_server_options(*terms.tls) : "";
  if (protocol == HttpVersion::Http1) return tls + " pool-max-conn -1 pool-purge-delay 5s";
  return tls + (terms.tls ? " alpn h2" : "") + " proto h2";
}

// Sticky sessions use explicit rules, because HAProxy 2.6 does not accept `cookie` for a server
// that is added at runtime.
std::string sticky_text(const std::string& cookie) {
  const std::string set =
      "  http-response add-header Set-Cookie \"" + cookie + "=%s; Path=/; HttpOnly; SameSite=Lax";
  return "  http-request set-var(txn.sticky) req.cook(" + cookie + R"()
  http-request set-var(txn.secure) bool(1) if { req.hdr(X-Forwarded-Proto) -i https }
  use-server %[var(txn.sticky)] if { var(txn.sticky) -m found }
  acl stays srv_name,strcmp(txn.sticky) eq 0
  acl secure var(txn.secure) -m found
)" + set +
         "\" if !stays !secure\n" + set + "; Secure\" if !stays secure\n" +
         "  http-response add-header Cache-Control private if !stays\n";
}

// Replaces as many path segments as the route has, however the request encodes them.
std::string rewrite_text(const HttpRoute& route) {
  const std::string canonical = HttpRoute{"", route.path}.canonical();
  const auto segments = canonical == "*/" ? 0 : std::ranges::count(canonical, '/');
  const std::string slash = R"((?:[/\x5c]|%2[fF]|%5[cC]))";
  const std::string other = "(?:(?!" + slash + ").)";
  const std::string segment = "(?:" + slash + "(?:(?:;|%3[bB])" + other + "*+)?)++" + other + "++";
  const std::string prefix =
      segments == 0 ? "^" : "^(?:" + segment + "){" + std::to_string(segments) + "}";
  std::string target;
  for (const char c : route.options.rewrite) target += c == '%' ? "%%" : std::string(1, c);
  return "replace-path '" + prefix + (target == "/" ? slash + "?" : "") + "(.*)$' '" + target +
         "\\1'";
}

std::string options_text(const HttpRoute& route, const std::string& id) {
  const RouteOptions& options = route.options;
  std::string text = "  acl route_" + id + " var(txn.to) -m end /" + id + "\n";
  const auto rule = [&](const std::string& action, const std::string& condition = "") {
    text += "  " + action + " if route_" + id + condition + "\n";
  };
  for (const std::string& network : options.allow)
    text.append("  acl allow_")
        .append(id)
        .append(" var(txn.client) -m ip ")
        .append(network)
        .append("\n");
  if (!options.allow.empty()) rule("http-request deny", " !allow_" + id);
  if (options.redirect_to_https) {
    rule("http-request deny deny_status 400", " !{ req.fhdr(host) -m len gt 0 }");
    rule(
        "http-request redirect code 308 location "
        "'https://%[req.fhdr(host),regsub(:[0-9]+$,)]%[var(proc.https_port)]%[pathq]'",
        " !{ req.hdr(X-Forwarded-Proto) -i https }");
  }
  if (options.timeout != Duration{0})
    rule("http-request set-timeout server " + in_milliseconds(options.timeout));
  if (!options.rewrite.empty()) rule("http-request " + rewrite_text(route));
  for (const auto& [when, headers] :
       {std::pair{"http-request", &options.request_headers},
        std::pair{"http-after-response", &options.response_headers}}) {
    for (const auto& [name, value] : *headers) {
      rule(when + (value.empty() ? " del-header " + name
                                 : " set-header " + name + " %[bin(" + to_hex(value) + ")]"));
    }
  }
  return text;
}

HttpVersion protocol_of(const HttpRoute& route, const ServiceSettings& terms) {
  if (route.options.protocol == RouteProtocol::OfService) return terms.protocol;
  return route.options.protocol == RouteProtocol::Http2 ? HttpVersion::Http2 : HttpVersion::Http1;
}

Pool http_pool(const std::string& service, const std::string& port, HttpVersion protocol,
               const ServiceSettings& terms) {
  std::string suffix = port.empty() ? service : service + "_" + port;
  if (protocol != terms.protocol) suffix.append("__").append(to_text(protocol));
  Pool pool{"service_" + suffix, port, false, "", protocol_server_options(terms, protocol)};
  pool.text = balance_text(terms.balance, "hash var(txn.client)") +
              "  use-server %[var(sess.server)] if { var(sess.server) -m found }\n";
  pool.anonymous = terms.sticky == Sticky::Cookie;
  if (pool.anonymous) pool.text += sticky_text("muster_" + suffix);
  pool.tls = terms.tls.has_value();
  if (pool.tls) {
    pool.text += "  timeout connect " + in_milliseconds(kTlsConnectTimeout) + "\n  retries " +
                 std::to_string(kTlsRetries) + "\n";
  }
  // This disabled server exists only to load the CA: a server that is added at runtime can only use
  // CAs that were loaded at startup.
  if (terms.tls && terms.tls->verify)
    pool.text += "  server ca 127.0.0.1:1 disabled" + tls_server_options(*terms.tls) + "\n";
  return pool;
}

}  // namespace

std::string ca_file_name(const std::string& pem) {
  return "ca-" + std::to_string(fnv1a64(pem)) + ".pem";
}

std::string Pool::server_name(const Backend& server) const {
  const std::string plain = server.ip.text() + "_" + std::to_string(server.port);
  return anonymous ? "i" + std::to_string(fnv1a64(plain, fnv1a64(name))) : plain;
}

ServiceLayout layout_of(const std::string& service, const ServiceSettings& terms) {
  ServiceLayout layout;
  std::map<std::pair<std::string, HttpVersion>, Pool> by_port;  // by port name and protocol
  const bool tls_works = !terms.tls || workloads::tls_problems(*terms.tls).empty();
  for (const HttpRoute& route : terms.routes) {
    if (!tls_works || !workloads::route_problems(route).empty()) continue;
    const std::string canonical = route.canonical();
    const std::string key = canonical.ends_with('/') ? canonical : canonical + "/";
    if (layout.routes.contains(key)) continue;
    const RouteOptions& options = route.options;
    const std::pair port(options.port, protocol_of(route, terms));
    if (!by_port.contains(port))
      by_port.emplace(port, http_pool(service, port.first, port.second, terms));
    Pool& pool = by_port.at(port);
    std::string& entry = layout.routes[key] = pool.name;
    const RouteOptions without_rules{
        .port = options.port, .protocol = options.protocol, .certificate = options.certificate};
    if (options == without_rules) continue;
    // The ID depends only on the rules, so services with the same settings have the same text.
    const std::string id = std::to_string(fnv1a64(options_text(route, "")));
    entry += "/" + id;
    const std::string rules = options_text(route, id);
    if (pool.text.find(rules) == std::string::npos) pool.text += rules;
  }
  for (auto& [port, pool] : by_port) layout.pools.push_back(std::move(pool));
  if (!layout.pools.empty() && terms.tls) layout.ca = terms.tls->ca;
  layout.listen = terms.listen;
  if (layout.listen != 0) {
    layout.pools.push_back(
        {"tcp_" + service, "", true,
         "  mode tcp\n  no option abortonclose\n" + balance_text(terms.balance, "source"), ""});
  }
  for (Pool& pool : layout.pools) {
    pool.numbered = terms.balance == Balance::IpHash;
    if (terms.slow_start > Duration{0})
      pool.server_options += " slowstart " + in_milliseconds(terms.slow_start);
  }
  return layout;
}

}  // namespace muster::discovery
