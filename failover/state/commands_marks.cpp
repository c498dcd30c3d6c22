// Applies the admin commands for labels, taints, removing and replacing nodes, rebalancing, and the
// number of masters.
#include <algorithm>
#include <utility>

#include "base/quantity.h"
#include "failover/state/applying.h"

namespace muster::failover {
namespace {

constexpr Duration kKeepAfterMin = std::chrono::seconds(1);

// Returns `node` with these changes. Fails with InvalidArgument or NotFound if they cannot be
// applied.
Result<NodeRecord> marked(NodeRecord node, const MarkNode& c) {
  auto own = node.own_labels();
  NodeMarks& marks = node.marks;
  for (const auto& [key, value] : c.labels) {
    if (value.empty() && !own.contains(key)) {
      marks.labels.erase(key);
    } else {
      marks.labels[key] = value;
    }
  }
  for (const Toleration& gone : c.untaints) {
    if (std::erase_if(marks.taints, [&](const Taint& one) { return gone.covers(one); }) == 0)
      return fail(Code::NotFound, c.node + " has no taint " + to_text(gone));
  }
  for (const Taint& taint : c.taints) {
    const auto same = std::find_if(marks.taints.begin(), marks.taints.end(), [&](const Taint& one) {
      return one.key == taint.key && one.effect == taint.effect;
    });
    (same == marks.taints.end() ? marks.taints.emplace_back() : *same) = taint;
  }
  if (marks.labels.size() > kMarksMax || marks.taints.size() > kMarksMax) {
    return fail(Code::InvalidArgument, "a node is given at most " + std::to_string(kMarksMax) +
                                           " labels, and as many taints");
  }
  relabel(node, std::move(own));
  return node;
}

std::string actor_text(const Actor& by) {
  if (!by.somebody()) return {};
  return " by " + (by.name.empty() ? "somebody" : by.name) +
         (by.address.empty() ? "" : " from " + by.address);
}

std::string changes_text(const MarkNode& c, const std::map<std::string, std::string>& replaced) {
  std::string text;
  const auto add = [&](const std::string& one) { text += (text.empty() ? "" : ", ") + one; };
  for (const auto& [key, value] : c.labels) {
    add(value.empty() ? "no label " + key : ("label " + key).append("=").append(value));
    const auto before = replaced.find(key);
    if (before != replaced.end() && before->second != value)
      text.append(" (was ").append(key).append("=").append(before->second).append(")");
  }
  for (const Taint& taint : c.taints) add("taint " + to_text(taint));
  for (const Toleration& gone : c.untaints) add("no taint " + to_text(gone));
  return text;
}

void end_rebalance_move(ClusterState& state) {
  if (Placement* placement = state.placements.edit(state.rebalancing->moving))
    placement->moves_to.clear();
}

std::string end_rebalance(Applying& applying, std::string_view key, const std::string& why,
                          bool balanced) {
  ClusterState& state = applying.state();
  end_rebalance_move(state);
  const std::uint32_t moves = std::exchange(state.rebalancing, std::nullopt)->moves;
  return applying.events().announce(
      key, {},
      {{"moves", std::to_string(moves)}, {"reason", why}, {"balanced", balanced ? "true" : ""}});
}

}  // namespace

void relabel(NodeRecord& node, std::map<std::string, std::string> own) {
  node.info.labels = own;
  for (const auto& [key, value] : node.marks.labels) {
    if (value.empty()) {
      node.info.labels.erase(key);
    } else {
      node.info.labels[key] = value;
    }
  }
  if (node.marks.labels.empty()) own.clear();
  node.marks.own_labels = std::move(own);
}

Applying::Said Applying::operator()(const MarkNode& c) {
  const auto known = std::as_const(state_).nodes.find(c.node);
  if (known == state_.nodes.end()) return no_node(c.node);
  Result<NodeRecord> next = marked(known->second, c);
  if (!next) return tl::unexpected(next.error());
  if (*next == known->second) return unchanged("node " + c.node + " is unchanged");
  NodeRecord before = std::exchange(state_.nodes[c.node], std::move(*next));
  if (state_.version < kRelease0_12) before.info.labels.clear();
  return events_.announce("node-changed", {"node", c.node},
                          {{"changes", changes_text(c, before.info.labels)}});
}

Applying::Said Applying::operator()(const RetireNode& c) {
  const ClusterState& state = state_;
  if (!state.nodes.contains(c.node)) return no_node(c.node);
  const bool removed = c.successor.empty();
  if (removed && state.masters.contains(c.node)) {
    return fail(Code::Conflict,
                c.node + " is a master: `muster masters remove " + c.node + "` first");
  }
  const NodeRecord& old = state.nodes.at(c.node);
  const MarkNode inherited{c.successor, old.info.labels, old.marks.taints};
  if (!removed) {
    const auto successor = state.nodes.find(c.successor);
    if (successor == state.nodes.end()) return no_node(c.successor);
    const NodeRecord& node = successor->second;
    if (c.successor == c.node || node.state != NodeState::Alive ||
        node.maintenance != Maintenance::None) {
      return fail(Code::Conflict,
                  c.successor + " is not another node that is alive and takes copies");
    }
    if (const auto fits = marked(node, inherited); !fits) return tl::unexpected(fits.error());
  }
  if (Said drains = (*this)(MaintainNode{c.node, Maintenance::Draining, c.deadline}); !drains)
    return drains;
  if (!removed) CHECK((*this)(inherited).has_value());
  NodeMarks& marks = state_.nodes[c.node].marks;
  if (!removed) marks.successor = c.successor;
  marks.removed = marks.removed || removed;
  return events_.announce(removed ? "node-changed.removed" : "node-changed.replaced",
                          {"node", c.node}, {{"successor", c.successor}});
}

Applying::Said Applying::operator()(const Rebalance& c) {
  if (c.stop != state_.rebalancing.has_value())
    return unchanged(c.stop ? "no rebalance is under way" : "a rebalance is under way");
  if (c.stop) {
    const auto moving = std::as_const(state_).placements.find(state_.rebalancing->moving);
    if (moving != state_.placements.end() && moving->second.wanted == Wanted::Run &&
        !moving->second.lost) {
      state_.placements.edit_if(
          [id = moving->first](const Placement& one) { return one.replaces == id; },
          [this](Placement& replacement) { end_instance(replacement, Cause::Surplus); });
    }
    return end_rebalance(*this, "rebalance-ended.stopped", "", false) + actor_text(by_);
  }
  state_.rebalancing.emplace();
  return events_.announce("rebalance-began", {});
}

Applying::Said Applying::operator()(const StepRebalance& c) {
  if (!state_.rebalancing) return fail(Code::Conflict, "no rebalance is under way");
  if (c.instance != 0 && !state_.placements.contains(c.instance)) return gone(c.instance);
  if (c.instance == 0) return end_rebalance(*this, "rebalance-ended", c.why, c.balanced);
  end_rebalance_move(state_);
  state_.rebalancing = {state_.rebalancing->moves + 1, c.instance, at_};
  Placement& placement = state_.placements[c.instance];
  placement.moves_to = c.to;
  return events_.announce("instance-moving", placement, {{"target", c.to}, {"reason", c.why}});
}

Applying::Said Applying::operator()(const KeepMasters& c) {
  const auto [count, after] = c.kept;
  if (count != 0 && ((count != 3 && count != 5) || after < kKeepAfterMin)) {
    return fail(Code::InvalidArgument, "3 or 5 masters can be kept, after 1s or more; 0 ends it");
  }
  const MastersKept kept = count == 0 ? MastersKept{} : c.kept;
  const char* key = count == 0 ? "masters-kept.off" : "masters-kept";
  const std::string masters = std::to_string(count);
  const std::string timeout = count == 0 ? "" : duration_text(after);
  const EventWriter::Fields fields{{"count", masters}, {"timeout", timeout}};
  if (std::exchange(state_.masters_kept, kept) != kept) events_.add(key, {}, fields);
  return unchanged(EventWriter::answer(key, {}, fields));
}

}  // namespace muster::failover
