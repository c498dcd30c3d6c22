#include "tests/property/dry_run_check.h"

#include <set>
#include <string>

#include "api/dry_run.h"
#include "base/text.h"
#include "failover/state/commands.h"

namespace muster::property {
namespace {

// A single document is applied with a command of its own, but its dry run is a manifest too.
std::optional<ApplyManifest> manifest_of(const CommandBody& body) {
  if (const auto* manifest = get_if<ApplyManifest>(&body)) return *manifest;
  if (const auto* put = get_if<PutWorkload>(&body)) return ApplyManifest{.workloads = {*put}};
  if (const auto* put = get_if<PutCheck>(&body)) return ApplyManifest{.checks = {*put}};
  if (const auto* put = get_if<RegisterService>(&body)) return ApplyManifest{.services = {*put}};
  return std::nullopt;
}

// A service that waits because the range is full gets an IP that another one frees. That is no
// change of its workload, just as a waiting instance gets room that has become free.
bool only_gets_freed_ip(WorkloadRecord was, const WorkloadRecord& is) {
  if (is.address_number == 0 || is.address_number >= was.address_number) return false;
  was.address_number = is.address_number;
  return was == is;
}

std::set<std::string> changed_workloads(const ClusterState& before, const ClusterState& after) {
  std::set<std::string> names;
  const auto add = [&](const auto* was, const auto* is) {
    if (was == nullptr || is == nullptr || was->second != is->second)
      names.insert((was != nullptr ? was : is)->first);
  };
  after.workloads.changes_since(before.workloads, [&](const auto* was, const auto* is) {
    if (was == nullptr || is == nullptr || !only_gets_freed_ip(was->second, is->second))
      add(was, is);
  });
  after.jobs.changes_since(before.jobs, add);
  return names;
}

}  // namespace

Status check_dry_run(const ClusterState& state, Command command) {
  const std::optional<ApplyManifest> manifest = manifest_of(command.body);
  if (!manifest) return {};
  command.request.clear();
  ClusterState after = state;
  const Result<Outcome> real = failover::apply(after, state.index + 1, command);
  command.body = *manifest;
  const Result<Outcome> dry = agent::dry_run(state, command);
  if (dry.has_value() != real.has_value())
    return fail(Code::Internal, "only one of apply and its dry run is refused: " +
                                    (dry ? real.error() : dry.error()).text);
  if (!dry) return {};
  if (dry->changed != real->changed) return fail(Code::Internal, "`changed` differs: " + dry->text);
  std::set<std::string> announced;
  for (const agent::ObjectChange& one : agent::changes_in(dry->text)) {
    if (one.kind == "workload" && one.changes) announced.insert(one.name);
    const bool exists = one.kind == "workload" ? after.workloads.contains(one.name)
                                               : after.checks.contains(one.name);
    if (one.kind != "service" && exists == (one.result == "would be deleted"))
      return fail(Code::Internal, "the dry run is wrong about " + one.name + ": " + one.result);
  }
  const std::set<std::string> changed = changed_workloads(state, after);
  if (announced == changed) return {};
  return fail(Code::Internal, "apply changes " + join(changed, ", ") + " (" + real->text +
                                  "), but its dry run says: " + dry->text);
}

}  // namespace muster::property
