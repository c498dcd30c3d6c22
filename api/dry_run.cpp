#include "api/dry_run.h"

#include <algorithm>
#include <utility>

#include "base/problem.h"
#include "failover/state/commands.h"

namespace muster::agent {
namespace {

constexpr const char* kCreated = "would be created";
constexpr const char* kChanged = "would change";
constexpr const char* kDeleted = "would be deleted";

ObjectChange no_change(const char* kind, std::string name) {
  return {.kind = kind, .name = std::move(name), .result = "would stay as it is", .changes = false};
}

std::uint64_t next_run_of(const ClusterState& state, const std::string& name) {
  const auto job = state.jobs.find(name);
  return job == state.jobs.end() ? JobRecord().next_run : job->second.next_run;
}

ObjectChange workload_change(const ClusterState& before, const ClusterState& after,
                             const std::string& name) {
  if (!before.workloads.contains(name)) return {"workload", name, kCreated};
  const WorkloadRecord& was = before.workloads.at(name);
  const WorkloadRecord& is = after.workloads.at(name);
  const bool runs_again = is.spec.job && next_run_of(after, name) != next_run_of(before, name);
  if (was.spec == is.spec && was.count == is.count) {
    if (was.revision == is.revision && !runs_again) return no_change("workload", name);
    return {"workload", name, "would be tried again", "", true, true};
  }
  const bool differs = !runs_the_same(was.spec, is.spec) || was.pins != is.pins;
  const char* effect = runs_again    ? "the job would run again"
                       : !differs    ? "nothing would restart"
                       : is.spec.job ? "its next run would use the new spec"
                                     : "its instances would be restarted";
  return {"workload", name, kChanged, effect, true, runs_again || (differs && !is.spec.job)};
}

ObjectChange check_change(const ClusterState& before, const ClusterState& after,
                          const std::string& name) {
  const auto was = before.checks.find(name);
  const CheckSpec& is = after.checks.at(name).spec;
  if (was != before.checks.end() && was->second.spec == is) return no_change("check", name);
  return {"check", name,
          is.registered                ? "would be registered"
          : was == before.checks.end() ? kCreated
                                       : kChanged};
}

ObjectChange service_change(const ClusterState& before, const ClusterState& after,
                            const Registration& service) {
  const std::string key = registration_key(service.node, service.id);
  if (before.registrations.contains(key) &&
      before.registrations.at(key) == after.registrations.at(key))
    return no_change("service", in_quotes(service.id));
  return {"service", in_quotes(service.id), "would be registered at " + service.node};
}

std::vector<ObjectChange> changes_between(const ClusterState& before, const ClusterState& after,
                                          const ApplyManifest& manifest) {
  std::vector<ObjectChange> all;
  all.reserve(manifest.size());
  for (const PutWorkload& put : manifest.workloads)
    all.push_back(workload_change(before, after, put.spec.name));
  for (const RegisterService& put : manifest.services) {
    all.push_back(service_change(before, after, put.service));
    for (const CheckSpec& check : put.checks) {
      if (after.checks.contains(check.name)) all.push_back(check_change(before, after, check.name));
    }
  }
  for (const PutCheck& put : manifest.checks)
    all.push_back(check_change(before, after, put.spec.name));
  after.workloads.changes_since(before.workloads, [&](const auto* was, const auto* is) {
    if (is == nullptr) all.push_back({"workload", was->first, kDeleted});
  });
  after.checks.changes_since(before.checks, [&](const auto* was, const auto* is) {
    if (is == nullptr) all.push_back({"check", was->first, kDeleted});
  });
  return all;
}

}  // namespace

Result<Outcome> dry_run(const ClusterState& state, Command command) {
  command.request.clear();  // an earlier answer says nothing about this state
  ClusterState copy = state;
  Result<Outcome> outcome = failover::apply(copy, state.index + 1, command);
  if (!outcome) return outcome;
  std::string text;
  for (const ObjectChange& one : changes_between(state, copy, get<ApplyManifest>(command.body))) {
    for (const std::string* part : {&one.kind, &one.name, &one.result, &one.effect})
      text.append(*part).append("\t");
    text.append(one.restarts ? "restarts\n" : one.changes ? "changes\n" : "\n");
  }
  return Outcome{.text = std::move(text), .index = state.index, .changed = outcome->changed};
}

std::vector<ObjectChange> changes_in(std::string_view outcome) {
  const auto take = [](std::string_view& text, char end) {
    const std::string_view part = text.substr(0, text.find(end));
    text.remove_prefix(std::min(text.size(), part.size() + 1));
    return part;
  };
  std::vector<ObjectChange> all;
  while (!outcome.empty()) {
    std::string_view line = take(outcome, '\n');
    ObjectChange& one = all.emplace_back();
    for (std::string* part : {&one.kind, &one.name, &one.result, &one.effect})
      *part = take(line, '\t');
    one.changes = !line.empty();
    one.restarts = line == "restarts";
  }
  return all;
}

}  // namespace muster::agent
