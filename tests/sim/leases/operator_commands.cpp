#include "operator_commands.h"

#include <algorithm>
#include <utility>

namespace muster::sim {

using namespace std::chrono_literals;

NodeName OperatorCommands::entry() {
  if (NodeName leader = world_.coordinator(); !leader.empty()) return leader;
  const auto& names = world_.names();
  return names[static_cast<std::size_t>(rng_.below(names.size()))];
}

void OperatorCommands::write(CommandBody body) { world_.write(entry(), std::move(body)); }

void OperatorCommands::save_snapshot() { snapshot_ = *world_.state(); }

void OperatorCommands::carry_out(Operation operation, const NodeName& node) {
  const std::string& name = spec_.name;
  switch (operation) {
    case Operation::Apply: spec_.env["RELEASE"] += "+"; return write(PutWorkload{spec_});
    case Operation::Scale:
      if (spec_.exclusive) return write(ScaleWorkload{name, 1});
      spec_.replicas = spec_.replicas == 2 ? 3 : 2;
      if (spec_.group) spec_.group->standbys = spec_.replicas - 1;
      return write(PutWorkload{spec_});
    case Operation::Restart: return write(RestartWorkload{name});
    case Operation::Stop:
      write(StopWorkload{name});
      world_.run_for(rng_.below(2s));
      return write(PutWorkload{spec_});
    case Operation::Rollback: return write(SteerRollout{name, RolloutOrder::Revert, 1});
    case Operation::Unmanage: return write(ManageWorkload{name, false});
    case Operation::Acknowledge: return write(Acknowledge{name, ""});
    case Operation::ReleaseBrake: return write(ReleaseBrake{});
    case Operation::Rebalance: return write(Rebalance{});
    case Operation::TransferLead:
      world_.change_masters(entry(), rpc::MasterChange::Transfer, "");
      return;
    case Operation::RemoveMaster:
      removed_master_ = world_.coordinator() == "n3" ? "n2" : "n3";
      world_.change_masters(entry(), rpc::MasterChange::Remove, removed_master_);
      return;
    case Operation::Recover: return refound_cluster(false);
    case Operation::Restore: return refound_cluster(true);
    case Operation::Switch: return write(SwitchOver{name, node});
    case Operation::Cordon: return write(MaintainNode{node, Maintenance::Cordoned});
    case Operation::Drain: return write(MaintainNode{node, Maintenance::Draining, 3s});
    case Operation::Label: return write(MarkNode{node, {{"closed", "yes"}}});
    case Operation::RemoveNode: return write(RetireNode{node, "", 3s});
    case Operation::ReplaceNode: return write(RetireNode{node, world_.names().back(), 3s});
    case Operation::ForgetNode: return forget(node);
    case Operation::StopAgent: return world_.alive(node) ? world_.leave(node) : void();
    case Operation::RestartAgent:
      if (!world_.alive(node)) return world_.start(node);
      world_.restart(node);
      if (world_.run_until([&] { return !world_.alive(node); }, 4s)) world_.start(node);
      return;
  }
}

// As the manual instructs, a node on which an instance may be active is powered off first.
void OperatorCommands::forget(const NodeName& node) {
  const bool may_act = std::ranges::any_of(world_.processes_on(node), [&](const auto& one) {
    return one.second.promoted || !spec_.group;
  });
  if (may_act || rng_.chance(30)) world_.power_off(node);
  const auto has_failed = [&] {
    const NodeName leader = world_.coordinator();
    if (leader.empty()) return false;
    const auto& nodes = world_.node(leader).master()->state().nodes;
    return nodes.contains(node) && nodes.at(node).state != NodeState::Alive;
  };
  if (world_.run_until(has_failed, 2s) || may_act) write(ForgetNode{node});
}

void OperatorCommands::refound_cluster(bool from_snapshot) {
  for (const char* master : {"n1", "n2", "n3"}) world_.power_off(master);
  retired_ = {"n2", "n3"};
  world_.run_for(rng_.below(4s));
  world_.refound_cluster("n1", from_snapshot ? *snapshot_ : world_.state_on_disk("n1"));
}

void OperatorCommands::clean_up() {
  if (!removed_master_.empty()) {
    retired_.insert(removed_master_);
    const auto state = world_.state();
    if (state && !state->masters.contains(removed_master_))
      world_.power_off(std::exchange(removed_master_, {}));
  }
  for (const NodeName& node : world_.names()) {
    const bool stays_off = retired_.contains(node) && node != removed_master_;
    if (!world_.alive(node) && !stays_off) world_.start(node);
  }
  const auto state = world_.state();
  if (!state) return;
  for (const auto& [name, node] : state->nodes) {
    if (node.maintenance != Maintenance::None) write(MaintainNode{name, Maintenance::None});
    if (node.marks.labels.contains("closed")) write(MarkNode{name, {{"closed", ""}}});
  }
  if (state->brake) write(ReleaseBrake{});
  const auto record = state->workloads.find(spec_.name);
  if (record == state->workloads.end()) return write(PutWorkload{spec_});
  if (record->second.failed_release) write(Acknowledge{.workload = spec_.name, .node = {}});
  if (record->second.unmanaged) write(ManageWorkload{spec_.name, true});
  if (record->second.roll.pause != Pause::No) write(SteerRollout{spec_.name, RolloutOrder::Resume});
}

}  // namespace muster::sim
