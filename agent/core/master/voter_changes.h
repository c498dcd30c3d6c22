// Adds and removes masters and transfers leadership, at the request of an admin or as the
// Electorate decides.
//
// A core; owned by Master. One change is in progress at a time.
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

  // Pre: `electorate` outlives this object.
  VoterChanges(NodeName self, Electorate& electorate, Emit emit, Finish finish)
      : self_(std::move(self)),
        electorate_(electorate),
        emit_(std::move(emit)),
        finish_(std::move(finish)) {}

  // The Finish callback is called exactly once for each request, immediately or later.
  void request(const Context& context, const Origin& origin, rpc::MasterChange change,
               const NodeName& name, Instant now);
  void mark_due() { due_ = true; }
  // Takes the next step that is due. The caller must propose a returned command as OwnStep, and
  // then call on_own_step_done().
  [[nodiscard]] std::optional<CommandBody> step(const Context& context, WallTime wall, Instant now);
  void on_own_step_done(bool applied);

  // --- events from the Raft engine ---
  void on_change_done();
  void on_change_failed(Error error, bool leads);
  // True during a transfer that a client has requested.
  [[nodiscard]] bool is_handing_over() const { return handing_over_.has_value(); }
  void on_transfer_ended(const Result<NodeName>& leader);

 private:
  [[nodiscard]] Result<Outcome> add(const Context& context, const NodeName& name);
  void remove(const Context& context, const Origin& origin, const NodeName& name, Instant now);
  void hand_over(failover::RaftEngine& engine, const Origin& origin, const NodeName& name,
                 Instant now);

  [[nodiscard]] bool record_move(const Context& context, Instant now);  // false: none is due

  NodeName self_;
  Electorate& electorate_;
  Emit emit_;
  Finish finish_;
  bool due_ = false;
  std::optional<Origin> changing_;  // the origin that waits for the current change
  // a removal that waits for an OwnStep to finish
  std::optional<std::pair<Origin, NodeName>> removal_;
  // An empty name means the master whose log is furthest ahead.
  std::optional<std::pair<Origin, NodeName>> handing_over_;
};

[[nodiscard]] tl::unexpected<Error> not_coordinator();

}  // namespace muster::agent
