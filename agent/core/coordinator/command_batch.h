// The commands that the coordinator proposes together.
//
// A core; lives for one step. Each command is applied to a scratch copy of the state, so that later
// decisions see the earlier ones. A command that fails there is dropped.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "failover/leases/lease_table.h"

namespace muster::agent {

class CommandBatch {
 public:
  // `written_for` is the version that all masters can read. Pre: `leases` outlives this object.
  CommandBatch(const ClusterState& state, WallTime at, std::uint32_t written_for,
               const failover::LeaseTable& leases, Instant now)
      : scratch_(state), at_(at), written_for_(written_for), leases_(leases), now_(now) {}

  void add(CommandBody body);
  void add_all(std::vector<CommandBody> bodies);
  [[nodiscard]] const ClusterState& scratch() const { return scratch_; }
  [[nodiscard]] WallTime at() const { return at_; }
  [[nodiscard]] std::vector<Command> take() { return std::move(commands_); }
  // When to retry the commands that were held back as too early.
  [[nodiscard]] Instant again() const { return again_; }

 private:
  bool is_too_early(const CommandBody& body);
  [[nodiscard]] Duration rest_of_promises(const Placement& placement) const;

  ClusterState scratch_;
  WallTime at_;
  std::uint32_t written_for_;
  const failover::LeaseTable& leases_;
  Instant now_;
  Instant again_ = kNever;
  std::vector<Command> commands_;
};

}  // namespace muster::agent
