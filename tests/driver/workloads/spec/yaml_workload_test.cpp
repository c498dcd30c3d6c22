#include "workloads/spec/yaml_workload.h"

#include <sstream>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/driver/temp_dir.h"
#include "workloads/spec/workload_json.h"

namespace muster::workloads {
namespace {

using namespace std::chrono_literals;

std::string example_path() { return EXAMPLES "/examples/web.yaml"; }

Result<std::vector<WorkloadSpec>> load_workloads(const std::string& path) {
  const auto text = read_yaml_text(path);
  if (!text) return tl::unexpected<Error>(text.error());
  return parse_workloads(*text, path);
}

TEST(YamlWorkload, TheExampleIsAWorkload) {
  const auto specs = load_workloads(example_path());
  ASSERT_TRUE(specs) << specs.error().text;
  ASSERT_EQ(specs->size(), 1U);
  EXPECT_EQ(specs->front().name, "web");
  EXPECT_EQ(specs->front().replicas, 2U);
  EXPECT_EQ(specs->front().liveness.value().period, Duration(1s));
}

TEST(YamlWorkload, TheOtherExamplesAreWorkloads) {
  for (const std::string name : {"postgresql", "template", "service"}) {
    const auto specs = load_workloads(EXAMPLES "/examples/" + name + ".yaml");
    ASSERT_TRUE(specs) << specs.error().text;
    EXPECT_EQ(specs->front().driver, "systemd");
    const auto again = parse_workloads(to_json(specs->front()).dump(), "w.json");
    ASSERT_TRUE(again) << again.error().text;
    EXPECT_EQ(again->front(), specs->front());
  }
}

// The example with every key: each # at the beginning of a line that no blank follows is taken
// away.
std::string whole_example() {
  std::string text;
  for (std::istringstream in(read_file(example_path())); !in.eof();) {
    std::string line;
    std::getline(in, line);
    const std::size_t at = line.find_first_not_of(' ');
    if (at != std::string::npos && line[at] == '#' && at + 1 < line.size() && line[at + 1] != ' ') {
      line.erase(at, 1);
    }
    text += line + "\n";
  }
  return text;
}

TEST(YamlWorkload, WhatIsWrittenIsReadAsTheSameWorkload) {
  for (const std::string& text :
       {read_file(example_path()), whole_example(),
        std::string("name: a\non: every node\ncommand: [a]\nrestart: never\n"
                    "liveness: {tcpSocket: {port: 1, host: b}, successThreshold: 1}\n"
                    "readiness: {exec: {command: [c]}, initialDelaySeconds: 0.25}\n")}) {
    const auto specs = parse_workloads(text, "w.yaml");
    ASSERT_TRUE(specs) << specs.error().text;
    const std::string written = to_json(specs->front()).dump();
    const auto again = parse_workloads(written, "w.json");
    ASSERT_TRUE(again) << again.error().text << "\n" << written;
    EXPECT_EQ(again->front(), specs->front()) << written;
  }
}

TEST(YamlWorkload, TheSettingsThatTheExampleLeavesOutAreTheDefaults) {
  const auto specs = parse_workloads(whole_example(), "web.yaml");
  ASSERT_TRUE(specs) << specs.error().text;
  const WorkloadSpec& spec = specs->front();
  const WorkloadSpec defaults;
  const ProbeSpec probe;
  EXPECT_EQ(spec.driver, defaults.driver);
  EXPECT_EQ(spec.restart.when, defaults.restart.when);
  EXPECT_EQ(spec.restart.cap, defaults.restart.cap);
  EXPECT_EQ(spec.stop_grace, Duration(30s));  // an example: no value stands for the default
  EXPECT_EQ(spec.liveness.value().scheme, probe.scheme);
  EXPECT_EQ(spec.liveness->initial_delay, probe.initial_delay);
  EXPECT_EQ(spec.liveness->success_threshold, probe.success_threshold);
  EXPECT_EQ(spec.liveness->failure_threshold, probe.failure_threshold);
  EXPECT_EQ(spec.liveness->port, spec.port);
  EXPECT_EQ(spec.constraints.size(), 2U);
  EXPECT_EQ(spec.strategy, defaults.strategy);
  EXPECT_EQ(spec.priority, defaults.priority);
  // These two are examples: no value stands for their defaults.
  EXPECT_EQ(spec.on_return, OnReturn::KeepReplacement);
  EXPECT_EQ(spec.restart.elsewhere, true);
  EXPECT_EQ(spec.exclusive, defaults.exclusive);
  EXPECT_EQ(spec.lease, kDefaultLeaseDuration);
}

TEST(YamlWorkload, ReadsEveryKeyOfSeveralDocuments) {
  const auto specs = parse_workloads(
      "name: web\n"
      "replicas: 3\n"
      "driver: process\n"
      "command: [/usr/bin/web, --port, 8080]\n"
      "env: {A: b, N: 1}\n"
      "user: www-data\n"
      "workingDir: /srv\n"
      "port: 8080\n"
      "resources: {cpu: 500m, memory: 64MiB}\n"
      "labels: {app: web}\n"
      "constraints: [\"zone == a\", disk != hdd]\n"
      "restart: {policy: on-failure, initialDelay: 1s, maxDelay: 1m}\n"
      "startup: {grpc: {port: 82, service: web}, terminationGracePeriodSeconds: 4}\n"
      "liveness:\n"
      "  httpGet: {path: /h, port: 81, host: 127.0.0.1, scheme: https,\n"
      "            httpHeaders: [{name: A, value: b}]}\n"
      "  initialDelaySeconds: 2\n"
      "  periodSeconds: 0.2\n"
      "  timeoutSeconds: 0.1\n"
      "  successThreshold: 1\n"
      "  failureThreshold: 5\n"
      "readiness:\n"
      "  tcpSocket: {}\n"
      "  successThreshold: 2\n"
      "stopGracePeriod: 3s\n"
      "---\n"
      "name: logs\n"
      "on: every node\n"
      "command: [logs]\n"
      "readiness: {exec: {command: [check, me]}}\n",
      "w.yaml");
  ASSERT_TRUE(specs) << specs.error().text;
  ASSERT_EQ(specs->size(), 2U);
  WorkloadSpec web;
  web.name = "web";
  web.replicas = 3;
  web.command = {"/usr/bin/web", "--port", "8080"};
  web.env = {{"A", "b"}, {"N", "1"}};
  web.user = "www-data";
  web.working_dir = "/srv";
  web.port = 8080;
  web.resources = {500, std::uint64_t{64} << 20};
  web.labels = {{"app", "web"}};
  web.constraints = {{"zone", true, "a"}, {"disk", false, "hdd"}};
  web.restart = {RestartWhen::OnFailure, 1s, 1min};
  ProbeSpec& startup = web.startup.emplace();
  startup.kind = ProbeKind::Grpc;
  startup.port = 82;
  startup.service = "web";
  startup.termination_grace = 4s;
  ProbeSpec& liveness = web.liveness.emplace();
  liveness.kind = ProbeKind::Http;
  liveness.path = "/h";
  liveness.port = 81;
  liveness.host = "127.0.0.1";
  liveness.scheme = "https";
  liveness.headers = {{"A", "b"}};
  liveness.initial_delay = 2s;
  liveness.period = 200ms;
  liveness.timeout = 100ms;
  liveness.failure_threshold = 5;
  web.readiness.emplace().success_threshold = 2;
  web.stop_grace = 3s;
  EXPECT_EQ(specs->at(0), web);
  WorkloadSpec logs;
  logs.name = "logs";
  logs.on_every_node = true;
  logs.command = {"logs"};
  logs.readiness.emplace().kind = ProbeKind::Exec;
  logs.readiness->command = {"check", "me"};
  EXPECT_EQ(specs->at(1), logs);
}

struct BadSpec {
  const char* added;  // after "name: web\ncommand: [web]\n"
  const char* problem;
};

TEST(YamlWorkload, BadInputIsRefusedWithItsPlaceAndPath) {
  const BadSpec cases[] = {
      {"replicas: -1",
       "w.yaml:3:11: replicas: expected a whole number from 0 to 1000, found \"-1\""},
      {"replcas: 2", "w.yaml:3:1: replcas: unknown key, did you mean replicas?"},
      {"replicas: 2\non: every node",
       "w.yaml:4:5: on: contradicts replicas: a workload runs on every node or as a number of "
       "instances, remove one"},
      {"on: some nodes", "w.yaml:3:5: on: expected \"every node\", found \"some nodes\""},
      {"driver: magic",
       "w.yaml:3:9: driver: \"magic\" is not known: write process, systemd or podman"},
      {"env:\n  MUSTER_NODE: x",
       "w.yaml:4:16: env.MUSTER_NODE: names that begin with MUSTER_ are set by the agent: choose "
       "another"},
      {"env: [a]", "w.yaml:3:7: env[0]: \"a\" has no value: write NAME=VALUE"},
      {"env: [A=b, {name: A, value: c}]", "w.yaml:3:12: env[1]: \"A\" is there twice"},
      {"true: every node",
       "w.yaml:3:1: true: unknown key: another tool has read `on` as a truth value: write \"on\": "
       "in "
       "quotes"},
      {"readinessProbe: {httpGet: {path: /}}",
       "w.yaml:3:1: readinessProbe: unknown key: write readiness"},
      {"resources: {limits: {cpu: 1}}",
       "w.yaml:3:13: resources.limits: unknown key: write limits beside resources, which are "
       "reserved"},
      {"limits: {memory: 64}",
       "w.yaml:3:18: limits.memory: 64 is too little for any program: write 1MiB or more, with "
       "the unit"},
      {"limits: {cpu: 5m}",
       "w.yaml:3:15: limits.cpu: 5m is less than 10m, the least that a kernel can hold an instance "
       "to"},
      {"limits: {pids: 0}",
       "w.yaml:3:16: limits.pids: expected a whole number from 1 to 1000000, found \"0\""},
      {"limits: {cpus: 1}", "w.yaml:3:10: limits.cpus: unknown key: write cpu"},
      {"resources: {memory: 64Mi}\nlimits: {memory: 32Mi}",
       "w.yaml:4:18: limits.memory: 32MiB is less than resources.memory, 64MiB, which is reserved "
       "for an instance"},
      {"resources: {cpu: 2}\nlimits: {cpu: 0.5}",
       "w.yaml:4:15: limits.cpu: 500m is less than resources.cpu, 2000m, which is reserved for an "
       "instance"},
      {"port: 8080/tcp",
       "w.yaml:3:7: port: every port is of TCP: write the number alone, found \"8080/tcp\""},
      {"readiness: {tcpSocket: {port: http}}",
       "w.yaml:3:31: readiness.tcpSocket.port: ports have no names here: write the number, found "
       "\"http\""},
      {"user: www-data:www-data",
       "w.yaml:3:7: user: \"www-data:www-data\" is not a user's name or number: groups are the "
       "user's own"},
      {"constraints:\n  - zone is a",
       "w.yaml:4:5: constraints[0]: \"zone is a\" is not a constraint: write \"label == value\" or "
       "\"label != value\""},
      {"restart: {policy: sometimes}",
       "w.yaml:3:19: restart.policy: expected always, on-failure or never, found \"sometimes\""},
      {"restart:\n  maxDelay: 1s",
       "w.yaml:4:13: restart.maxDelay: 1s is less than restart.initialDelay, 10s"},
      {"liveness:\n  periodSeconds: 1",
       "w.yaml:4:3: liveness: has no check: write one of httpGet, tcpSocket, exec, grpc, tls, "
       "icmp, dns, unit, process and file"},
      {"readiness: {tcpSocket: {port: 1}, terminationGracePeriodSeconds: 3}",
       "w.yaml:3:35: readiness.terminationGracePeriodSeconds: unknown key: no instance ends "
       "because it "
       "is "
       "not ready: remove it"},
      {"startup: {tcpSocket: {port: 1}, terminationGracePeriodSeconds: 0}",
       "w.yaml:3:64: startup.terminationGracePeriodSeconds: is 0: write 1 or more"},
      {"liveness:\n  httpGet: {port: 1}\n  tcpSocket: {port: 1}",
       "w.yaml:4:3: liveness: has more than one check: write one of httpGet, tcpSocket, exec, "
       "grpc, tls, icmp, dns, unit, process and file"},
      {"liveness:\n  httpGet: {path: /}",
       "w.yaml:4:12: liveness.httpGet.port: is missing, and the workload has no port either: set "
       "one "
       "of them"},
      {"liveness:\n  tcpSocket: {port: 1}\n  successThreshold: 2",
       "w.yaml:5:21: liveness.successThreshold: must be 1: one success is enough to be alive"},
      {"readiness:\n  tcpSocket: {port: 1}\n  periodSeconds: 1s",
       "w.yaml:5:18: readiness.periodSeconds: \"1s\" is not a number of seconds: write it without "
       "a "
       "unit, such as 10 or 0.2"},
      {"readiness:\n  exec: {command: check}",
       "w.yaml:4:19: readiness.exec.command: expected a list, such as [\"/usr/bin/web\", "
       "\"--port\", "
       "\"8080\"] (no shell splits it), found \"check\""},
      {"stopGracePeriod: 10",
       "w.yaml:3:18: stopGracePeriod: \"10\" has no unit: write 10s for seconds; or a number with "
       "its unit, such as 500ms, 10s, 5m, 1h or 7d"},
      {"---\nname: web\ncommand: [other]", "w.yaml:4:7: name: \"web\" is in this file twice"},
  };
  for (const BadSpec& bad : cases) {
    const auto specs =
        parse_workloads(std::string("name: web\ncommand: [web]\n") + bad.added, "w.yaml");
    ASSERT_FALSE(specs) << bad.problem;
    EXPECT_EQ(specs.error().code, Code::InvalidArgument);
    EXPECT_EQ(specs.error().text, bad.problem);
  }
}

// Expects that `text` is refused with one line that contains `place` and then `reason`.
void expect_refused(const std::string& text, const char* place, const char* reason) {
  const auto specs = parse_workloads(text, "w.yaml");
  ASSERT_FALSE(specs) << text;
  const std::string& error = specs.error().text;
  const std::size_t at = error.find(place);
  EXPECT_LT(error.find(reason, at), error.find('\n', at)) << text << "\n" << error;
}

struct Refusal {
  const char* keys;
  const char* place;
  const char* reason;
};

TEST(YamlWorkload, AnInvalidUnitIsRefusedWithItsPlace) {
  const Refusal cases[] = {
      {"unit: ssh", "3:7: unit", "ssh.service is one that every node needs"},
      {"unit: web.socket", "3:7: unit", "not the name of a service"},
      {"unit: muster.service", "3:7: unit", "is muster itself"},
      {"unit: systemd-journald.service", "3:7: unit", "needs for itself"},
      {"unit: db.service\ncommand: [/bin/db]", "4:10: command", "beside unit"},
      {"unit: db.service\nlimits: {pids: 3}", "4:9: limits", "in its own file"},
      {"dynamicUser: true\nuser: me\ncommand: [/bin/db]", "4:7: user", "beside dynamicUser"},
      {"replicas: 1", "command", "is missing"},
  };
  for (const auto& [keys, place, reason] : cases) {
    expect_refused(std::string("name: db\ndriver: systemd\n") + keys, place, reason);
  }
}

TEST(YamlWorkload, AnInvalidServiceIsRefusedWithItsPlace) {
  const Refusal cases[] = {
      {"routes: [{rewrite: '/a\" if TRUE'}]", "4:30: service.routes[0].rewrite: ", "is not a path"},
      {"routes: [{rewrite: /a/../b}]", "rewrite: ", "has /../"},
      {"routes: [{requestHeaders: {'a b': c}}]", "w.yaml:4:", "is not a header's name"},
      {R"(routes: [{responseHeaders: {a: "b\r\nc: d"}}])",
       "4:42: service.routes[0].responseHeaders.a: ", "one line"},
      {"routes: [{requestHeaders: {Content-Length: 1}}]", "requestHeaders",
       "is managed by the load balancer"},
      {"routes: [{allow: [10.0.0.1/8]}]", "allow[0]: ", "write 10.0.0.0/8"},
      {"routes: [{allow: []}]", "routes[0]", "allow: is empty"},
      {"routes: [{port: admin}]", "routes[0]", "no port named admin"},
      {"routes: [{}], tls: {}", "tls", "needs serverName"},
      {"sticky: cookie", "sticky", "write routes"},
      {"routes: [{}], tls: {serverName: a, ca: /etc/ca.pem}", "service",
       "tls.ca: expected the text"},
      {"listen: 20001", "listen", "reserved for `port: auto`"},
  };
  const std::string web = "name: web\ncommand: [web]\n";
  for (const auto& [keys, place, reason] : cases) {
    expect_refused(web + "port: 80\nservice: {" + keys + "}", place, reason);
  }
  expect_refused(web + "service: {}", "service", "needs port");
}

TEST(YamlWorkload, AnInvalidExternalServiceIsRefusedWithItsPlace) {
  const Refusal cases[] = {
      {"['db.example:80']\nservice: {address: auto}", "external", "needs a numeric address"},
      {"['10.0.0.256:80']", "external", "not a host name or numeric address"},
      {"['224.0.0.1:80']", "external", "is a multicast or reserved address"},
      {"['10.0.0.2:80']\nservice: {name: a..b}", "service.name", "two dots in a row"},
      {"['10.0.0.2:80']\nservice: {weight: 257}", "service.weight", "from 1 to 256"},
      {"['10.0.0.2:80']\nservice: {address: 10.96.0.1}", "service.address",
       "expected auto or none"},
      {"['10.0.0.2:80']\nservice: {clusterIP: None}", "service.clusterIP", "write address: auto"},
  };
  const std::string external = "name: b\nexternal: ";
  for (const auto& [keys, place, reason] : cases) expect_refused(external + keys, place, reason);
  const std::string route = external + "['10.0.0.2:80']\nservice:\n  routes:\n  - ";
  for (const char* bad : {"a b", R"(a\"b)", R"(a\nb)", "a;b", "a#b", R"(a\\b)", "a'b"}) {
    expect_refused(route + "host: \"" + bad + "\"", "routes[0]: ", "is not a host");
    expect_refused(route + "path: \"/" + bad + "\"", "routes[0]: ", "is not a path");
  }
}

// What is written for another tool, and means one thing, is taken as it means it there.
TEST(YamlWorkload, SpellingsOfOtherToolsAreTaken) {
  const auto specs = parse_workloads(
      "name: web\n"
      "replicas: 0\n"
      "command: [web]\n"
      "env: [{name: A, value: b}, C=d=e]\n"
      "user: 1000\n"
      "resources: {memory: 512mb}\n"
      "limits: {memory: 512Mi, cpu: \"0.5\", pids: 100}\n"
      "restart: unless-stopped\n"
      "readiness: {httpGet: {port: 443, scheme: HTTPS}}\n"
      "stopGracePeriod: 1min 30s\n"
      "---\n"
      "name: job\n"
      "command: [job]\n"
      "restart: {policy: OnFailure}\n",
      "w.yaml");
  ASSERT_TRUE(specs) << specs.error().text;
  const WorkloadSpec& web = specs->at(0);
  EXPECT_EQ(web.replicas, 0U);
  EXPECT_EQ(web.env, (std::map<std::string, std::string>{{"A", "b"}, {"C", "d=e"}}));
  EXPECT_EQ(web.user, "1000");
  EXPECT_EQ(web.resources.memory_bytes, 512U << 20);
  EXPECT_EQ(web.limits, (Limits{500, 512U << 20, 100}));
  EXPECT_EQ(web.restart.when, RestartWhen::Always);
  EXPECT_EQ(web.readiness.value().scheme, "https");
  EXPECT_EQ(web.stop_grace, Duration(90s));
  EXPECT_EQ(specs->at(1).restart.when, RestartWhen::OnFailure);
}

TEST(YamlWorkload, ACommandIsAListAndNotALine) {
  EXPECT_EQ(
      parse_workloads("name: web\ncommand: web --port 80\n", "w.yaml").error().text,
      "w.yaml:2:10: command: expected a list, such as [\"/usr/bin/web\", \"--port\", \"8080\"] "
      "(no shell splits it), found \"web --port 80\"");
  EXPECT_EQ(parse_workloads("name: web\n", "w.yaml").error().text,
            "w.yaml:1:1: command: is missing: expected a list, such as [\"/usr/bin/web\", "
            "\"--port\", \"8080\"] (no shell splits it)");
}

TEST(YamlWorkload, AFileWithoutWorkloadsIsRefused) {
  for (const char* empty : {"", "# nothing\n", "---\n---\n"}) {
    EXPECT_EQ(parse_workloads(empty, "w.yaml").error().text,
              "w.yaml:1:1: no workload in it: write at least name and command");
  }
}

TEST(YamlWorkload, ProblemsOfAllDocumentsAreFoundAtOnce) {
  EXPECT_EQ(
      parse_workloads("name: A\ncommand: [a]\n---\nname: b\ncommand: [b]\nprot: 1\n", "w.yaml")
          .error()
          .text,
      "w.yaml:1:7: name: \"A\" is not a name: write 1 to 63 of a-z, 0-9, - and ., with a "
      "letter or digit at both ends\n"
      "w.yaml:6:1: prot: unknown key, did you mean port?");
}

}  // namespace
}  // namespace muster::workloads
