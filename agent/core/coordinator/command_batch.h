// The commands that the coordinator proposes together.
//
// A core; lives for one step. Each command is applied to a scratch copy of the state, and kept only
// if it fits, so that later decisions see the earlier ones.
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
  // `written_for`: the version that all masters read. Pre: `leases` outlives it.
  CommandBatch(const ClusterState& state, WallTime at, std::uint32_t written_for,
               const failover::LeaseTable& leases, Instant now)
      : scratch_(state), at_(at), written_for_(written_for), leases_(leases), now_(now) {}

  void add(CommandBody body);
  void add_all(std::vector<CommandBody> bodies);
  [[nodiscard]] const ClusterState& scratch() const { return scratch_; }
  [[nodiscard]] WallTime at() const { return at_; }
  [[nodiscard]] std::uint32_t written_for() const { return written_for_; }
  [[nodiscard]] std::vector<Command> take() { return std::move(commands_); }
  [[nodiscard]] Instant again() const { return again_; }  // for what was too early

 private:
  bool is_too_early(const CommandBody& body);
  [[nodiscard]] Duration rest_of_promises(const Placement& copy) const;

  ClusterState scratch_;
  WallTime at_;
  std::uint32_t written_for_;
  const failover::LeaseTable& leases_;
  Instant now_;
  Instant again_ = kNever;
  std::vector<Command> commands_;
};

}  // namespace muster::agent
