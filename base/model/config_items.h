// The configuration that the coordinator sends to agents, and the agents' replies.
//
// Plain values that are sent in frames (base/model/rpc.h) between agents.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/cow_map.h"
#include "base/model/config_set.h"
#include "base/time.h"

namespace muster {

// An input for the files of instances: the content of a file, a secret in plaintext, or the value
// of a key.
struct ConfigItem {
  std::uint64_t stamp = 0;  // changes when the bytes under this name change
  Blob bytes{};
  TemplateNames names{};  // only for a file
  bool operator==(const ConfigItem& other) const {
    return stamp == other.stamp && same_bytes(bytes, other.bytes) && names == other.names;
  }
};
// keyed by the results of the next two functions
using ConfigItems = CowMap<std::string, ConfigItem>;

[[nodiscard]] inline std::string config_item_name(const Pin& pin) {
  if (pin.source != FileSource::Secret) return "file/" + pin.sha256;
  return "secret/" + pin.name + "/" + std::to_string(pin.version);
}
[[nodiscard]] inline std::string key_item_name(const std::string& key) { return "key/" + key; }

struct RouteCertificate {
  bool exists = true;  // the masters have such a secret
  Blob pem{};          // certificate and key; null until they have arrived
  bool operator==(const RouteCertificate&) const = default;
};
using RouteCertificates = std::map<std::string, RouteCertificate>;  // keyed by secret name

struct HeldConfigItem {
  std::string name;
  std::uint64_t stamp = 0;
  bool operator==(const HeldConfigItem&) const = default;
};

// The items that an instance needs are sent before its assignment, and removed after the assignment
// is removed.
struct ConfigUpdate {
  ConfigItems changed{};
  std::vector<std::string> gone{};
  WallTime at{};  // when the coordinator learned of the change; 0: this is not a change
  bool operator==(const ConfigUpdate&) const = default;
};

// The version of kAgentsSet that an agent must use.
struct AgentsConfig {
  std::uint64_t attempt = 0;  // Rollout::attempt; 0: the version is known to be good
  std::uint64_t version = 0;  // 0: none
  std::map<std::string, std::string> files{};
  WallTime at{};  // time of the rollout step
  bool operator==(const AgentsConfig&) const = default;
};

enum class Verdict { Good, Trying, Failed };
[[nodiscard]] inline std::string_view to_text(Verdict verdict) {
  return verdict == Verdict::Good ? "good" : verdict == Verdict::Trying ? "trying" : "failed";
}

// The agent's result for the last AgentsConfig.
struct AgentsReport {
  std::uint64_t attempt = 0;
  std::uint64_t version = 0;
  Verdict verdict = Verdict::Good;
  std::string why{};  // why the version failed
  bool operator==(const AgentsReport&) const = default;
};

}  // namespace muster
