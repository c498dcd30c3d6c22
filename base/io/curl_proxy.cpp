#include "base/io/curl_proxy.h"

#include <algorithm>
#include <cstdlib>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/io/curl_request.h"
#include "base/ip_address.h"
#include "base/problem.h"

namespace muster {
namespace {

bool is_https(const std::string& url) { return lower_case(url).starts_with("https:"); }

std::string proxy_variable(const std::string& name) {
  for (const std::string& spelling : {name, lower_case(name)}) {
    const char* value = std::getenv(spelling.c_str());  // NOLINT(concurrency-mt-unsafe): never set
    if (value != nullptr && *value != '\0') return value;
  }
  return {};
}

// The host of a URL and its port, which may be empty.
std::pair<std::string_view, std::string_view> host_and_port(std::string_view url) {
  if (const std::size_t scheme = url.find("://"); scheme != url.npos) url.remove_prefix(scheme + 3);
  url = url.substr(0, url.find_first_of("/?#"));
  url.remove_prefix(url.rfind('@') + 1);  // npos + 1 is 0
  const std::size_t colon = url.ends_with(']') ? url.npos : url.rfind(':');
  return {url.substr(0, colon), url.substr(colon == url.npos ? url.size() : colon + 1)};
}

// Rewrites a proxy URL to override two defaults of libcurl. An HTTP proxy without a port gets port
// 80 instead of 1080. A SOCKS proxy resolves names itself, because local resolution often fails on
// a machine behind a proxy.
std::string proxy_for_curl(std::string proxy) {
  if (proxy.starts_with("socks5:")) return proxy.insert(proxy.find(':'), "h");
  const bool is_http = proxy.starts_with("http://") || proxy.find("://") == proxy.npos;
  const auto [host, port] = host_and_port(proxy);
  if (!is_http || host.empty() || !port.empty()) return proxy;
  return proxy.substr(0, static_cast<std::size_t>(host.data() - proxy.data()) + host.size()) +
         ":80";
}

bool is_in_network(std::string_view host, const std::string& network) {
  const auto prefix = parse_prefix(network);
  const auto ip = parse_ip(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
  return prefix && ip && network_has(*prefix, *ip);
}

// Translates a NO_PROXY list in Go's syntax for libcurl, for a request to `url`. Go also accepts
// *.DOMAIN, HOST:PORT and * within a list. libcurl would never match those, and some of its
// versions do not match IPv6 networks.
std::string no_proxy_for_curl(const std::string& list, const std::string& url) {
  std::string_view port = host_and_port(url).second;
  if (port.empty()) port = is_https(url) ? "443" : "80";
  std::string kept;
  std::istringstream entries(list);
  for (std::string entry; std::getline(entries >> std::ws, entry, ',');) {
    entry.erase(entry.find_last_not_of(' ') + 1);
    if (entry == "*" || is_in_network(host_and_port(url).first, entry)) return "*";
    std::string_view host = entry;
    if (host.starts_with('[') || std::ranges::count(host, ':') == 1) {
      const auto [name, only] = host_and_port(entry);
      if (!only.empty() && only != port) continue;
      host = name.starts_with('[') ? name.substr(1, name.size() - 2) : name;
    }
    if (host.starts_with("*.")) host.remove_prefix(1);
    kept.append(kept.empty() ? "" : ",").append(host);
  }
  return kept;
}

}  // namespace

ProxySettings environment_proxy(const std::string& url) {
  return {proxy_variable(is_https(url) ? "HTTPS_PROXY" : "HTTP_PROXY"), proxy_variable("NO_PROXY")};
}

void use_proxy(const ProxySettings& proxy, HttpRequest& request) {
  request.proxy = proxy_for_curl(proxy.url);
  request.no_proxy = no_proxy_for_curl(proxy.no_proxy, request.url);
}

HttpOutcome run_with_environment_proxy(HttpRequest request) {
  initialise_curl();
  CurlRequest curl(0, std::move(request), [](HttpRequest& next) {
    ProxySettings proxy = environment_proxy(next.url);
    if (proxy.url.empty()) proxy.url = proxy_variable("ALL_PROXY");
    use_proxy(proxy, next);
  });
  return curl.perform();
}

}  // namespace muster
