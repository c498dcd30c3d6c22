#include "agent/config/yaml_layers.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(Layers, LaterDocumentsWinAndTheNodesOwnFileWinsEvenWithADefaultValue) {
  Config own;
  own.node.name = "n1";
  own.node.zone = "a";
  own.written = R"({"log": {"level": "info"}})";
  const LayeredConfig merged =
      apply_layers(own, {0,
                         4,
                         {{"b.yaml",
                           "nodes: [zone == a]\nlogs: {keep: 6}\n---\n"
                           "nodes: [zone == a, node != n1]\nlogs: {keep: 7}"},
                          {"a.yaml", "logs: {keep: 5, max_bytes: 1MiB}\nlog: {level: debug}"}}})
          .value();
  std::map<std::string, std::string> shown;
  for (const Setting& one : merged.settings) {
    if (one.from != "default") shown[one.key] = one.value + " of " + one.from;
  }
  EXPECT_EQ(shown, (decltype(shown){{"log.level", "info of own file"},
                                    {"logs.keep", "6 of agents 4: b.yaml, document 1"},
                                    {"logs.max_bytes", "1MiB of agents 4: a.yaml"}}));
  EXPECT_EQ(merged.config.logs.keep, 6U);
}

TEST(Layers, ASettingThatIsNotSharedIsRefusedWithAdvice) {
  const auto layers =
      read_layers({{"a.yaml", "cluster: a\nmetrics:\n  textfile: {}\nalerts: {}\nunheard: 1"}});
  ASSERT_FALSE(layers);
  EXPECT_EQ(layers.error().text,
            "a.yaml:1:1: cluster: unknown key: must be equal on all nodes at once, so it cannot be "
            "rolled out in steps: write it in muster.yaml\n"
            "a.yaml:3:3: metrics.textfile: unknown key: belongs to each node: write it in the "
            "node's muster.yaml\n"
            "a.yaml:4:1: alerts: unknown key: use `muster alerts apply` to configure alerting on "
            "all masters\n"
            "a.yaml:5:1: unheard: unknown key, the keys here are log, logs, history, snapshots, "
            "metrics, nodes");
}

TEST(Layers, AnInvalidDocumentIsRefusedWithTheReason) {
  for (const auto& [text, reason] : std::initializer_list<std::pair<const char*, const char*>>{
           {"membership: {profile: wan}",
            "a.yaml:1:1: membership: unknown key: must be equal on all nodes"},
           {"log: {}\nlisten: {http_port: 1}",
            "a.yaml:2:1: listen: unknown key: belongs to each node"},
           {"metrics: {listen: '127.0.0.1:9100'}",
            "metrics.listen: unknown key: belongs to each node"},
           {"snapshots: {dir: /tmp}", "snapshots.dir: unknown key: belongs to each node"},
           {"log: {}\n---\nlog: {levle: info}", "a.yaml:3:7: log.levle: unknown key"},
           {"log: {level: loud}", "a.yaml:1:14: log.level: "},
           {"metrics: {enable: [none]}", "metrics.enable"},
           {"nodes: [zone]", "not a constraint"}}) {
    const auto layers = read_layers({{"a.yaml", text}});
    ASSERT_FALSE(layers) << text;
    EXPECT_NE(layers.error().text.find(reason), std::string::npos) << layers.error().text;
  }
}

}  // namespace
}  // namespace muster::agent
