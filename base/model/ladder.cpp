#include "base/model/ladder.h"

#include "base/quantity.h"

namespace muster {
namespace {

constexpr std::chrono::hours kLongest{24};  // of RestartSpec::cap: more is no agent's honest word
constexpr std::uint32_t kMovesOfUnits = 2;

}  // namespace

std::uint32_t moves_of(const WorkloadSpec& spec) {
  if (spec.on_every_node) return 0;
  const bool unsaid = spec.restart.attempts == 0 && spec.restart.moves == 0;
  return unsaid && !spec.unit.empty() ? kMovesOfUnits : spec.restart.moves;
}

GivenUp given_up(const WorkloadRecord& workload, const Placement& copy) {
  const RestartSpec& restart = workload.spec.restart;
  const std::uint32_t moves = moves_of(workload.spec);
  const bool failed = copy.status.phase == Phase::Done && copy.status.failed;
  // With `never` it failed for good, as its policy wants it.
  const bool climbs = (restart.attempts != 0 || moves != 0) && restart.when != RestartWhen::Never;
  if (!failed || !climbs || copy.wanted == Wanted::Stop || copy.revision != workload.revision) {
    return GivenUp::No;
  }
  return copy.given_up_on.size() < moves ? GivenUp::There : GivenUp::Everywhere;
}

GivenUp given_up(const ClusterState& state, const Placement& copy) {
  const auto workload = state.workloads.find(copy.workload);
  return workload == state.workloads.end() ? GivenUp::No : given_up(workload->second, copy);
}

std::string next_start_delay(const InstanceStatus& status) {
  const std::chrono::milliseconds wait = status.next_start - status.at;
  const bool said = status.next_start != WallTime{} && wait >= std::chrono::milliseconds(0);
  if (!said || wait > kLongest) return "";
  return duration_text(wait);
}

std::string next_start_text(const InstanceStatus& status) {
  const std::string delay = next_start_delay(status);
  return delay.empty() ? "" : ", next start after " + delay;
}

}  // namespace muster
