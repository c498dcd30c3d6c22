#include "workloads/podman/podman_api.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/json_text.h"

namespace muster::workloads {
namespace {

using nlohmann::json;

const ContainerMark kMark{"5f2c", "prod", "web", 17, "42"};

WorkloadSpec nginx() {
  WorkloadSpec spec;
  spec.name = "web";
  spec.driver = "podman";
  spec.image = "nginx";
  return spec;
}

json create_request(const WorkloadSpec& spec) {
  return read_json(create_container(spec, kMark, {{"A", "b c"}}, "/logs/17.pipe"));
}

TEST(PodmanApi, CreateRequestHasLabelsThatIdentifyTheContainer) {
  const json body = create_request(nginx());
  EXPECT_EQ(body["name"], "muster-web-17-5f2c");
  EXPECT_EQ(body["image"], "nginx");
  EXPECT_EQ(body["env"], json({{"A", "b c"}}));
  EXPECT_EQ(
      body["log_configuration"],
      json({{"driver", "k8s-file"}, {"path", "/logs/17.pipe"}, {"size", std::int64_t{1} << 62}}));
  EXPECT_FALSE(body.contains("command"));  // the image's defaults apply
  EXPECT_FALSE(body.contains("user"));
  EXPECT_FALSE(body.contains("work_dir"));
  const json found{{"Id", "1e0f"},
                   {"State", {{"Status", "running"}, {"Pid", 9}}},
                   {"Config", {{"Labels", body["labels"]}}}};
  EXPECT_EQ(read_container(found.dump())->mark, kMark);
}

TEST(PodmanApi, CreateRequestHasTheSettingsOfTheWorkload) {
  WorkloadSpec spec = nginx();
  spec.command = {"--port", "80"};
  spec.user = "web";
  spec.working_dir = "/srv";
  spec.ports = {"127.0.0.1:8080:80", "53:53/udp"};
  spec.volumes = {"/srv/data:/data:ro"};
  spec.limits = {250, 64 << 20, 20};
  const json body = create_request(spec);
  EXPECT_EQ(body["command"], json({"--port", "80"}));
  EXPECT_EQ(body["user"], "web");
  EXPECT_EQ(body["work_dir"], "/srv");
  EXPECT_EQ(body["portmappings"], json::parse(R"([
      {"host_ip": "127.0.0.1", "host_port": 8080, "container_port": 80, "protocol": "tcp"},
      {"host_ip": "", "host_port": 53, "container_port": 53, "protocol": "udp"}])"));
  EXPECT_EQ(body["mounts"], json::parse(R"([{"type": "bind", "source": "/srv/data",
      "destination": "/data", "options": ["ro", "rbind", "rslave"]}])"));
  EXPECT_EQ(body["resource_limits"],
            json::parse(R"({"memory": {"limit": 67108864, "swap": 67108864},
      "cpu": {"period": 100000, "quota": 25000}, "pids": {"limit": 20}})"));
}

TEST(PodmanApi, TheHostNameLastsAsLongAsTheData) {
  WorkloadSpec spec = nginx();
  const auto host_name = [&](InstanceId instance) {
    ContainerMark mark = kMark;
    mark.workload = "queue";
    mark.instance = instance;
    return json::parse(create_container(spec, mark, {{"MUSTER_INDEX", "0"}}, "", {}))["hostname"];
  };
  EXPECT_EQ(host_name(7), "queue-7");
  spec.volumes = {"/srv/queue:/data"};
  EXPECT_EQ(host_name(7), "queue-0");
  EXPECT_EQ(host_name(8), "queue-0");
  EXPECT_EQ(json::parse(create_container(spec, kMark, {{"MUSTER_NODE", "n2"}}, "", {}))["hostname"],
            kMark.workload + "-n2");
}

TEST(PodmanApi, ParsesTheContainerState) {
  const auto ended = read_container(R"({"Id": "1e0f", "State": {"Status": "exited", "Pid": 0,
      "ExitCode": 137, "OOMKilled": true}, "Config": {"StopSignal": 15, "Labels": null}})");
  ASSERT_TRUE(ended);
  EXPECT_TRUE(ended->has_ended());
  EXPECT_EQ(ended->exit_code, 137);
  EXPECT_TRUE(ended->oom_killed);
  EXPECT_EQ(ended->stop_signal, "15");
  EXPECT_EQ(ended->mark, ContainerMark{});
  const auto runs = read_container(R"({"Id": "1e0f", "State": {"Status": "running", "Pid": 9},
      "Config": {"StopSignal": "SIGQUIT"}})");
  ASSERT_TRUE(runs);
  EXPECT_FALSE(runs->has_ended());
  EXPECT_EQ(runs->pid, 9);
  EXPECT_EQ(runs->stop_signal, "SIGQUIT");
}

TEST(PodmanApi, SplitsTheNameOfAnImage) {
  for (const char* image : {"r.example:5000/shop", "r.example:5000/shop:latest"}) {
    EXPECT_EQ(repository_of(image), "r.example:5000/shop");
    EXPECT_TRUE(names_latest(image)) << image;
  }
  for (const char* image : {"shop:1.4", "shop@sha256:0a", "shop:latest@sha256:0a"}) {
    EXPECT_EQ(repository_of(image), "shop");
    EXPECT_FALSE(names_latest(image)) << image;
  }
}

TEST(PodmanApi, NoRegistryHasAnImageThatWasBuiltOnANode) {
  EXPECT_EQ(read_image(R"({"Digest": "sha256:0a", "RepoTags": ["localhost/shop:1"]})").digest, "");
  EXPECT_EQ(read_image(R"({"Digest": "sha256:0a", "RepoTags": ["localhost:5000/shop:1"]})").digest,
            "sha256:0a");
}

TEST(PodmanApi, RejectsMalformedResponses) {
  for (const char* odd :
       {"", "[", "null", "[]", "7", "{}", R"({"Id": 5})", R"({"Id": "a", "State": []})",
        R"({"Id": "a", "State": {"Status": 1.5}})"}) {
    EXPECT_FALSE(read_container(odd)) << odd;
    EXPECT_FALSE(read_exec(odd)) << odd;
    EXPECT_EQ(read_image(odd).architecture, "");
    EXPECT_FALSE(read_pull(odd)) << odd;
  }
  const auto wild = read_container(R"({"Id": "a", "State": {"Status": "running", "Pid": -5,
      "ExitCode": 99999999999}, "Config": {"Labels": {"muster.instance": "-1"}}})");
  ASSERT_TRUE(wild);
  EXPECT_EQ(wild->pid, 0);
  EXPECT_EQ(wild->exit_code, 1 << 16);
  EXPECT_EQ(wild->mark.instance, 0U);
  EXPECT_FALSE(read_containers("{}"));
}

TEST(PodmanApi, ListsTheContainersOfAnAgent) {
  EXPECT_EQ(own_containers_query("5f"),
            "all=true&filters=%7B%22label%22%3A%5B%22muster.agent%3D5f%22%5D%7D");
  const auto all = read_containers(R"([{"Id": "a", "Labels": {"muster.instance": "17"}},
      {"Id": "b", "Labels": null}, {"Names": ["c"]}])");
  ASSERT_TRUE(all);
  ASSERT_EQ(all->size(), 2U);
  EXPECT_EQ(all->at(0).instance, 17U);
  EXPECT_EQ(all->at(1).instance, 0U);
}

TEST(PodmanApi, DetectsAnImageForAnotherArchitecture) {
  EXPECT_TRUE(runs_on("amd64", "x86_64"));
  EXPECT_TRUE(runs_on("386", "x86_64"));
  EXPECT_TRUE(runs_on("arm64", "aarch64"));
  EXPECT_TRUE(runs_on("", "x86_64"));
  EXPECT_TRUE(runs_on("amd64", "a machine of tomorrow"));
  EXPECT_FALSE(runs_on("arm64", "x86_64"));
  EXPECT_FALSE(runs_on("amd64", "aarch64"));
}

TEST(PodmanApi, ClassifiesPullErrors) {
  EXPECT_TRUE(read_pull("{\"stream\":\"Trying\"}\n{\"images\":[\"0a\"],\"id\":\"0a\"}\n"));
  const Status refused = read_pull("{\"stream\":\"Trying\"}\n{\"error\":\"no such\\nthing\"}\n");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error(), (Error{Code::NotFound, "no such thing"}));
  EXPECT_EQ(read_pull("{\"stream\":\"Tryi").error().code, Code::Exhausted);
  for (const char* transient : {"pinging container registry r: dial tcp: lookup r: no such host",
                                "received unexpected HTTP status: 503 Service Unavailable"}) {
    EXPECT_EQ(pull_error(transient).code, Code::Exhausted) << transient;
  }
  EXPECT_EQ(pull_error("reading manifest 1 in r/web: manifest unknown").code, Code::NotFound);
}

TEST(PodmanApi, TheSameCauseGivesTheSameErrorText) {
  const std::string id = "1c25748d18a64f517fbb527db71895c442f23192a4b1bf18268f2f16b6cf753f";
  EXPECT_EQ(podman_error(500, R"({"message": "no workdir on container )" + id + R"("})"),
            "no workdir on container ID");
  EXPECT_EQ(podman_error(500, R"({"message": ")" + id + R"( is in use."})"), "ID is in use");
  EXPECT_EQ(podman_error(502, "<html>"), "podman answers 502");
}

TEST(PodmanApi, DescribesHowAContainerExited) {
  EXPECT_EQ(how_it_ended(0, 0).how, "exit 0");
  EXPECT_FALSE(how_it_ended(0, 0).failed);
  EXPECT_EQ(how_it_ended(3, 0).how, "exit 3");
  EXPECT_TRUE(how_it_ended(3, 0).failed);
  EXPECT_EQ(how_it_ended(0, 9).how, "signal 9");
  EXPECT_TRUE(how_it_ended(0, 9).failed);
  EXPECT_EQ(how_it_ended(137, 0).how, "exit 137 (as after signal 9)");
  EXPECT_EQ(how_it_ended(255, 0).how, "exit 255");
}

TEST(PodmanApi, DistinguishesTransientFromPermanentStartErrors) {
  EXPECT_EQ(start_error("listen tcp4 :80: bind: address already in use").code, Code::Exhausted);
  EXPECT_EQ(start_error("statfs /srv: no such file or directory").code, Code::InvalidArgument);
}

TEST(PodmanApi, ReadsTheLastLineOfExecOutput) {
  const std::string bytes = std::string("\1\0\0\0\0\0\0\4out\n", 12) +
                            std::string("\2\0\0\0\0\0\0\3err", 11) +
                            std::string("\1\0\0\0\0\0\0\3or\n", 11);
  for (std::size_t size = 1; size <= bytes.size(); ++size) {
    ExecOutput output;
    for (std::size_t at = 0; at < bytes.size(); at += size) output.append(bytes.substr(at, size));
    ASSERT_EQ(output.last_line(), "error") << "in pieces of " << size;
  }
}

TEST(PodmanApi, DetectsAnExecThatFailedToStart) {
  const std::string message =
      "Error: runc: exec failed: exec: \"/x\": no such file or directory: OCI runtime attempted to "
      "invoke a command that was not found\n";
  ExecOutput output;
  output.append(std::string("\2\0\0\0\0\0\0", 7) + static_cast<char>(message.size()) + message);
  output.append(std::string("\2\0\0\0\0\0\0\5reset", 13));
  EXPECT_EQ(output.refusal(), "Error: runc: exec failed: exec: \"/x\": no such file or directory");
  ExecOutput other;
  other.append(std::string("\1\0\0\0\0\0\0\6Error:", 14));
  EXPECT_EQ(other.refusal(), "");
}

TEST(PodmanApi, BuildsExecRequestsAndParsesTheResponses) {
  EXPECT_EQ(read_json(create_exec({"sh", "-c", "a b"}, {{"A", "b=c"}})),
            json::parse(R"({"Cmd": ["sh", "-c", "a b"], "Env": ["A=b=c"],
                            "AttachStdout": true, "AttachStderr": true})"));
  EXPECT_EQ(read_id(R"({"Id": "9c"})"), "9c");
  const auto ended = read_exec(R"({"Running": false, "Pid": 0, "ExitCode": 5})");
  ASSERT_TRUE(ended);
  EXPECT_EQ(ended->exit_code, 5);
}

}  // namespace
}  // namespace muster::workloads
