// Applies all documents of a manifest atomically, and prunes the workloads and checks that it no
// longer lists.
#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "failover/state/applying.h"
#include "failover/state/check_relations.h"
#include "failover/state/workload_conflicts.h"
#include "failover/state/workload_index.h"

namespace muster::failover {
namespace {

struct Pruned {
  std::vector<StopWorkload> workloads;
  std::vector<DeleteCheck> checks;
};

// A check that belongs to a workload or to a registered service is deleted with its owner.
Pruned pruned_by(const ClusterState& state, const ApplyManifest& manifest) {
  Pruned pruned;
  if (!manifest.prune || manifest.size() == 0) return pruned;
  std::set<std::string_view> kept;
  for (const PutWorkload& put : manifest.workloads) kept.insert(put.spec.name);
  for (const auto& [name, record] : state.workloads) {
    if (manifest.prune->is_among(record.spec.labels) && !kept.contains(name))
      pruned.workloads.push_back({name});
  }
  kept.clear();
  for (const PutCheck& put : manifest.checks) kept.insert(put.spec.name);
  for (const auto& [name, record] : state.checks) {
    const CheckSpec& spec = record.spec;
    const bool has_owner = !spec.workload.empty() || spec.registered;
    if (!has_owner && manifest.prune->is_among(spec.labels) && !kept.contains(name))
      pruned.checks.push_back({name});
  }
  return pruned;
}

// Of two documents that conflict, the later one is reported.
Status check_workloads(const ClusterState& state, const ApplyManifest& manifest,
                       std::uint32_t version) {
  for (std::size_t i = manifest.workloads.size(); i-- > 0;) {
    if (Status ok = check_workload_conflicts(state, manifest.workloads[i].spec, version); !ok)
      return tl::unexpected(manifest.located(i, ok.error()));
  }
  return {};
}

Status check_relations(const ClusterState& before, const ClusterState& state,
                       const ApplyManifest& manifest, bool has_pruned) {
  std::set<std::string_view> validated;
  std::size_t document = manifest.size() - manifest.checks.size();
  for (const PutCheck& put : manifest.checks) {
    const Status ok = put.spec.depends_on.empty()
                          ? Status()
                          : check_dependencies_of(before, state, put.spec.name, validated);
    if (!ok) return tl::unexpected(manifest.located(document, ok.error()));
    ++document;
  }
  if (Status ok = has_pruned ? check_dependencies_exist(before, state) : Status(); !ok) return ok;
  const auto is_public = [](const auto& put) { return !put.spec.public_name.empty(); };
  const bool publishes = std::ranges::any_of(manifest.checks, is_public) ||
                         std::ranges::any_of(manifest.workloads, is_public);
  return publishes ? check_public_names(state) : Status();
}

// `before` is the state before the manifest. A file that was moved or forgotten must not delete
// what the other files still need.
Status check_pruned_is_unused(const ClusterState& before, const ClusterState& state,
                              const ApplyManifest& manifest, const Pruned& pruned) {
  std::set<std::string_view> names;
  std::map<std::string_view, std::string_view> services;  // with a workload that provided each
  for (const StopWorkload& one : pruned.workloads) {
    names.insert(one.name);
    const std::string_view service = service_of(before.workloads.at(one.name).spec);
    if (workloads_of_service(state, service).empty()) services.emplace(service, one.name);
  }
  for (std::size_t i = 0; i < manifest.workloads.size(); ++i) {
    const WorkloadSpec& spec = manifest.workloads[i].spec;
    const auto refuse = [&](const char* key, std::string_view needed) {
      const std::string text = std::string(key) + ": " + spec.name + " needs " +
                               std::string(needed) +
                               ", which would be pruned: add its file, or remove it from " + key;
      return tl::unexpected(manifest.located(i, {Code::Conflict, text + "; nothing was changed"}));
    };
    for (const std::string& name : spec.after) {
      if (names.contains(name)) return refuse("after", name);
    }
    for (const std::string& name : spec.uses) {
      if (services.contains(name)) return refuse("uses", services.at(name));
    }
  }
  return {};
}

// Sets WorkloadRecord::follows_pruned.
void order_after_pruned(const ClusterState& before, ClusterState& state,
                        const ApplyManifest& manifest, const Pruned& pruned) {
  const auto had_lease = [&](const StopWorkload& one) {
    return lease_of(before.workloads.at(one.name).spec) != Duration{0};
  };
  if (std::ranges::none_of(pruned.workloads, had_lease)) return;
  for (const PutWorkload& put : manifest.workloads) {
    if (lease_of(put.spec) != Duration{0} && !before.workloads.contains(put.spec.name))
      state.workloads[put.spec.name].follows_pruned = true;
  }
}

}  // namespace

// Conflicts between workloads are evaluated in the final state, so that two workloads can swap
// routes.
Applying::Said Applying::operator()(const ApplyManifest& c) {
  const Pruned pruned = pruned_by(state_, c);
  if (pruned.workloads.size() + pruned.checks.size() > kPrunedAtOnceMax) {
    return fail(Code::Exhausted, "more than " + std::to_string(kPrunedAtOnceMax) +
                                     " workloads and checks would be pruned: nothing was changed");
  }
  const ClusterState before = state_;
  std::string lines;
  std::size_t document = 0;
  bool all_unchanged = true;
  const auto apply_each = [&](const auto& commands, const auto& apply_one) -> Status {
    for (const auto& command : commands) {
      already_done_ = false;
      const Said said = apply_one(command);
      if (!said) return tl::unexpected(c.located(document, said.error()));
      index_workloads(state_);
      all_unchanged = all_unchanged && already_done_;
      lines.append(*said).append("\n");
      ++document;
    }
    return {};
  };
  const auto put = [this](const PutWorkload& command) { return put_workload(command); };
  const auto apply = [this](const auto& command) { return (*this)(command); };
  Status done = apply_each(c.workloads, put);
  if (done) done = apply_each(c.services, apply);
  if (done)
    done = apply_each(c.checks, [this](const PutCheck& one) { return put_check(one.spec); });
  if (done) done = apply_each(pruned.workloads, apply);
  if (done)
    done = apply_each(pruned.checks,
                      [this](const DeleteCheck& one) { return delete_check(one.name); });
  if (done) done = check_workloads(state_, c, version_);
  if (done) done = check_relations(before, state_, c, !pruned.checks.empty());
  const bool is_0_12 = state_.version >= kRelease0_12;
  if (done && is_0_12) done = check_pruned_is_unused(before, state_, c, pruned);
  if (!done) {
    state_ = before;
    return tl::unexpected(done.error());
  }
  if (is_0_12) order_after_pruned(before, state_, c, pruned);
  already_done_ = all_unchanged;
  return lines;
}

}  // namespace muster::failover
