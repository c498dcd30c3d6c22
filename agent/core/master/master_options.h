// The settings of a master.
//
// Plain values.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "agent/api/view.h"
#include "agent/core/coordinator/coordinator_options.h"
#include "agent/core/credentials.h"
#include "agent/core/effects.h"
#include "agent/core/master/issuing.h"
#include "alerting/dispatcher.h"
#include "alerting/rules.h"
#include "base/ip_address.h"
#include "failover/consensus/raft_engine.h"

namespace muster::agent {

struct MasterOptions {
  failover::RaftOptions raft;
  CoordinatorOptions coordinator;
  alerting::DeliveryOptions alerts;        // its document: of muster.yaml, until one is applied
  alerting::ReadDocument read_document{};  // none: none can be
  alerting::RuleOptions rules;
  // All with which the cluster begins, with this one. Without this one: it joins a cluster that
  // there is already, and these are masters of it.
  std::map<NodeName, Address> masters;
  bool secured = false;
  Sha256 sha256;
  alerting::WholeMatch
      whole_match{};  // for silences and routes; none: no regular expression matches
  // As alerting::EvaluatorOptions::render, for rules on workloads.
  std::function<std::string(const std::string& text, const alerting::Labels& names)>
      render_annotation{};
  // Writes that come at the same moment are proposed together, by the tick that deadline() then
  // asks for: one entry's cost of messages and of disk for all of them.
  bool gather = false;
  IssuingOptions issuing;
  // A leader whose disk fails for so long asks another master to lead.
  Duration disk_patience = std::chrono::seconds(1);
  // Without a known leader for so long, a master says that the quorum is lost.
  Duration quorum_patience = std::chrono::seconds(3);
  // It knew no leader when it ran last; nothing: it knew one, or what it knew is not known.
  std::optional<Leaderless> leaderless{};
  WallTime last_ran{};   // the last sign of this node's previous agent; 0: none is known
  Duration lease_min{};  // membership needs as long to notice a death: shorter leases are refused
  std::optional<IpAddress> own_address{};  // that the coordinator has: no workload gets it
  std::string own_interface{};             // of that
  AbortHistory aborts{};
};

// Adds an effect to those of the master, in the order of the calls.
using Emit = std::function<void(Effect)>;

}  // namespace muster::agent
