// The config set and secret commands of state version 9 in the golden log (see golden_log.h).
#pragma once

#include <string>
#include <vector>

#include "base/model/command.h"

namespace muster::golden {

// `index` is the log index of the first command.
inline std::vector<CommandBody> configuration_examples(std::uint64_t index) {
  const auto value = [](const char* key, const char* bytes) {
    return EncryptedValue{key, std::make_shared<const std::string>(bytes)};
  };
  const auto site = [](const char* text, char digit) {
    return PutConfig{
        "site", {{"conf.d/a", text, std::string(64, digit), {{"limit"}, {"db"}, {"shop"}}}}, "why"};
  };
  NodeInfo node;
  node.name = "n21";
  node.state_version = 9;
  node.secret_keys = {"0a1b2c3d"};
  WorkloadSpec spec;
  spec.name = "site";
  spec.command = {"/bin/site"};
  spec.files = {{"a", {FileSource::Template, "site/conf.d/a", 0640, true}}};
  spec.secret_env = {{"DSN", "db"}};
  spec.on_file_change = {Reaction::Signal, "SIGHUP"};
  return {PutConfig{"agents", {{"all.yaml", "logs: {keep: 4}", std::string(64, 'a')}}},
          NodeUp{node},
          StepConfig{index, Stage::Canary, {"n21"}, "one node first"},
          SteerConfig{ConfigRolloutOrder::Pause},
          StepConfig{index, Stage::All, {}, "paused"},
          SteerConfig{ConfigRolloutOrder::Promote},
          StepConfig{index, Stage::All, {}, "it was promoted"},
          StepConfig{index, Stage::Reverted, {}, "n21 refuses it"},
          PutSecret{"db", value("0a1b2c3d", "sealed")},
          PutSecret{"db", value("0a1b2c3d", "again"), 1},
          Reencrypt{"db", 1, {}, value("4e5f6a7b", "too late")},
          site("one", 'b'),
          PutWorkload{spec},
          PlaceInstance{"site", 1, "n21", 0, "room"},
          site("two", 'c'),
          GrantTurn{12},
          PutConfig{.name = "site", .expected = 2, .like = 0},
          DeleteConfig{"site"},
          DeleteSecret{"db"},
          PutSecret{"other", value("", "clear")},
          DeleteSecret{"other"},
          DeleteConfig{"agents"}};
}

}  // namespace muster::golden
