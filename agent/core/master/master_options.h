// The settings of a master.
//
// Plain values.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "agent/core/coordinator/coordinator_options.h"
#include "agent/core/credentials.h"
#include "agent/core/effects.h"
#include "agent/core/master/issuing.h"
#include "alerting/dispatcher.h"
#include "alerting/rules.h"
#include "api/view.h"
#include "base/ip_address.h"
#include "failover/consensus/raft_engine.h"

namespace muster::agent {

struct MasterOptions {
  failover::RaftOptions raft;
  CoordinatorOptions coordinator;
  // Has the alerting configuration from muster.yaml, which is used until another is applied.
  alerting::DeliveryOptions alerts;
  alerting::ReadConfig read_config{};  // if unset, no configuration can be parsed
  // alerting::excerpt_for_alert(). If unset, no worker reports the failure of the only master.
  std::function<Result<std::string>(std::string_view, const alerting::Labels&)> excerpt_config{};
  alerting::RuleOptions rules;
  // The founding masters, including this one. If this master is not listed, it joins an existing
  // cluster that has these masters.
  std::map<NodeName, Address> masters;
  bool secured = false;
  Sha256 sha256;
  alerting::WholeMatch
      whole_match{};  // For silences and routes. If unset, no regular expression matches.
  // As alerting::EvaluatorOptions::render, for rules on workloads.
  std::function<std::string(const std::string& text, const alerting::Labels& names)>
      render_annotation{};
  // If true, writes that arrive together are proposed together, at the next tick. They then share
  // the network and disk cost of one entry.
  bool gather = false;
  IssuingOptions issuing;
  // A disk counts as hanging once a write has waited for this long.
  Duration disk_patience = std::chrono::seconds(1);
  // After this long without a known leader, a master reports that the quorum is lost.
  Duration quorum_patience = std::chrono::seconds(3);
  // Set if this master knew no leader when it last ran. Empty if it knew one, or if that is
  // unknown.
  std::optional<Leaderless> leaderless{};
  WallTime last_ran{};  // the last sign of life of this node's previous agent; 0 if unknown
  // Shorter leases are refused, because membership needs this long to detect a failure.
  Duration lease_min{};
  std::optional<IpAddress> own_address{};  // the coordinator's floating IP; no workload may use it
  std::string own_interface{};             // the interface of `own_address`
  AbortHistory aborts{};
};

// Appends an effect to the master's effects, in the order of the calls.
using Emit = std::function<void(Effect)>;

}  // namespace muster::agent
