// Adds and removes masters, and hands leadership over: as an admin asks, or as the Electorate
// wants.
//
// A core; owned by Master. One change is under way at a time.
#pragma once

#include <optional>
#include <utility>

#include "agent/core/coordinator/coordinator.h"
#include "agent/core/electorate.h"
#include "agent/core/master/master_options.h"
#include "agent/core/master/proposals.h"
#include "failover/consensus/raft_engine.h"

namespace muster::agent {

class VoterChanges {
 public:
  struct Context {
    const ClusterState& state;
    failover::RaftEngine& engine;
    const Coordinator& coordinator;
  };
  using Finish = std::function<void(const Origin&, const Result<Outcome>&)>;

  // Pre: `electorate` outlives it.
  VoterChanges(NodeName self, Electorate& electorate, Emit emit, Finish finish)
      : self_(std::move(self)),
        electorate_(electorate),
        emit_(std::move(emit)),
        finish_(std::move(finish)) {}

  // It is finished once, now or later.
  void request(const Context& context, const Origin& origin, rpc::MasterChange change,
               const NodeName& name, Instant now);
  void look_again() { due_ = true; }
  // Takes the next step that is due. A command is to be proposed as OwnStep; on_own_step_done()
  // follows.
  [[nodiscard]] std::optional<CommandBody> step(const Context& context, WallTime wall, Instant now);
  void on_own_step_done(bool applied);

  // --- what the engine reports ---
  void on_change_done();
  void on_change_failed(Error error, bool leads);
  [[nodiscard]] bool is_handing_over() const { return handing_over_.has_value(); }  // on request
  void on_transfer_ended(const Result<NodeName>& leader);

 private:
  [[nodiscard]] Result<Outcome> add(const Context& context, const NodeName& name);
  void remove(const Context& context, const Origin& origin, const NodeName& name, Instant now);
  void hand_over(failover::RaftEngine& engine, const Origin& origin, const NodeName& name,
                 Instant now);

  NodeName self_;
  Electorate& electorate_;
  Emit emit_;
  Finish finish_;
  bool due_ = false;
  std::optional<Origin> changing_;                      // who waits for the step that is under way
  std::optional<std::pair<Origin, NodeName>> removal_;  // waits for a step of its own to end
  std::optional<std::pair<Origin, NodeName>> handing_over_;  // no name: to whoever is furthest
};

[[nodiscard]] tl::unexpected<Error> not_coordinator();

}  // namespace muster::agent
