// Holds a master's replica of the cluster state.
//
// A core; owned by Master. A state that was shared with a reader never changes: it is copied before
// the next write.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <utility>

#include "api/command_kinds.h"
#include "base/copy_on_write.h"
#include "base/model/cluster_state.h"
#include "failover/state/commands.h"

namespace muster::agent {

class Replica {
 public:
  // valid until the next change
  [[nodiscard]] const ClusterState& state() const { return *state_; }
  [[nodiscard]] std::shared_ptr<const ClusterState> share() const { return state_; }
  // The number of applied commands, by kind.
  [[nodiscard]] const std::array<std::uint64_t, kCommandKinds>& commands() const {
    return commands_;
  }

  Result<Outcome> apply(std::uint64_t index, const Command& command) {
    ++commands_[command.body.index()];
    changed_ = changed_ || !leaves_plan(command.body);
    return failover::apply(unshare(state_), index, command);
  }
  void restore(ClusterState state) {
    unshare(state_) = std::move(state);
    changed_ = true;
  }

  // Makes the coordinator and the alerts examine the state again.
  void mark_changed() { changed_ = true; }
  [[nodiscard]] bool is_changed() const { return changed_; }
  [[nodiscard]] bool take_changed() { return std::exchange(changed_, false); }

 private:
  std::shared_ptr<ClusterState> state_ = std::make_shared<ClusterState>();
  std::array<std::uint64_t, kCommandKinds> commands_{};
  bool changed_ = false;
};

}  // namespace muster::agent
