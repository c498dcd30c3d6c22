#include "base/model/restart_escalation.h"

#include "base/quantity.h"

namespace muster {
namespace {

// The maximum of RestartSpec::cap. A longer delay in an agent's report is not plausible.
constexpr std::chrono::hours kLongest{24};
constexpr std::uint32_t kMovesOfUnits = 2;

}  // namespace

std::uint32_t moves_of(const WorkloadSpec& spec) {
  if (spec.on_every_node) return 0;
  const bool unset = spec.restart.attempts == 0 && spec.restart.moves == 0;
  return unset && !spec.unit.empty() ? kMovesOfUnits : spec.restart.moves;
}

GivenUp given_up(const WorkloadRecord& workload, const Placement& placement) {
  const RestartSpec& restart = workload.spec.restart;
  const std::uint32_t moves = moves_of(workload.spec);
  const bool failed = placement.status.phase == Phase::Done && placement.status.failed;
  // With `restart: never` a failure is final, as the policy demands.
  const bool escalates =
      (restart.attempts != 0 || moves != 0) && restart.when != RestartWhen::Never;
  if (!failed || !escalates || placement.wanted == Wanted::Stop ||
      placement.revision != workload.revision) {
    return GivenUp::No;
  }
  return placement.given_up_on.size() < moves ? GivenUp::There : GivenUp::Everywhere;
}

GivenUp given_up(const ClusterState& state, const Placement& placement) {
  const auto workload = state.workloads.find(placement.workload);
  return workload == state.workloads.end() ? GivenUp::No : given_up(workload->second, placement);
}

std::string next_start_delay(const InstanceStatus& status) {
  const std::chrono::milliseconds wait = status.next_start - status.at;
  const bool reported = status.next_start != WallTime{} && wait >= std::chrono::milliseconds(0);
  if (!reported || wait > kLongest) return "";
  return duration_text(wait);
}

std::string next_start_text(const InstanceStatus& status) {
  const std::string delay = next_start_delay(status);
  return delay.empty() ? "" : ", next start after " + delay;
}

}  // namespace muster
