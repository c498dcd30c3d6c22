#include "base/problem.h"
#include "base/quantity.h"
#include "failover/state/applying.h"
#include "failover/state/copies.h"
#include "failover/state/limits.h"

namespace muster::failover {

tl::unexpected<Error> no_node(const NodeName& name) {
  return fail(Code::NotFound,
              "no node is named " + in_quotes(name) + ": `muster nodes` lists those there are");
}

Applying::Said Applying::operator()(const CoordinatorElected& c) {
  const std::string before = state_.coordinator;
  state_.coordinator = c.node;
  state_.term = c.term;
  std::string text = c.node + " is coordinator in term " + std::to_string(c.term);
  if (!before.empty() && before != c.node) text += ", after " + before;
  if (!c.why.empty()) text += " (" + c.why + ")";
  event("coordinator-elected", "node/" + c.node, text);
  return text;
}

Applying::Said Applying::operator()(const NodeUp& c) {
  if (Status ok = enforces_limits() ? check_node_limit(state_, c.info.name) : Status(); !ok) {
    return tl::unexpected(ok.error());
  }
  const auto found = state_.nodes.find(c.info.name);
  const bool known = found != state_.nodes.end();
  const bool back = known && found->second.state != NodeState::Alive;
  NodeRecord& record = state_.nodes[c.info.name];
  record.info = c.info;
  if (!record.marks.labels.empty()) relabel(record, c.info.labels);
  record.cut_off = false;
  record.parting.reset();
  if (known && !back) return "node " + c.info.name + " registered again";
  record.state = NodeState::Alive;
  record.since = at_;
  const std::string text = c.info.name + (back ? " is back" : " joined") + " at " +
                           c.info.rpc.text() + ", version " + c.info.version;
  event("node-up", "node/" + c.info.name, text);
  return text;
}

Applying::Said Applying::operator()(const NodeSuspected& c) {
  event("node-suspected", "node/" + c.node, c.evidence);
  return c.node + " is suspected";
}

Applying::Said Applying::operator()(const NodeFailed& c) {
  return down(c.node, NodeState::Failed, "node-failed", c.node + " failed: " + c.evidence);
}

Applying::Said Applying::operator()(const NodeLeft& c) {
  return down(c.node, NodeState::Left, "node-left", c.node + " left by itself");
}

Applying::Said Applying::operator()(const NodeCutOff& c) {
  const ClusterState& state = state_;
  const auto found = state.nodes.find(c.node);
  if (found == state.nodes.end()) return no_node(c.node);
  if (found->second.cut_off == c.cut_off) return "this was said of " + c.node + " already";
  state_.nodes[c.node].cut_off = c.cut_off;
  const std::string text =
      c.cut_off ? c.node +
                      " is alive, and its agent is not registered with the coordinator: "
                      "nothing is placed there"
                : c.node + " is registered again";
  event(c.cut_off ? "node-cut-off" : "node-reachable", "node/" + c.node, text);
  return text;
}

Applying::Said Applying::operator()(const NodeParting& c) {
  const ClusterState& state = state_;
  const auto found = state.nodes.find(c.node);
  if (found == state.nodes.end()) return no_node(c.node);
  if (found->second.state != NodeState::Alive) {
    return fail(Code::Conflict, c.node + " is gone already");
  }
  if (found->second.parting == c.parting) return "this was said of " + c.node + " already";
  state_.nodes[c.node].parting = c.parting;
  const std::string text =
      c.parting.for_good()
          ? c.node + " is leaving: other nodes take its workloads over first"
          : "the agent of " + c.node +
                " restarts: its workloads run on, and it is expected back within " +
                duration_text(std::chrono::milliseconds(c.parting.return_within_ms));
  event(c.parting.for_good() ? "node-leaving" : "node-restarting", "node/" + c.node, text);
  return text;
}

Applying::Said Applying::operator()(const ForgetNode& c) {
  const ClusterState& state = state_;
  const auto found = state.nodes.find(c.node);
  if (found == state.nodes.end()) return no_node(c.node);
  if (found->second.state == NodeState::Alive) {
    return fail(Code::Conflict,
                c.node + " is alive: stop its agent first, it would register again");
  }
  if (state.masters.contains(c.node)) {
    return fail(Code::Conflict,
                c.node + " is a master: `muster masters remove " + c.node + "` first");
  }
  const std::string text =
      c.node + " is forgotten, it was " + std::string(to_text(found->second.state)) + on_behalf();
  state_.nodes.erase(c.node);
  event("node-forgotten", "node/" + c.node, text);
  return c.node + " is forgotten";
}

Applying::Said Applying::down(const NodeName& name, NodeState to, const char* kind,
                              const std::string& text) {
  const auto found = state_.nodes.find(name);
  if (found == state_.nodes.end()) {
    return fail(Code::NotFound, "no node is named \"" + name + "\"");
  }
  if (found->second.state == to) return name + " was " + std::string(to_text(to)) + " already";
  NodeRecord& record = state_.nodes[name];
  record.state = to;
  record.cut_off = false;
  record.parting.reset();
  record.since = at_;
  if (to == NodeState::Failed && version_ >= kFailoverSince)
    add_setback(record.setbacks, "it failed");
  // Its copies may still run there: they stay on record as lost until the node says otherwise.
  edit_placements(state_, placements_on(state_, name),
                  [](Placement& placement) { placement.lost = true; });
  event(kind, "node/" + name, text);
  return text;
}

Applying::Said Applying::operator()(const ClusterFormed& c) {
  if (Status ok = check_text("the cluster's id", c.id, kIdBytesMax); !ok) {
    return tl::unexpected(ok.error());
  }
  if (state_.id == c.id) return "the cluster was formed before";
  if (!state_.id.empty()) {
    return fail(Code::Conflict, "this cluster has the id " + state_.id + " and keeps it");
  }
  state_.id = c.id;
  event("cluster-formed", "cluster", "the cluster was formed, its id is " + c.id);
  return "the cluster is formed";
}

Applying::Said Applying::operator()(const SetMaster& c) {
  if (!valid_name(c.name)) {
    return fail(Code::InvalidArgument, quoted(c.name) + " is not a valid node name");
  }
  if (c.rpc.host.empty() || c.rpc.port == 0) {
    return fail(Code::InvalidArgument, "master " + c.name + " has no RPC address");
  }
  const ClusterState& state = state_;
  const auto known = state.masters.find(c.name);
  const bool fresh = known == state.masters.end();
  const MasterId id = c.id != 0 ? c.id : master_id(c.name);
  if (!fresh && known->second == MasterRecord{c.rpc, id}) {
    return "master " + c.name + " is on record already";
  }
  for (const auto& [name, master] : state.masters) {
    if (name == c.name) continue;
    if (master.id == id) {
      return fail(Code::Conflict, "the names " + name + " and " + c.name +
                                      " give the same consensus id: give the new master another");
    }
    if (master.rpc == c.rpc) {
      return fail(Code::Conflict, "master " + name + " has the address " + c.rpc.text() +
                                      ": remove it first, or give the new one another");
    }
  }
  if (fresh && state.masters.size() >= kMastersMax) {
    return fail(Code::Exhausted, "there are " + std::to_string(kMastersMax) +
                                     " masters, more are not allowed: remove one first");
  }
  state_.masters[c.name] = {c.rpc, id};
  const std::string text = "master " + c.name + " is at " + c.rpc.text();
  event("master-set", "node/" + c.name, text + on_behalf());
  return text;
}

Applying::Said Applying::operator()(const ForgetMaster& c) {
  if (!state_.masters.contains(c.name)) {
    return fail(Code::NotFound, "no master is named " + quoted(c.name) +
                                    ": `muster masters` lists those there are");
  }
  if (state_.masters.size() == 1) {
    return fail(Code::Conflict, c.name + " is the only master: add another first");
  }
  state_.masters.erase(c.name);
  const std::string text = c.name + " is not a master any more";
  event("master-forgotten", "node/" + c.name, text + on_behalf());
  return text;
}

}  // namespace muster::failover
