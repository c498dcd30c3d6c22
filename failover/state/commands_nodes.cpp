#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "failover/state/applying.h"
#include "failover/state/commands_checks.h"
#include "failover/state/commands_failover.h"
#include "failover/state/limits.h"

namespace muster::failover {
namespace {

Result<std::string> mark_down(Applying& applying, const NodeName& name, NodeState to,
                              const char* kind, const std::string& reason) {
  ClusterState& state = applying.state();
  const auto found = state.nodes.find(name);
  if (found == state.nodes.end()) {
    return fail(Code::NotFound, "no node is named \"" + name + "\"");
  }
  if (found->second.state == to) return name + " was " + std::string(to_text(to)) + " already";
  NodeRecord& record = state.nodes[name];
  record.state = to;
  record.conditions.clear();
  record.cut_off = false;
  record.shutdown_notice.reset();
  record.since = applying.at();
  if (to == NodeState::Failed && interim::counts_setbacks(applying.version()))
    add_setback(applying, record.setbacks, {.what = "it failed"});
  // Its copies may still run there: they stay on record as lost until the node says otherwise.
  edit_placements(state, placements_on(state, name),
                  [](Placement& placement) { placement.lost = true; });
  return applying.events().announce(kind, {"node", name}, {{"reason", reason}});
}

}  // namespace

tl::unexpected<Error> no_node(const NodeName& name) {
  return fail(Code::NotFound,
              "no node is named " + in_quotes(name) + ": `muster nodes` lists those there are");
}

Applying::Said Applying::operator()(const CoordinatorElected& c) {
  const std::string before = state_.coordinator;
  state_.coordinator = c.node;
  state_.term = c.term;
  if (state_.version >= kRelease0_13 && !before.empty() && c.leaderless > Duration{0})
    events_.add("quorum-lost", {}, {{"duration", duration_text(c.leaderless)}});
  return events_.announce("coordinator-elected", {"node", c.node},
                          {{"term", std::to_string(c.term)},
                           {"previous", before != c.node ? before : ""},
                           {"handed_over", c.handed_over ? "true" : ""},
                           {"reason", c.why}});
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
  record.shutdown_notice.reset();
  if (known && !back) return "node " + c.info.name + " registered again";
  if (back && keeps_conditions()) record.recovered_at = at_;
  record.state = NodeState::Alive;
  record.since = at_;
  return events_.announce(back ? "node-up.returned" : "node-up", {"node", c.info.name},
                          {{"address", c.info.rpc.text()}, {"version", c.info.version}});
}

Applying::Said Applying::operator()(const NodeSuspected& c) {
  events_.add("node-suspected", {"node", c.node}, {{"reason", c.evidence}});
  return c.node + " is suspected";
}

Applying::Said Applying::operator()(const NodeFailed& c) {
  return mark_down(*this, c.node, NodeState::Failed, "node-failed", c.evidence);
}

Applying::Said Applying::operator()(const NodeLeft& c) {
  return mark_down(*this, c.node, NodeState::Left, "node-left", "");
}

Applying::Said Applying::operator()(const NodeCutOff& c) {
  const ClusterState& state = state_;
  const auto found = state.nodes.find(c.node);
  if (found == state.nodes.end()) return no_node(c.node);
  if (found->second.cut_off == c.cut_off) return "this was said of " + c.node + " already";
  state_.nodes[c.node].cut_off = c.cut_off;
  return events_.announce(c.cut_off ? "node-cut-off" : "node-reachable", {"node", c.node});
}

Applying::Said Applying::operator()(const SetConditions& c) {
  NodeRecord* record = state_.nodes.edit(c.node);
  if (record == nullptr) return no_node(c.node);
  if (record->state != NodeState::Alive) return fail(Code::Conflict, c.node + " is gone");
  record->downloads = c.downloads;
  record->faults = c.faults;
  if (record->conditions == c.conditions) return "this was said of " + c.node + " already";
  if (record->conditions.empty()) record->unhealthy_since = at_;
  if (c.conditions.size() < record->conditions.size()) record->recovered_at = at_;
  record->conditions = c.conditions;
  return events_.announce(c.conditions.empty() ? "node-healthy" : "node-unhealthy",
                          {"node", c.node}, {{"reason", conditions_text(c.conditions)}});
}

Applying::Said Applying::operator()(const NodeShutdownNotice& c) {
  const ClusterState& state = state_;
  const auto found = state.nodes.find(c.node);
  if (found == state.nodes.end()) return no_node(c.node);
  if (found->second.state != NodeState::Alive) {
    return fail(Code::Conflict, c.node + " is gone already");
  }
  if (found->second.shutdown_notice == c.shutdown_notice)
    return "this was said of " + c.node + " already";
  state_.nodes[c.node].shutdown_notice = c.shutdown_notice;
  if (c.shutdown_notice.for_good()) return events_.announce("node-leaving", {"node", c.node});
  const std::chrono::milliseconds timeout(c.shutdown_notice.return_within_ms);
  return events_.announce("node-restarting", {"node", c.node},
                          {{"timeout", duration_text(timeout)}});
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
  events_.add("node-forgotten", {"node", c.node}, {{"state", to_text(found->second.state)}});
  erase_registrations_of(state_, c.node);
  state_.nodes.erase(c.node);
  return c.node + " is forgotten";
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
  events_.add("cluster-formed", {}, {{"id", c.id}});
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
  return events_.announce("master-set", {"node", c.name}, {{"address", c.rpc.text()}});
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
  return events_.announce("master-forgotten", {"node", c.name});
}

}  // namespace muster::failover
