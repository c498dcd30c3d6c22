// Applies the commands that set a workload's instance count independently of its spec: manual
// scaling and autoscaling.
#include "failover/state/commands_counts.h"

#include <algorithm>
#include <utility>

#include "failover/state/applying.h"
#include "failover/state/limits.h"

namespace muster::failover {
namespace {

std::uint32_t clamp_to_scale(const ScaleSpec& scale, std::uint32_t replicas) {
  return std::max(scale.min, std::min(replicas, scale.max));
}

}  // namespace

void recount(WorkloadRecord& record, const RevisionChange& change) {
  const WorkloadSpec& spec = change.spec;
  if (!spec.scale) {
    const bool written =
        change.cause == RevisionCause::Applied || change.cause == RevisionCause::Retried;
    if (written || record.spec.scale || !why_not_scalable(spec).empty()) record.count.reset();
    return;
  }
  if (record.spec.scale && record.count && record.count->pinned) return;
  const bool counted = !record.spec.name.empty() && why_not_scalable(record.spec).empty();
  record.count =
      ReplicaCount{clamp_to_scale(*spec.scale, counted ? record.replicas() : spec.replicas)};
}

std::string set_count(Applying& applying, WorkloadRecord& record, ReplicaCount count,
                      const std::string& why) {
  const std::uint32_t before = record.replicas();
  if (before == 0 && record.roll.open()) record.roll.progress_at = applying.at();
  const std::string count_text = std::to_string(count.replicas);
  const std::string previous = before == count.replicas ? "" : std::to_string(before);
  const EventWriter::Fields fields{{"count", count_text}, {"previous", previous}, {"reason", why}};
  const EventSubject subject{"workload", record.spec.name};
  if (std::exchange(record.count, count) != count) applying.events().add("scaled", subject, fields);
  return applying.unchanged(EventWriter::answer("scaled", subject, fields));
}

Applying::Said Applying::operator()(const ScaleWorkload& c) {
  WorkloadRecord* record = state_.workloads.edit(c.workload);
  if (record == nullptr) return no_workload(c.workload);
  const WorkloadSpec& spec = record->spec;
  if (const std::string_view why = why_not_scalable(spec); !why.empty()) {
    return fail(Code::Conflict, c.workload + " cannot be scaled: " + std::string(why));
  }
  if (!c.replicas) {
    if (!spec.scale) return fail(Code::Conflict, c.workload + " has no `scale:` in its file");
    return set_count(*this, *record, {clamp_to_scale(*spec.scale, record->replicas())},
                     "its autoscaler counts");
  }
  if (*c.replicas > kWorkloadInstancesMax) {
    return fail(Code::InvalidArgument,
                "a workload has at most " + std::to_string(kWorkloadInstancesMax) + " copies");
  }
  if (enforces_limits()) {
    const Status ok = check_workload_limits(state_, spec, *c.replicas);
    if (!ok) return tl::unexpected(ok.error());
  }
  return set_count(*this, *record, {*c.replicas, true},
                   spec.scale ? "so it stays until `muster scale " + c.workload + " auto`"
                              : "so it stays until it is applied again");
}

Applying::Said Applying::operator()(const Autoscale& c) {
  const auto found = std::as_const(state_).workloads.find(c.workload);
  if (found == state_.workloads.end()) return no_workload(c.workload);
  const WorkloadRecord& known = found->second;
  if (!known.spec.scale || known.count != ReplicaCount{c.from} ||
      clamp_to_scale(*known.spec.scale, c.to) != c.to) {
    return fail(Code::Conflict, "workload " + c.workload + " changed since it was counted");
  }
  if (c.from != c.to) return set_count(*this, state_.workloads[c.workload], {c.to}, c.why);
  return events_.announce("scale-held", {"workload", c.workload}, {{"reason", c.why}});
}

}  // namespace muster::failover
