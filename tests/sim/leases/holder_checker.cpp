#include "holder_checker.h"

#include <algorithm>
#include <utility>

#include "base/model/instance_index.h"

namespace muster::sim {

std::optional<Holder> holder_of(const World& world, const WorkloadSpec& spec) {
  const bool by_address = !spec.exclusive && !spec.group;
  for (const NodeName& node :
       by_address ? world.holders_of(spec.floating_address->ip) : world.names()) {
    for (const auto& [pid, process] : world.processes_on(node)) {
      const bool acts = process.paused_since == kNever && (!spec.group || process.promoted);
      if (process.workload == spec.name && acts && !process.killed) return Holder{node, process};
    }
  }
  return std::nullopt;
}

void HolderChecker::watch(const WorkloadSpec& spec, Holder holder) {
  spec_ = spec;
  holder_ = std::move(holder);
}

bool HolderChecker::is_another_chosen() const {
  const NodeName leader = world_.coordinator();
  if (leader.empty()) return false;
  return std::ranges::any_of(
      placements_of(world_.node(leader).master()->state(), spec_.name), [&](const Placement* one) {
        return one->leased() && one->wanted == Wanted::Run && one->node != holder_->node;
      });
}

void HolderChecker::report_violation(const std::string& what) {
  world_.report({world_.now(),
                 "a member that was healthy and active throughout is not demoted",
                 "instance " + std::to_string(holder_->process.instance) + " of " + spec_.name +
                     " on " + holder_->node + " " + what,
                 {holder_->node, world_.coordinator()}});
  allow_demotion();
}

void HolderChecker::observe() {
  if (!holder_) return;
  const auto& processes = world_.processes_on(holder_->node);
  const auto found = processes.find(holder_->process.pid);
  if (found == processes.end()) return report_violation("has ended");
  const Process& process = found->second;
  if (!spec_.exclusive && !spec_.group) {
    const std::vector<NodeName> holders = world_.holders_of(spec_.floating_address->ip);
    if (holders == std::vector{holder_->node}) return;
    // When instances are cut off, any node whose ARP probe gets no answer may take the address. A
    // lost address is therefore a violation only if the masters chose another holder.
    const bool has = std::ranges::count(holders, holder_->node) != 0;
    return !has && is_another_chosen() ? report_violation("has lost its address")
                                       : allow_demotion();
  }
  if (is_another_chosen()) return report_violation("is replaced");
  if (spec_.group && !process.promoted) return report_violation("is demoted");
  if (process.paused_since != kNever || process.killed) allow_demotion();  // its lease has expired
}

void ReleaseChecker::on_hook(const NodeName& node, const agent::RunHook& hook, bool succeeds) {
  if (hook.spec.await_release != true) return;
  if (hook.hook == agent::Hook::Release || hook.hook == agent::Hook::LateRelease) {
    if (succeeds) attached_.erase(node);
  } else if (hook.hook == agent::Hook::Acquire && attached_.insert(node).second) {
    observe();
    if (attached_.size() > 1) {
      world_.report({world_.now(),
                     "a successor waits for onRelease",
                     node + " runs onAcquire",
                     {attached_.begin(), attached_.end()}});
    }
  }
}

void ReleaseChecker::observe() {
  const NodeName leader = attached_.empty() ? "" : world_.coordinator();
  if (leader.empty()) return;
  const ClusterState& state = world_.node(leader).master()->state();
  const auto record = state.workloads.find(workload_);
  if (record == state.workloads.end() || record->second.holder_unknown) return attached_.clear();
  std::erase_if(attached_, [&](const NodeName& name) {
    const auto node = state.nodes.find(name);
    return node == state.nodes.end() || node->second.state != NodeState::Alive ||
           node->second.cut_off;
  });
}

}  // namespace muster::sim
