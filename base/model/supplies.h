// What does the coordinator tell agents of configuration, and what do they answer?
//
// Plain values that travel in frames (base/model/rpc.h) between agents of kConfigSince.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/cow_map.h"
#include "base/model/config_set.h"
#include "base/time.h"

namespace muster {

// What files of copies are made of: the content of a file, a secret in the clear, a key's value.
struct Supply {
  std::uint64_t stamp = 0;  // another one for other bytes under the same name
  Blob bytes{};
  TemplateNames names{};  // of a file
  bool operator==(const Supply& other) const {
    return stamp == other.stamp && same_bytes(bytes, other.bytes) && names == other.names;
  }
};
using Supplies = CowMap<std::string, Supply>;  // by the names below

[[nodiscard]] inline std::string supply_name(const Pin& pin) {
  if (pin.source != FileSource::Secret) return "file/" + pin.sha256;
  return "secret/" + pin.name + "/" + std::to_string(pin.version);
}
[[nodiscard]] inline std::string key_supply_name(const std::string& key) { return "key/" + key; }

struct RouteCertificate {
  bool exists = true;  // the masters have such a secret
  Blob pem{};          // with its key; null: it has not arrived
  bool operator==(const RouteCertificate&) const = default;
};
using RouteCertificates = std::map<std::string, RouteCertificate>;  // by the name of the secret

struct HeldSupply {
  std::string name;
  std::uint64_t stamp = 0;
  bool operator==(const HeldSupply&) const = default;
};

// What a copy needs comes before its assignment, and goes after it.
struct ConfigUpdate {
  Supplies changed{};
  std::vector<std::string> gone{};
  WallTime at{};  // when the coordinator knew of the change; 0: it is none
  bool operator==(const ConfigUpdate&) const = default;
};

// The version of kAgentsSet that an agent is to use.
struct AgentsConfig {
  std::uint64_t attempt = 0;  // Rollout::attempt; 0: it is a good one, and needs no trial
  std::uint64_t version = 0;  // 0: none
  std::map<std::string, std::string> files{};
  WallTime at{};  // of its step
  bool operator==(const AgentsConfig&) const = default;
};

enum class Verdict { Good, Trying, Failed };
[[nodiscard]] inline std::string_view to_text(Verdict verdict) {
  return verdict == Verdict::Good ? "good" : verdict == Verdict::Trying ? "trying" : "failed";
}

// What came of the last one.
struct AgentsReport {
  std::uint64_t attempt = 0;
  std::uint64_t version = 0;
  Verdict verdict = Verdict::Good;
  std::string why{};  // it failed
  bool operator==(const AgentsReport&) const = default;
};

}  // namespace muster
