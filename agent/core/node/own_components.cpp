#include "agent/core/node/own_components.h"

#include <utility>

namespace muster::agent {
namespace {

// After this time, every configured component has been tried.
constexpr Duration kAllReportedAfter = std::chrono::seconds(30);

}  // namespace

bool OwnComponents::on(const ComponentChanged& event, WallTime now) {
  const auto [entry, is_new] =
      all_.try_emplace(event.component, ComponentFault{event.component, {}});
  ComponentFault& known = entry->second;
  if (known.trouble.empty()) known.since = now;
  return std::exchange(known.trouble, event.trouble) != event.trouble || is_new;
}

void OwnComponents::report(rpc::NodeHealth& health, Instant now) const {
  health.is_starting = now < started_ + kAllReportedAfter;
  for (const auto& [name, one] : all_) {
    if ((health.is_starting || !one.trouble.empty()) && health.components.size() < kComponentsMax)
      health.components.push_back({name, shortened(one.trouble)});
  }
}

}  // namespace muster::agent
