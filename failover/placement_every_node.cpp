// The part of Planning for workloads with `on: every node`.
#include <algorithm>
#include <utility>

#include "failover/feasibility.h"
#include "failover/placement_planning.h"

namespace muster::failover {

// Why a copy of an earlier revision goes on although its turn has come; empty: it does not.
std::string Planning::why_kept(const WorkloadRecord& record, const Copies& all,
                               const Placement& old) {
  const auto is_maintained = [&](const Placement& copy) {
    const auto node = before_.nodes.find(copy.node);
    return node != before_.nodes.end() && node->second.maintenance != Maintenance::None &&
           ever_fits(node->second, record.spec);
  };
  if (is_maintained(old)) {
    return instance_text(old) + " stays of an earlier revision: that node takes nothing new";
  }
  if (std::string why = why_not_yet(record.spec); !why.empty()) return why;
  const bool last = all.current.empty() &&
                    std::all_of(all.old.begin(), all.old.end(), [&](const Placement* other) {
                      return other == &old || is_maintained(*other);
                    });
  return last ? "" : why_spared(record, all, old);
}

// One copy on every node that may have one. A changed spec goes from node to node: the next old
// copy ends when every new one works. Old and new never run side by side on a node.
void Planning::cover_nodes(const WorkloadRecord& record) {
  const std::string& name = record.spec.name;
  std::vector<std::string> reasons;
  const Copies all = copies_of(record);
  const bool worked = all.stopping.empty() && all.proven() == all.current.size();
  const std::size_t decided = out_.commands.size();
  const std::string awaited = why_not_yet(record.spec);
  std::map<NodeName, Copies> by_node;
  for (const auto kind : {&Copies::current, &Copies::old, &Copies::stopping}) {
    for (const Placement* copy : all.*kind) (by_node[copy->node].*kind).push_back(copy);
  }
  std::string kept;
  for (const auto& [node, entry] : before_.nodes) {
    if (entry.state != NodeState::Alive) continue;
    Copies& here = by_node[node];
    const bool calm = worked && out_.commands.size() == decided;
    for (const Placement* old : here.old) {
      const bool useless = going_nowhere(*old) || done(*old);
      if (!calm && !useless) continue;
      std::string why = useless ? "" : why_kept(record, all, *old);
      if (why.empty()) {
        stop(*old, "spec changed");
      } else {
        kept = std::move(why);
      }
    }
    for (; here.current.size() > 1; here.current.pop_back()) {
      stop(*here.current.back(), "one copy a node");
    }
    if (!here.current.empty() || !here.stopping.empty()) continue;
    if (!here.old.empty()) {  // its end frees the place
      watch(record);
      continue;
    }
    const std::optional<std::string> why = occupancy_.why_not(entry, record.spec);
    if (!awaited.empty() && ever_fits(entry, record.spec)) {
      wait(record, awaited);
    } else if (!why) {
      decide(PlaceInstance{name, record.revision, node, 0, "one copy on every node"});
    } else if (!preempt(record, node)) {
      reasons.push_back(node + ": " + *why);
      if (ever_fits(entry, record.spec)) wait(record, reasons.back());
    }
  }
  if (!kept.empty()) {
    watch(record);
    wait(record, std::move(kept));
  }
  const Placements& placed = occupancy_.copies_of(name);
  const bool nowhere = !reasons.empty() && awaited.empty() &&
                       std::none_of(placed.begin(), placed.end(), [](const Placement* copy) {
                         return !copy->lost && copy->wanted == Wanted::Run;
                       });
  if (nowhere) return unplaceable(record, std::move(reasons));
  placeable(name);
}

}  // namespace muster::failover
