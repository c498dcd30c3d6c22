#include "workloads/spec/container.h"

#include <functional>

#include <gtest/gtest.h>

namespace muster::workloads {
namespace {

TEST(PublishedPort, ParsesComposeSyntax) {
  EXPECT_EQ(parse_published_port("8080:80"), (PublishedPort{"", 8080, 80, false}));
  EXPECT_EQ(parse_published_port("127.0.0.1:8080:80"),
            (PublishedPort{"127.0.0.1", 8080, 80, false}));
  EXPECT_EQ(parse_published_port("53:5353/udp"), (PublishedPort{"", 53, 5353, true}));
  EXPECT_EQ(parse_published_port("10.0.0.1:1:65535/tcp"),
            (PublishedPort{"10.0.0.1", 1, 65535, false}));
  EXPECT_EQ(parse_published_port("[FD00::01]:53:53/udp"), (PublishedPort{"fd00::1", 53, 53, true}));
}

TEST(PublishedPort, RefusesInvalidText) {
  for (const char* text : {"",
                           "80",
                           ":80",
                           "80:",
                           "0:80",
                           "80:0",
                           "65536:80",
                           "80:80:80",
                           "a:80:80",
                           "1.2.3:80:80",
                           "1.2.3.256:80:80",
                           "1.2.3.4:5:80:80",
                           "80:80/sctp",
                           "80:80/",
                           " 80:80",
                           "80 :80",
                           "-1:80",
                           "80-81:80-81",
                           "+80:80",
                           "8080:80/tcp/udp"}) {
    const auto port = parse_published_port(text);
    ASSERT_FALSE(port) << text;
    EXPECT_NE(port.error().text.find("write \"8080:80\""), std::string::npos);
  }
}

TEST(Volume, ParsesComposeSyntax) {
  EXPECT_EQ(parse_volume("/srv/data:/data"), (Volume{"/srv/data", "/data", {}}));
  EXPECT_EQ(parse_volume("/srv/data:/data:ro"), (Volume{"/srv/data", "/data", {"ro"}}));
  EXPECT_EQ(parse_volume("/a b:/c:ro,Z"), (Volume{"/a b", "/c", {"ro", "Z"}}));
}

TEST(Volume, RefusesInvalidText) {
  for (const char* text : {"", "/data", "data:/data", "./data:/data", "/data:data", "/data:/",
                           "/a:/b:", "/a:/b:readonly", "/a:/b:ro:rw", "/a\n:/b", ":/b", "/a:"}) {
    EXPECT_FALSE(parse_volume(text)) << text;
  }
}

WorkloadSpec nginx() {
  WorkloadSpec spec;
  spec.name = "web";
  spec.driver = "podman";
  spec.image = "docker.io/library/nginx:1.27";
  return spec;
}

TEST(Container, PublishesTheWorkloadPortIfPortsIsEmpty) {
  WorkloadSpec spec = nginx();
  EXPECT_TRUE(published_ports(spec).empty());
  spec.port = 8080;
  EXPECT_EQ(published_ports(spec), (std::vector<PublishedPort>{{"", 8080, 8080, false}}));
  spec.ports = {"8080:80", "8443:443"};
  EXPECT_EQ(published_ports(spec),
            (std::vector<PublishedPort>{{"", 8080, 80, false}, {"", 8443, 443, false}}));
}

TEST(Container, TheMainPortIsTheFirstPublishedTcpPort) {
  EXPECT_EQ(first_port({}), 0);
  EXPECT_EQ(first_port({"nonsense"}), 0);
  EXPECT_EQ(first_port({"53:53/udp", "8080:80", "8443:443"}), 8080);
  EXPECT_EQ(first_port({"53:53/udp", "54:54/udp"}), 53);
}

TEST(Container, AValidSpecHasNoProblems) {
  WorkloadSpec spec = nginx();
  spec.port = 8080;
  spec.ports = {"8080:80", "8080:80/udp", "127.0.0.1:9000:9000"};
  spec.volumes = {"/srv/data:/data:ro"};
  EXPECT_TRUE(container_problems(spec).empty());
  for (const char* image : {"nginx", "localhost/bb:latest", "registry.example:5000/a/b_c:1.0",
                            "a@sha256:0a23606fdf922e9253f172da6996b38ad19a6f013d6d80a7ae9"}) {
    spec.image = image;
    EXPECT_TRUE(container_problems(spec).empty()) << image;
  }
}

TEST(Container, OtherDriversRefuseContainerKeys) {
  WorkloadSpec spec = nginx();
  spec.driver = "process";
  spec.ports = {"8080:80"};
  spec.volumes = {"/a:/b"};
  spec.prefetch = true;
  std::vector<std::string> keys;
  for (const Problem& problem : container_problems(spec)) {
    keys.push_back(problem.path);
    EXPECT_EQ(problem.what, "takes driver: podman");
  }
  EXPECT_EQ(keys, (std::vector<std::string>{"image", "ports", "volumes", "prefetch"}));
}

TEST(Container, NamesTheKeyOfEveryBadValue) {
  const std::pair<const char*, std::function<void(WorkloadSpec&)>> cases[] = {
      {"image", [](auto& s) { s.image = ""; }},
      {"image", [](auto& s) { s.image = "my image"; }},
      {"image", [](auto& s) { s.image = "nginx\n"; }},
      {"image", [](auto& s) { s.image = "-nginx"; }},
      {"image", [](auto& s) { s.image = "nginx:"; }},
      {"image", [](auto& s) { s.image = std::string(513, 'a'); }},
      {"ports[1]",
       [](auto& s) {
         s.ports = {"1:1", "two"};
       }},
      {"ports[1]",
       [](auto& s) {
         s.ports = {"1:1", "1:2"};
       }},
      {"ports", [](auto& s) { s.ports.assign(257, "1:1"); }},
      {"port", [](auto& s) { s.port = 80, s.ports = {"8080:80"}; }},
      {"volumes[0]", [](auto& s) { s.volumes = {"data"}; }},
      {"volumes", [](auto& s) { s.volumes.assign(257, "/a:/b"); }},
  };
  for (const auto& [path, change] : cases) {
    WorkloadSpec spec = nginx();
    change(spec);
    const auto found = container_problems(spec);
    ASSERT_EQ(found.size(), 1U) << path;
    EXPECT_EQ(found.front().path, path);
  }
}

}  // namespace
}  // namespace muster::workloads
