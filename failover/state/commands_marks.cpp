// What the commands do by which admins shape the cluster: labels, taints, nodes that go, balance.
#include <algorithm>
#include <utility>

#include "base/quantity.h"
#include "failover/state/applying.h"

namespace muster::failover {
namespace {

constexpr Duration kKeepAfterMin = std::chrono::seconds(1);

// `node` with these changes; InvalidArgument or NotFound: they do not fit.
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

std::string changes_text(const MarkNode& c) {
  std::string text;
  const auto add = [&](const std::string& one) { text += (text.empty() ? "" : ", ") + one; };
  for (const auto& [key, value] : c.labels)
    add(value.empty() ? "no label " + key : ("label " + key).append("=").append(value));
  for (const Taint& taint : c.taints) add("taint " + to_text(taint));
  for (const Toleration& gone : c.untaints) add("no taint " + to_text(gone));
  return text;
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
  if (*next == known->second) return "node " + c.node + " is unchanged";
  state_.nodes[c.node] = std::move(*next);
  const std::string text = c.node + " has " + changes_text(c);
  event("node-changed", "node/" + c.node, text + on_behalf());
  return text;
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
    const auto heir = state.nodes.find(c.successor);
    if (heir == state.nodes.end()) return no_node(c.successor);
    const NodeRecord& node = heir->second;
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
  const std::string text =
      c.node + (removed ? " is being removed: drained, dismissed, revoked and forgotten"
                        : " hands its labels, taints and copies over to " + c.successor);
  event("node-changed", "node/" + c.node, text + on_behalf());
  return text;
}

void Applying::end_move() {
  if (Placement* copy = state_.placements.edit(state_.rebalancing->moving)) copy->moves_to.clear();
}

Applying::Said Applying::operator()(const Rebalance& c) {
  if (c.stop != state_.rebalancing.has_value())
    return c.stop ? "no rebalance is under way" : "a rebalance is under way";
  if (c.stop) {
    const auto moving = std::as_const(state_).placements.find(state_.rebalancing->moving);
    if (moving != state_.placements.end() && moving->second.wanted == Wanted::Run &&
        !moving->second.lost) {
      state_.placements.edit_if(
          [id = moving->first](const Placement& one) { return one.replaces == id; },
          [](Placement& replacement) { replacement.wanted = Wanted::Stop; });
    }
    return (*this)(StepRebalance{.why = "it was stopped" + on_behalf()});
  }
  state_.rebalancing.emplace();
  const std::string text = "copies are moved one at a time, while each move helps";
  event("rebalance-began", "cluster", text + on_behalf());
  return text;
}

Applying::Said Applying::operator()(const StepRebalance& c) {
  if (!state_.rebalancing) return fail(Code::Conflict, "no rebalance is under way");
  if (c.instance != 0 && !state_.placements.contains(c.instance)) return gone(c.instance);
  end_move();
  const std::uint32_t moves = state_.rebalancing->moves;
  if (c.instance == 0) {
    state_.rebalancing.reset();
    const std::string text = "the rebalance has ended after " + std::to_string(moves) +
                             (moves == 1 ? " move: " : " moves: ") + c.why;
    event("rebalance-ended", "cluster", text);
    return text;
  }
  state_.rebalancing = {moves + 1, c.instance, at_};
  Placement& copy = state_.placements[c.instance];
  copy.moves_to = c.to;
  const std::string text = about(copy) + " moves to " + c.to + ": " + c.why;
  event("instance-moving", subject(copy), text);
  return text;
}

Applying::Said Applying::operator()(const KeepMasters& c) {
  const auto [count, after] = c.kept;
  if (count != 0 && ((count != 3 && count != 5) || after < kKeepAfterMin)) {
    return fail(Code::InvalidArgument, "3 or 5 masters can be kept, after 1s or more; 0 ends it");
  }
  const std::string text = count == 0 ? "every node that is set up as a master is one"
                                      : std::to_string(count) +
                                            " masters are kept: one that has failed for " +
                                            duration_text(after) + " is replaced by a spare";
  const MastersKept kept = count == 0 ? MastersKept{} : c.kept;
  if (std::exchange(state_.masters_kept, kept) != kept)
    event("masters-kept", "cluster", text + on_behalf());
  return text;
}

}  // namespace muster::failover
