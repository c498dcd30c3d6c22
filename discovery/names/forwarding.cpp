#include "discovery/names/forwarding.h"

#include <algorithm>

#include "base/error.h"
#include "base/hosts.h"

namespace muster::discovery {

// The root zone has a signed proof that the domain does not exist, so DNSSEC validation must be off
// for the domain. Resolvers also often treat private addresses in an answer as an attack.
//
// unbound needs two more settings. It would answer for the domains home.arpa and test itself. And
// its cache has one SOA per zone, so it would pass on the longest TTL for a service that is missing
// for only a second.
std::string forwarding_for(std::string_view resolver, const std::string& domain,
                           const Address& listen) {
  const std::string host = local_connect_host(listen.host);
  const std::string port = std::to_string(listen.port);
  const std::string name = "\"" + domain + "\"";
  if (resolver == "unbound") {
    return "# /etc/unbound/unbound.conf.d/muster.conf\nserver:\n"
           "  do-not-query-localhost: no\n  domain-insecure: " +
           name + "\n  private-domain: " + name + "\n  local-zone: " + name +
           " transparent\nstub-zone:\n  name: " + name + "\n  stub-addr: " + host + "@" + port +
           "\n  stub-no-cache: yes\n";
  }
  if (resolver == "dnsmasq") {
    return "# /etc/dnsmasq.d/muster.conf\nserver=/" + domain + "/" + host + "#" + port +
           "\nrebind-domain-ok=/" + domain + "/\n";
  }
  CHECK(resolver == "bind");
  return "// /etc/bind/named.conf.local; and within options { }: validate-except { " + name +
         "; };\nzone " + name + " {\n  type forward;\n  forward only;\n  forwarders { " + host +
         " port " + port + "; };\n};\n";
}

std::vector<NameServer> name_servers_in(std::string_view resolv_conf) {
  constexpr std::size_t kNameServersMax = 3;
  constexpr std::string_view kKey = "nameserver";
  std::vector<NameServer> servers;
  while (!resolv_conf.empty() && servers.size() < kNameServersMax) {
    std::string_view line = resolv_conf.substr(0, resolv_conf.find('\n'));
    resolv_conf.remove_prefix(std::min(resolv_conf.size(), line.size() + 1));
    if (!line.starts_with(kKey)) continue;
    line.remove_prefix(std::min(line.size(), line.find_first_not_of(" \t", kKey.size())));
    line = line.substr(0, line.find_first_of(" \t\r#;"));
    const std::string_view address = line.substr(0, line.find('%'));
    line.remove_prefix(std::min(line.size(), address.size() + 1));
    if (const auto ip = parse_ip(address)) servers.push_back({*ip, std::string(line)});
  }
  if (servers.empty()) servers.push_back({parse_ip("127.0.0.1").value()});
  return servers;
}

bool is_for_resolvers(const DnsQuestion& question, const std::string& domain) {
  return question.fault == Rcode::NoError && question.type != record::kAxfr &&
         question.type != record::kIxfr && !("." + question.name()).ends_with("." + domain);
}

}  // namespace muster::discovery
