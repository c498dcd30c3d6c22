#include "workloads/spec/route_validation.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/base64.h"
#include "base/hosts.h"
#include "base/ip_address.h"
#include "base/percent.h"
#include "base/quantity.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kCaBytesMax = std::size_t{16} << 10;
// These headers control message framing, or apply to a single connection.
constexpr std::array<std::string_view, 8> kReservedHeaders{
    "connection", "content-length", "keep-alive",        "proxy-connection",
    "te",         "trailer",        "transfer-encoding", "upgrade"};

bool consists_of(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.find(c) != others.npos;
  });
}

// These return "" if nothing is wrong.
std::string host_problem(const std::string& written) {
  std::string_view host = written;
  if (host.starts_with("*.")) host.remove_prefix(2);
  if (written.empty() || (valid_host(host) && !is_ipv6(host) && lower_case(written) == written &&
                          host.find("..") == host.npos))
    return "";
  return in_quotes(written) +
         " is not a host: write one such as shop.example or *.example, without a port";
}

std::string path_problem(const std::string& path) {
  if (!consists_of(path, "/-._~%@:+=") || !path.starts_with('/') ||
      path.size() > kRoutePathBytesMax) {
    return in_quotes(path) + " is not a path: begin it with /, and write letters, digits and " +
           "/-._~%@:+= alone; what is below it is meant too";
  }
  const std::string closed = path == "/" ? path : path + "/";
  if (closed.find("//") != closed.npos) return in_quotes(path) + " has //, an empty segment";
  const std::string canonical = HttpRoute{"", path}.canonical() + "/";
  for (const char* segment : {"/./", "/../"}) {
    if (canonical.find(segment) == canonical.npos) continue;
    return in_quotes(path) + " has " + segment + ", for which the load balancer refuses a request";
  }
  return "";
}

std::string header_problem(const std::string& name, const std::string& value) {
  if (name.empty() || name.starts_with('-') || !consists_of(name, "-_"))
    return in_quotes(name) + " is not a header's name: write letters, digits, - and _";
  if (std::ranges::count(kReservedHeaders, lower_case(name)) != 0)
    return name + " is managed by the load balancer, and cannot be set or removed";
  if (!one_line_text(value)) return "the value must be one line without control characters";
  return "";
}

void check_headers(const std::string& key, const std::map<std::string, std::string>& headers,
                   std::vector<Problem>& out) {
  std::size_t bytes = 0;
  std::set<std::string> names;
  for (const auto& [name, value] : headers) {
    bytes += name.size() + value.size();
    std::string why = header_problem(name, value);
    const std::string lower = lower_case(name);
    if (why.empty() && !names.insert(lower).second) why = name + " is there twice";
    if (why.empty() && lower == "host" && key == ".requestHeaders" &&
        (value.empty() || !consists_of(value, "-._:[]")))
      why = in_quotes(value) + " is not a host";
    if (!why.empty()) out.push_back({(key + ".").append(name), std::move(why)});
  }
  if (bytes > kAddedHeaderBytesMax || headers.size() > kHeadersMax)
    out.push_back({key, "a route adds at most 32 headers with 4 KiB together"});
}

std::string network_problem(const std::string& text) {
  if (text == "0.0.0.0/0" || text == "::/0") return "";
  const auto network = parse_prefix(text);
  if (!network)
    return parse_ip(text) ? "" : in_quotes(text) + " is not a network, such as 10.0.0.0/8";
  const IpPrefix whole{network_with(network->ip, network->length), network->length};
  return whole == *network ? "" : text + " has host bits: write " + whole.text();
}

// The outer length of the DER sequence reveals a truncated certificate.
bool is_whole_der(const std::string& der) {
  const auto at = [&](std::size_t i) { return std::size_t{static_cast<unsigned char>(der[i])}; };
  if (der.size() < 4 || at(0) != 0x30) return false;
  return (at(1) == 0x81 && der.size() == 3 + at(2)) ||
         (at(1) == 0x82 && der.size() == 4 + at(2) * 256 + at(3));
}

bool holds_only_certificates(std::string_view pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  constexpr std::string_view kEnd = "-----END CERTIFICATE-----";
  std::size_t count = 0;
  for (std::size_t at = pem.find("-----BEGIN"); at != pem.npos; at = pem.find("-----BEGIN", at)) {
    const std::size_t end = pem.find(kEnd, at + kBegin.size());
    if (!pem.substr(at).starts_with(kBegin) || end == pem.npos) return false;
    std::string body(pem.substr(at + kBegin.size(), end - at - kBegin.size()));
    if (!body.ends_with('\n')) return false;
    std::erase_if(body, [](char c) { return c == '\n' || c == '\r' || c == ' '; });
    if (!is_whole_der(from_base64(body).value_or(""))) return false;
    ++count;
    at = end;
  }
  return count != 0 && valid_utf8(pem);
}

}  // namespace

std::vector<Problem> route_problems(const HttpRoute& route) {
  std::vector<Problem> out;
  const auto add = [&](std::string key, std::string why) {
    if (!why.empty()) out.push_back({std::move(key), std::move(why)});
  };
  add("", host_problem(route.host));
  if (out.empty()) add("", path_problem(route.path));
  const RouteOptions& options = route.options;
  if (!options.rewrite.empty()) {
    add(".rewrite", percent_decoded(options.rewrite)
                        ? path_problem(options.rewrite)
                        : in_quotes(options.rewrite) + " has % without two hexadecimal digits");
  }
  check_headers(".requestHeaders", options.request_headers, out);
  check_headers(".responseHeaders", options.response_headers, out);
  if (options.timeout != Duration{0} &&
      (options.timeout < std::chrono::milliseconds(100) || options.timeout > kRouteTimeoutMax))
    add(".timeout", duration_text(options.timeout) + " is not between 100ms and 24h");
  if (options.allow.size() > kAllowedNetworksMax)
    add(".allow", "more than " + std::to_string(kAllowedNetworksMax));
  for (std::size_t i = 0; i < std::min(options.allow.size(), kAllowedNetworksMax); ++i)
    add(".allow[" + std::to_string(i) + "]", network_problem(options.allow[i]));
  if (!options.port.empty() && !valid_name(options.port))
    add(".port", in_quotes(options.port) + " is not the name of a port");
  if (!options.certificate.empty() && !valid_name(options.certificate))
    add(".certificate.secret", in_quotes(options.certificate) + " is not the name of a secret");
  return out;
}

std::vector<Problem> tls_problems(const BackendTls& tls) {
  std::vector<Problem> out;
  if (tls.server_name.empty() && tls.verify) {
    out.push_back(
        {"", "needs serverName, a DNS name in the instances' certificate, or verify: false"});
  } else if (!tls.server_name.empty() && (!valid_host(tls.server_name) ||
                                          parse_ip(tls.server_name) || is_ipv6(tls.server_name))) {
    out.push_back({".serverName", in_quotes(tls.server_name) + " is not a DNS name"});
  }
  if (tls.ca.empty()) return out;
  if (!tls.verify) out.push_back({".ca", "has no effect with verify: false"});
  if (tls.ca.size() > kCaBytesMax || !holds_only_certificates(tls.ca)) {
    out.push_back({".ca",
                   "expected the text of CA certificates in PEM, up to 16 KiB and without a key: "
                   "write `ca: |` and indent them below it"});
  }
  return out;
}

}  // namespace muster::workloads
