#include "agent/config/failover_config.h"

#include <utility>

#include "base/quantity.h"
#include "workloads/spec/failover_validation.h"

namespace muster::agent {

std::vector<Problem> failover_problems(const Config& config) {
  const FailoverConfig& failover = config.failover;
  std::vector<Problem> out;
  if (failover.coordinator_address != FloatingAddress{}) {
    out = workloads::address_problems("failover.coordinator_address", failover.coordinator_address);
  }
  for (const auto& [key, time] :
       {std::pair{"failover.brake_within", failover.brakes.within},
        std::pair{"failover.flaps_within", failover.brakes.flaps_within}}) {
    if (time >= std::chrono::seconds(1) && time <= std::chrono::hours(24)) continue;
    out.push_back({key, duration_text(time) + " is not between 1s and 24h"});
  }
  const auto absolute = [&](const std::string& key, const std::string& path) {
    if (path.starts_with('/') && one_line_text(path)) return;
    out.push_back({key, in_quotes(path) + " is not an absolute path"});
  };
  if (!failover.watchdog.empty()) absolute("failover.watchdog", failover.watchdog);
  for (const auto& [name, directory] : config.node.volumes) {
    if (!valid_name(name))
      out.push_back({"node.volumes." + name, in_quotes(name) + " is not a name"});
    absolute("node.volumes." + name, directory);
  }
  return out;
}

}  // namespace muster::agent
