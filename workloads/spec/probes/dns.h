// The keys and rules of `dns`, which queries a DNS server.
//
// Pure. workloads/spec/probes/common.h describes the members.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/ip_address.h"
#include "base/problem.h"
#include "workloads/spec/probes/common.h"

namespace muster::workloads {

struct DnsSyntax : ProbeSyntax {
  static constexpr std::size_t kQueryBytesMax = 254;
  static constexpr std::string_view kRecordTypes =
      "A, AAAA, CAA, CNAME, DNSKEY, DS, MX, NAPTR, NS, PTR, SOA, SRV, SSHFP, TLSA, TXT";
  static constexpr std::string_view kRcodes =
      "NOERROR, FORMERR, SERVFAIL, NXDOMAIN, NOTIMP, REFUSED";

  template <class Probe, class Options, class Keys>
  static void keys(Probe& probe, Options& options, Keys& rows) {
    rows.text("name", options.name);
    rows.upper("type", options.record_type);
    rows.text("server", probe.host);
    rows.port("port", probe.port);
    rows.flag("tcp", options.over_tcp);
    rows.codes("rcode", options.status);
    rows.text("expect", options.pattern);
    network_keys(options, rows);
  }

  template <class Rules>
  static void validate(const ProbeSpec& probe, const ProbeOptions& options, Rules& rules) {
    const std::string& name = options.name;
    const bool is_address = parse_ip(name).has_value();
    const bool is_name = !name.empty() && name.size() <= kQueryBytesMax &&
                         is_alphanumeric_or(name, "-_.*") && name.find("..") == name.npos &&
                         (name == "." || name.front() != '.');
    if (is_address && options.record_type != "PTR") {
      rules.add("name",
                in_quotes(name) + " is an address: write the name to look up, or type: PTR");
    } else if (!is_address && !is_name) {
      rules.add("name", in_quotes(name) + " is not a DNS name: write the name to look up");
    }
    rules.host("server", probe.host);
    if (!options.record_type.empty()) rules.one_of("type", options.record_type, kRecordTypes);
    for (const std::string& rcode : options.status) rules.one_of("rcode", rcode, kRcodes);
  }
};

}  // namespace muster::workloads
