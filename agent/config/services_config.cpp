#include "agent/config/services_config.h"

#include <algorithm>
#include <utility>

#include "base/hosts.h"
#include "base/quantity.h"

namespace muster::agent {
namespace {

void check_between(const char* key, Duration value, Duration least, Duration most,
                   std::vector<Problem>& out) {
  if (value >= least && value <= most) return;
  out.push_back({key, duration_text(value) + " is not between " + duration_text(least) + " and " +
                          duration_text(most)});
}

void check_ports(const Config& config, std::vector<Problem>& out) {
  const ServicesConfig& services = config.services;
  const ListenConfig& own = config.listen;
  std::vector<std::pair<const char*, Address>> taken{
      {"listen.gossip_port", {own.address, own.gossip_port}},
      {"listen.rpc_port", {own.address, own.rpc_port}},
      {"listen.http_port", {own.address, own.http_port}},
      {"metrics.listen", config.metrics.listen}};
  for (const auto& one :
       {std::pair{"dns.listen", services.dns.listen}, std::pair{"consul.listen", services.consul},
        std::pair{"router.http", services.router.http},
        std::pair{"router.https", services.router.https},
        std::pair{"router.metrics", services.router.metrics},
        std::pair{"status_page.listen", services.status_page}}) {
    const Address& at = one.second;
    if (at.port == 0) continue;
    const auto other = std::find_if(taken.begin(), taken.end(), [&](const auto& before) {
      const Address& other_address = before.second;
      return other_address.port == at.port &&
             (other_address.host == at.host || is_wildcard_host(other_address.host) ||
              is_wildcard_host(at.host));
    });
    if (!parse_ip(at.host)) {
      out.push_back(
          {one.first, in_quotes(at.host) + " is not a numeric address, such as 127.0.0.1"});
    } else if (other != taken.end()) {
      out.push_back(
          {one.first, "port " + std::to_string(at.port) + " is " + other->first + " too"});
    }
    taken.push_back(one);
  }
}

void check_dns(const discovery::DnsOptions& dns, std::vector<Problem>& out) {
  if (!valid_name(dns.domain) || dns.domain.find("..") != std::string::npos) {
    out.push_back({"dns.domain", in_quotes(dns.domain) + " is not a domain, such as muster"});
  } else if (dns.domain == "local" || dns.domain.ends_with(".local")) {
    out.push_back({"dns.domain", ".local is reserved for mDNS: choose another domain"});
  }
  check_between("dns.ttl", dns.ttl, Duration{0}, std::chrono::hours(1), out);
  if (dns.ttl % std::chrono::seconds(1) != Duration{0}) {
    out.push_back({"dns.ttl", duration_text(dns.ttl) + " is not whole seconds"});
  }
  if (!dns.allow.empty() && (dns.listen.port == 0 || is_loopback(dns.listen.host)))
    out.push_back({"dns.allow", "needs a dns.listen that is not loopback, such as 0.0.0.0:8600"});
  // systemd-resolved would send queries for any other address through the interface muster0.
  if (dns.resolved && !is_loopback(dns.listen.host) && !is_wildcard_host(dns.listen.host)) {
    out.push_back(
        {"dns.resolved",
         "needs dns.listen on loopback or on all addresses: 127.0.0.1:8600, 0.0.0.0:8600"});
  }
}

void check_range(const IpPrefix& range, std::vector<Problem>& out) {
  const IpPrefix network{network_with(range.ip, range.length), range.length};
  const std::uint8_t first = range.ip.bytes[0];
  const bool unicast = first != 0 && (range.ip.six ? first < 0xfe : first != 127 && first < 224);
  if (network != range) {
    out.push_back(
        {"services.range", range.text() + " is not a network address: write " + network.text()});
  } else if (!unicast || range.length < 8 || range.length > 8 * range.ip.size() - 2) {
    out.push_back(
        {"services.range",
         range.text() + " is not usable for service IPs: write a range such as 10.96.0.0/16"});
  }
}

void check_router(const discovery::RouterOptions& router, std::vector<Problem>& out) {
  const bool more = router.metrics.port != 0 || !router.trusted.empty();
  if (!router.on() && more) out.push_back({"router", "needs http or https, such as 0.0.0.0:80"});
  const std::string& directory = router.certificates;
  if (router.https.port == 0 && !directory.empty()) {
    out.push_back({"router.certificates", "has no meaning without router.https"});
  } else if (!directory.empty() && (!directory.starts_with('/') || !one_line_text(directory))) {
    out.push_back({"router.certificates", in_quotes(directory) + " is not an absolute path"});
  }
  const std::string& fallback = router.default_certificate;
  if (!fallback.empty() && router.https.port == 0) {
    out.push_back({"router.default_certificate", "has no meaning without router.https"});
  } else if (!fallback.empty() && (directory.empty() || fallback.find('/') != fallback.npos ||
                                   !(fallback.ends_with(".pem") || fallback.ends_with(".crt")))) {
    out.push_back({"router.default_certificate",
                   in_quotes(fallback) +
                       " is not the name of a file in router.certificates, such as shop.pem"});
  }
  if (router.max_header_size < 16 << 10 || router.max_header_size > 1 << 20) {
    out.push_back({"router.max_header_size",
                   size_text(router.max_header_size) + " is not between 16KiB and 1MiB"});
  }
  check_between("router.connect_timeout", router.connect_timeout, std::chrono::milliseconds(50),
                std::chrono::minutes(1), out);
  check_between("router.linger", router.linger, std::chrono::seconds(1), std::chrono::hours(24 * 7),
                out);
}

}  // namespace

std::vector<Problem> services_problems(const Config& config) {
  const ServicesConfig& services = config.services;
  std::vector<Problem> out;
  check_ports(config, out);
  check_dns(services.dns, out);
  if (services.range) check_range(*services.range, out);
  check_router(services.router, out);
  if (services.consul.port != 0 && !is_loopback(services.consul.host)) {
    out.push_back({"consul.listen", "this API has no TLS: write 127.0.0.1:8500"});
  }
  if (services.consul_write && services.consul.port == 0)
    out.push_back({"consul.write", "needs consul.listen"});
  const std::string& title = services.status_title;
  if (title.empty() || title.size() > 100 || !one_line_text(title))
    out.push_back({"status_page.title", "is not one line of 1 to 100 bytes"});
  if (title != ServicesConfig{}.status_title && services.status_page.port == 0)
    out.push_back({"status_page.title", "needs status_page.listen"});
  return out;
}

}  // namespace muster::agent
