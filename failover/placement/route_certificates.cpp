#include "failover/placement/route_certificates.h"

#include <utility>

#include "failover/state/pins.h"

namespace muster::failover {

bool RouteCertificatePins::follow(const ClusterState& state) {
  bool may_differ = !users_.empty() && !state.secrets.shares_all_with(secrets_);
  state.workloads.changes_since(workloads_, [&](const auto* was, const auto* is) {
    if (is != nullptr) {
      for (const std::string& name : certificate_secrets_of(is->second.spec))
        may_differ = ++users_[name] == 1 || may_differ;
    }
    if (was == nullptr) return;
    for (const std::string& name : certificate_secrets_of(was->second.spec)) {
      if (--users_.at(name) != 0) continue;
      users_.erase(name);
      may_differ = true;
    }
  });
  workloads_ = state.workloads;
  secrets_ = state.secrets;
  if (!may_differ) return false;
  Pins pins;
  for (const auto& [name, count] : users_) pins.push_back(newest_secret(state, name));
  return std::exchange(pins_, pins) != pins;
}

}  // namespace muster::failover
