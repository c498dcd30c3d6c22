// Tracks which node holds each floating IP, and closes this node's connections to an IP when the IP
// moves.
//
// A core; owned by Node.
#pragma once

#include <map>
#include <utility>

#include "agent/core/node/effect_queue.h"
#include "base/ip_address.h"
#include "base/model/rpc.h"

namespace muster::agent {

class FloatingIpHolders {
 public:
  // Pre: `effects` outlives this object.
  FloatingIpHolders(NodeName self, EffectQueue& effects)
      : self_(std::move(self)), effects_(effects) {}

  void on_holders(const rpc::AddressHolders& holders);
  // Call when the status of a local instance has changed. The coordinator does not report a move by
  // `withoutQuorum: takeover`, so this node records its own takeovers.
  void on_own_status(const WorkloadSpec& spec, const InstanceStatus& status);

 private:
  NodeName self_;
  EffectQueue& effects_;
  std::map<IpAddress, NodeName> holders_;
};

}  // namespace muster::agent
