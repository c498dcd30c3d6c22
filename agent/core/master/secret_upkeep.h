// Keeps the secrets encrypted with the current key, and knows whether this master lacks a key.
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
  // Pre: `vault` outlives it.
  SecretUpkeep(const configuration::Vault& vault, Emit emit)
      : vault_(vault), emit_(std::move(emit)) {}

  void look_again() { due_ = true; }
  void on_applied(const CommandBody& body);
  // The next command, if one is due and this master `coordinates`. on_done() follows it.
  [[nodiscard]] std::optional<CommandBody> step(const ClusterState& state,
                                                const Electorate& electorate, bool coordinates);
  void on_done(bool applied);
  [[nodiscard]] const std::string& lacks_keys() const {
    return lacks_keys_;
  }  // configuration::lack_of()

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
