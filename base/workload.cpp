#include "base/workload.h"

namespace muster {
namespace {

constexpr std::uint32_t kAlways = 1;
constexpr std::uint32_t kWithDrivers = 5;

bool is_new(const std::optional<ProbeSpec>& probe) {
  return probe && (probe->kind == ProbeKind::Grpc || probe->termination_grace != Duration{0});
}

// Something of what came after the first release.
bool is_new(const WorkloadSpec& spec) {
  const auto& [name, replicas, on_every_node, driver, command, env, user, working_dir, port,
               resources, labels, constraints, restart, startup, liveness, readiness, stop_grace,
               limits, post_start, pre_stop, unit, dynamic_user, delegate, image, ports, volumes,
               prefetch] = spec;
  const auto& [when, initial, cap, attempts, interval, moves] = restart;
  return driver != "process" || attempts != 0 || interval != Duration{0} || moves != 0 || startup ||
         is_new(liveness) || is_new(readiness) || limits != Limits{} || !post_start.empty() ||
         !pre_stop.empty() || !unit.empty() || dynamic_user || delegate || !image.empty() ||
         !ports.empty() || !volumes.empty() || prefetch;
}

}  // namespace

std::uint32_t read_since(const WorkloadSpec& spec) { return is_new(spec) ? kWithDrivers : kAlways; }

}  // namespace muster
