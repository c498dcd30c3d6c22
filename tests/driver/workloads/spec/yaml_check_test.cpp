#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "workloads/spec/probe_json.h"
#include "workloads/spec/workload_json.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::workloads {
namespace {

Result<Manifest> check_with(const std::string& lines) {
  return parse_manifest("kind: Check\nname: c\n" + lines, "f");
}

TEST(YamlCheck, IsReadBackFromItsJson) {
  for (const char* lines :
       {"httpGet: {url: 'HTTPS://[::1]:8443?a=b#c', method: put, body: {secret: s}, status: [200, "
        "3xx], followRedirects: false,"
        " httpHeaders: [{name: A, value: {secret: t}}, {name: B, value: b}], failDays: 3}\nfrom: "
        "{count: 5, quorum: 2}\nlabels: {team: web}",
        "tcpSocket: {socket: /run/s, send: \"a\\r\\n\", expect: '^b', maxResponseTime: 1s}",
        "tls: {host: a.example, caFile: /ca.pem}\nconstraints: [zone == a]",
        "icmp: {host: a, count: 5, maxLoss: 0%}",
        "dns: {name: 10.0.0.1, type: ptr, server: ns, tcp: true, rcode: NXDOMAIN}",
        "unit: {name: web}\nonFailure: {restartUnit: web, attempts: 1}",
        "process: {pattern: web, maxCpu: 150%, maxMemory: 1GiB}\nuser: web\nonFailure: {run: "
        "[/fix], interval: 5m}",
        "file: {path: /f, maxAge: 1d, minSize: 1}\non: every node\nseverity: info",
        "heartbeat: {}\nperiodSeconds: 604800"}) {
    const auto first = check_with(lines);
    ASSERT_TRUE(first) << first.error().text;
    const auto again = parse_manifest(write_json(to_json(first->checks.at(0))), "json");
    ASSERT_TRUE(again) << again.error().text;
    EXPECT_EQ(again->checks, first->checks) << lines;
  }
}

TEST(YamlCheck, AHostMayHaveUnderscoresAndAFinalDot) {
  const auto probes_of = [](const std::string& host) {
    return std::vector<std::string>{
        "httpGet: {url: 'https://" + host + ":8443/'}",
        "tcpSocket: {port: 1, host: " + host + "}",
        "grpc: {port: 1, host: " + host + "}",
        "tls: {host: a, serverName: " + host + "}",
        "icmp: {host: " + host + "}",
        "httpGet: {url: 'http://a/', proxy: 'http://" + host + ":3128'}",
        "dns: {name: a, server: " + host + "}"};
  };
  for (const char* host : {"shop_db_1", "_a.example", "shop.example."}) {
    for (const std::string& probe : probes_of(host)) {
      const auto parsed = check_with(probe);
      ASSERT_TRUE(parsed) << parsed.error().text;
    }
  }
  for (const char* host : {".", "a..", ".a", "a-.", "10.0.0.1."}) {
    for (const std::string& probe : probes_of(host)) EXPECT_FALSE(check_with(probe)) << probe;
  }
}

TEST(YamlCheck, InvalidChecksAreRefusedWithLineAndColumn) {
  for (const auto& [lines, message] : std::initializer_list<std::pair<const char*, const char*>>{
           {"smtp: {host: a}", "f:3:1: smtp: unknown key"},
           {"httpGet: {url: 'shop.example'}", "f:3:16: httpGet.url: \"shop.example\" is not a URL"},
           {"httpGet: {url: 'http://a:99999/'}", "f:3:16: httpGet.url:"},
           {"httpGet: {url: 'http://a/', port: 81}", "httpGet.port: is a part of url"},
           {"httpGet: {url: 'http://a/', bodyMatches: '('}", "f:3:42: httpGet.bodyMatches:"},
           {"httpGet: {url: 'http://a/', status: 20}", "is not an HTTP status"},
           {"httpGet: {}", "httpGet.url: is missing"},
           {"icmp: {host: a}\nfrom: {count: 2, quorum: 3}",
            "f:4:26: from.quorum: 3 is more than the count, 2"},
           {"icmp: {host: a, maxLoss: 5}", "with the percent sign"},
           {"icmp: {host: a}\nonFailure: {run: [/fix]}", "onFailure: acts on the node"},
           {"icmp: {host: a}\nlabels: {node: x}", "muster sets this label itself"},
           {"icmp: {host: a, warnResponseTime: 9s}", "would never warn"},
           {"tcpSocket: {host: a, port: 1, warnDays: 3}", "write tls: true"},
           {"tls: {host: a, port: 1, starttls: ldap}", "write one of smtp"},
           {"file: {path: /f}\nfrom: {count: 1}", "from: has no meaning"},
           {"heartbeat: {}", "periodSeconds"},
           {"file: {path: /f}\nunit: {name: a}", "has more than one check"}}) {
    const auto read = check_with(lines);
    ASSERT_FALSE(read) << lines;
    EXPECT_NE(read.error().text.find(message), std::string::npos) << read.error().text;
  }
}

TEST(YamlCheck, APasswordInAUrlIsRefusedAndNotRepeated) {
  const auto read = check_with("httpGet: {url: 'https://ann:hunter2@shop.example/'}");
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().text.find("hunter2"), std::string::npos);
}

TEST(YamlCheck, AWorkloadWithOnlyAProbeHasNoDriver) {
  const auto read = parse_workloads("name: w\nport: 80\nreadiness: {tls: {warnDays: 3}}", "f");
  ASSERT_TRUE(read) << read.error().text;
  EXPECT_EQ(read->at(0).driver, kNoDriver);
  EXPECT_EQ(parse_workloads(write_json(to_json(read->at(0))), "json"), read);
  EXPECT_FALSE(
      parse_workloads("name: w\nport: 80\nexclusive: true\nreadiness: {tcpSocket: {}}", "f"));
}

}  // namespace
}  // namespace muster::workloads
