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

}  // namespace
}  // namespace muster::agent
