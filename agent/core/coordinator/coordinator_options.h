// The settings of the coordinator, and what it asks of its master.
//
// Plain values.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "agent/core/coordinator/abort_breaker.h"
#include "agent/core/streams.h"
#include "base/model/brakes.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/time.h"
#include "base/time_zone.h"
#include "configuration/layers.h"
#include "configuration/vault.h"

namespace muster::agent {

struct CoordinatorOptions {
  // A node on record that nobody has seen since the coordinator took over has failed after this.
  Duration unseen_max = std::chrono::seconds(10);
  // Nor does a failure count for so long that this master saw while it had no quorum, and was
  // perhaps cut off itself; of a node whose agent is registered, for unseen_max. Nor one of a node
  // whose heartbeats go on.
  Duration doubt_max = std::chrono::seconds(5);
  // How long failures are ignored after this master was isolated from the other masters.
  Duration after_isolation = std::chrono::seconds(4);
  // A registered agent that says nothing for this long is cut off; membership judges the node.
  Duration silence_max = std::chrono::seconds(3);
  // A node on record that lives is cut off when its agent has not been registered for this.
  Duration unheard_max = std::chrono::seconds(10);
  // Who has a name lives if it is heard so long after another came for it: more than is on the way.
  Duration contest_min = std::chrono::milliseconds(100);
  // After a batch that consensus did not take (it is handing leadership over, its log is full).
  Duration retry = std::chrono::milliseconds(100);
  // A node that has been failed, or has left, for this long is taken off the record; 0: never.
  Duration forget_after = std::chrono::hours(72);
  // After a batch with registrations: a thousand agents that come back at once are a few batches,
  // not a thousand. Others wait for none: what agents report is told as it happens.
  Duration pause = std::chrono::milliseconds(10);
  // Witnesses take as long as membership does in a small cluster: a probe and the shortest
  // suspicion.
  Duration probe_interval = std::chrono::milliseconds(200);
  int witness_rounds = 4;
  Brakes brakes{};
  std::uint32_t decision_log_size = kDefaultDecisionLogSize;
  Duration own_lease = kLeaseUsual;  // of the coordinator's address
  std::string own_ip{};              // the coordinator's floating IP; empty: it has none
  configuration::Vault vault{};
  bool sends_secrets = true;                // false: streams are plain, and others may listen
  configuration::ReadLayers read_layers{};  // none: no version of kAgentsSet is taken
  Zones zones{};                            // none: jobs know only UTC
  AbortRecorder abort_recorder{};
};

struct ProposeBatch {  // answered by on_batch_done() once every command is applied or has failed
  std::uint64_t batch = 0;
  std::vector<Command> commands;
};
struct ConfirmLead {};  // by a quorum, from now on: answered by one on_confirmed()
using CoordinatorEffect = std::variant<SendFrame, CloseStream, ProposeBatch, ConfirmLead>;
using CoordinatorEffects = std::vector<CoordinatorEffect>;

}  // namespace muster::agent
