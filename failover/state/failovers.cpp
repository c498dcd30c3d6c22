#include "failover/state/failovers.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace muster::failover {
namespace {

// A suspicion or an election belongs to a failure if it happened within this time of the failure.
constexpr std::chrono::minutes kBelongsWithin{2};

bool are_near(const Decision* one, const Decision& other) {
  return one != nullptr && std::chrono::abs(one->event.at - other.event.at) <= kBelongsWithin;
}

// Builds the list of failovers from decisions, which it reads oldest first.
class FailoverBuilder {
 public:
  using Iterator = CowList<Decision>::const_iterator;
  FailoverBuilder(const ClusterState& state, Iterator from) : state_(state) {
    for (; from != state.decisions.end(); ++from) {
      const EventRecord& event = from->event;
      if (event.kind == "instance-stopped") ended_on_[event.instance()] = event.node();
    }
  }

  void take(const Decision& one) {
    const EventRecord& event = one.event;
    if (event.subject.starts_with("node/")) return handle_node_event(one, event.node());
    if (down_.empty() && pending_.empty()) return;
    if (event.kind == "placed") {
      const InstanceId lost = event.field("replaced_gave_up").empty() ? event.replaces() : 0;
      replaced_.insert(lost);
      return begin(one, lost, node_of_instance(lost));
    }
    const NodeName lost_node = event.kind == "activated" ? event.field("lost_node") : "";
    if (!lost_node.empty()) return begin(one, event.replaces(), lost_node);
    if (!event.subject.starts_with("instance/")) return;
    for (auto [at, end] = pending_.equal_range(event.instance()); at != end;) {
      Takeover& takeover = takeover_at(at->second);
      const bool member = takeover.placed->event.kind == "activated";
      if (takeover.started == nullptr &&
          event.kind == (member ? "member-promoting" : "instance-starting"))
        takeover.started = &one;
      if (event.kind == (member ? "member-active" : "instance-ready")) takeover.ready = &one;
      at = takeover.ready != nullptr ? pending_.erase(at) : std::next(at);
    }
  }

  // Called after the last decision.
  void count_waiting() {
    std::map<std::string_view, std::uint32_t> covered;
    for (const auto& [id, placement] : state_.placements)
      covered[placement.workload] += !placement.lost && placement.wanted == Wanted::Run;
    for (const auto& [id, placement] : state_.placements) {
      if (!placement.lost || placement.status.phase == Phase::Done || replaced_.contains(id))
        continue;
      const auto down = down_.find(placement.node);
      const auto record = state_.workloads.find(placement.workload);
      if (down == down_.end() || record == state_.workloads.end()) continue;
      const WorkloadSpec& spec = record->second.spec;
      if (!spec.on_every_node && !spec.job &&
          covered[placement.workload]++ < record->second.replicas())
        ++all[down->second].waiting;
    }
  }

  std::vector<Failover> all;

 private:
  void handle_node_event(const Decision& one, const NodeName& node) {
    const std::string& kind = one.event.kind;
    if (kind == "node-suspected") {
      suspected_[node] = &one;
    } else if (kind == "node-up") {
      down_.erase(node);
    } else if (kind == "node-failed") {
      const Decision* suspected = std::exchange(suspected_[node], nullptr);
      const Decision* elected = std::exchange(succeeded_[node], nullptr);
      down_[node] = all.size();
      all.push_back({node, are_near(suspected, one) ? suspected : nullptr, &one,
                     are_near(elected, one) ? elected : nullptr});
    } else if (kind == "coordinator-elected") {
      // A node that handed over its leadership was not the coordinator when it failed.
      const bool asked = !one.event.field("handed_over").empty();
      succeeded_.erase(node);
      succeeded_[one.event.field("previous")] = asked ? nullptr : &one;
    }
  }

  [[nodiscard]] NodeName node_of_instance(InstanceId instance) const {
    const auto placement = state_.placements.find(instance);
    if (placement != state_.placements.end()) return placement->second.node;
    const auto ended = ended_on_.find(instance);
    return ended == ended_on_.end() ? "" : ended->second;
  }

  using TakeoverIndex =
      std::pair<std::size_t, std::size_t>;  // indexes into `all` and its takeovers
  Takeover& takeover_at(const TakeoverIndex& where) {
    return all[where.first].takeovers[where.second];
  }

  void begin(const Decision& one, InstanceId lost, const NodeName& from) {
    const InstanceId instance = one.event.instance();
    if (instance == lost) return;
    // The lost instance was itself a replacement that never became ready. This instance continues
    // its takeover.
    for (auto passed = pending_.extract(lost); passed; passed = pending_.extract(lost)) {
      takeover_at(passed.mapped()) = {&one};
      pending_.emplace(instance, passed.mapped());
    }
    const auto down = down_.find(from);
    if (down == down_.end()) return;
    std::vector<Takeover>& takeovers = all[down->second].takeovers;
    pending_.emplace(instance, TakeoverIndex{down->second, takeovers.size()});
    takeovers.push_back({&one});
  }

  const ClusterState& state_;
  std::map<InstanceId, NodeName> ended_on_;
  std::map<NodeName, const Decision*> suspected_;
  std::map<NodeName, const Decision*> succeeded_;
  std::map<NodeName, std::size_t> down_;              // index of the node's failover in `all`
  std::multimap<InstanceId, TakeoverIndex> pending_;  // replacements that are not ready yet
  std::set<InstanceId> replaced_;
};

}  // namespace

std::vector<Failover> failovers(const ClusterState& state, const NodeName& node,
                                std::size_t limit) {
  auto first = state.decisions.end();
  std::size_t found = 0;
  for (auto one = first; one != state.decisions.begin() && found < limit;) {
    const EventRecord& event = (--one)->event;
    if (event.kind != "node-failed" || (!node.empty() && event.node() != node)) continue;
    first = one;
    ++found;
  }
  if (found == 0) return {};
  const Decision& earliest = *first;
  while (first != state.decisions.begin() && are_near(&*std::prev(first), earliest)) --first;
  FailoverBuilder builder(state, first);
  for (; first != state.decisions.end(); ++first) builder.take(*first);
  builder.count_waiting();
  std::vector<Failover> all = std::move(builder.all);
  std::erase_if(all, [&](const Failover& one) { return !node.empty() && one.node != node; });
  std::reverse(all.begin(), all.end());
  all.resize(found);
  return all;
}

}  // namespace muster::failover
