// What does a configuration mean to Node?
//
// Pure: every formula between what an operator writes and what the cores take is here.
#pragma once

#include <cstdint>
#include <string>

#include "agent/config/config.h"
#include "agent/core/node/node.h"

namespace muster::agent {

// What the machine and the moment add to a configuration.
struct Circumstances {
  Resources machine;  // what placement may give away when the configuration does not say
  std::string boot;   // random, of this process
  std::uint64_t seed = 0;
  std::vector<std::string> drivers{};  // NodeInfo::drivers
};

// Pre: problems(config) is empty.
[[nodiscard]] NodeOptions node_options(const Config& config, const Circumstances& here);

// What of it may change while the agent runs. Pre: likewise.
[[nodiscard]] SettingsChanged settings_of(const Config& config);

// "lan", or "lan, other than it in probe_interval and gossip_fanout", for people.
[[nodiscard]] std::string membership_text(const MembershipConfig& membership);

[[nodiscard]] discovery::Naming naming_of(const Config& config);

}  // namespace muster::agent
