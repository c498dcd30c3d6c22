// Keeps the secrets encrypted with the current key, and detects when this master lacks a key.
//
// A core; owned by Master. It proposes one command at a time.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "agent/core/electorate.h"
#include "agent/core/master/master_options.h"
#include "configuration/vault.h"

namespace muster::agent {

class SecretUpkeep {
 public:
  // Pre: `vault` outlives this object.
  SecretUpkeep(const configuration::Vault& vault, Emit emit)
      : vault_(vault), emit_(std::move(emit)) {}

  void mark_due() { due_ = true; }
  void on_applied(const CommandBody& body);
  // Returns the next command, if one is due and this master `coordinates`. on_done() must follow.
  [[nodiscard]] std::optional<CommandBody> step(const ClusterState& state,
                                                const Electorate& electorate, bool coordinates);
  void on_done(bool applied);
  // Why this master's keys cannot decrypt the state; empty if they can.
  [[nodiscard]] const std::string& lacks_keys() const { return lacks_keys_; }

 private:
  [[nodiscard]] std::optional<CommandBody> next_upkeep(const ClusterState& state,
                                                       const Electorate& electorate) const;

  const configuration::Vault& vault_;
  Emit emit_;
  bool due_ = false;
  bool under_way_ = false;
  std::string lacks_keys_;
};

}  // namespace muster::agent
