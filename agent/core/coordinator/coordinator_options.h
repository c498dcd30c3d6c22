// The settings of the coordinator, and the effects that it requests from its master.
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
  // A node in the state fails after this time if no member has seen it since the coordinator took
  // over.
  Duration unseen_max = std::chrono::seconds(10);
  // For this long after the quorum is back, this master ignores the failures that it saw without a
  // quorum, because it may have been cut off itself. If the node's agent is registered, unseen_max
  // applies instead. The failure of a node whose heartbeats continue is also ignored for up to this
  // long.
  Duration doubt_max = std::chrono::seconds(5);
  // How long failures are ignored after this master was isolated from the other masters.
  Duration after_isolation = std::chrono::seconds(4);
  // The stream of a registered agent is closed after this much silence. Membership decides whether
  // the node has failed.
  Duration silence_max = std::chrono::seconds(3);
  // A live node is marked as cut off when its agent has not been registered for this long.
  Duration unheard_max = std::chrono::seconds(10);
  // The holder of a name counts as alive if it is heard this long after another agent claimed the
  // name. This is longer than a message is in transit.
  Duration contest_min = std::chrono::milliseconds(100);
  // The delay after a batch that consensus refused, for example because it is transferring
  // leadership or its log is full.
  Duration retry = std::chrono::milliseconds(100);
  // A node that has failed or left is removed from the state after this time; 0 means never.
  Duration forget_after = std::chrono::hours(72);
  // The delay after a batch with registrations, so that a thousand agents that reconnect at once
  // need only a few batches. Other batches have no delay: agents' reports are proposed immediately.
  Duration pause = std::chrono::milliseconds(10);
  // With these two settings, witnesses (witnesses.h) take as long to detect a failure as membership
  // does in a small cluster: one probe plus the shortest suspicion.
  Duration probe_interval = std::chrono::milliseconds(200);
  int witness_rounds = 4;
  Brakes brakes{};
  std::uint32_t decision_log_size = kDefaultDecisionLogSize;
  Duration own_lease = kDefaultLeaseDuration;  // lease of the coordinator's floating IP
  std::string own_ip{};  // the coordinator's floating IP; empty if it has none
  configuration::Vault vault{};
  bool sends_secrets = true;  // false if streams are unencrypted and could be overheard
  configuration::ReadLayers read_layers{};  // if unset, no version of kAgentsSet is accepted
  Zones zones{};                            // if unset, jobs can use only UTC
  AbortRecorder abort_recorder{};
};

struct ProposeBatch {  // Answered by on_batch_done() once every command is applied or has failed.
  std::uint64_t batch = 0;
  std::vector<Command> commands;
};
// Asks a quorum to confirm, after this moment, that this master leads. Answered by one
// on_confirmed().
struct ConfirmLead {};
using CoordinatorEffect = std::variant<SendFrame, CloseStream, ProposeBatch, ConfirmLead>;
using CoordinatorEffects = std::vector<CoordinatorEffect>;

}  // namespace muster::agent
