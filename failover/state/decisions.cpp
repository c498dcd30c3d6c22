#include "failover/state/decisions.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "base/problem.h"

namespace muster::failover {

std::vector<Decision> decisions_about(
    const ClusterState& state,
    const std::function<bool(const EventRecord&, const std::string&)>& wanted) {
  std::vector<Decision> found;
  std::set<std::pair<std::uint64_t, std::string_view>> known;
  for (const Decision& decision : state.decisions) {
    if (!wanted(decision.event, decision.workload)) continue;
    found.push_back(decision);
    known.emplace(decision.event.sequence, decision.event.kind);
  }
  for (const EventRecord& event : state.events) {
    std::string workload = event.workload();
    if (known.contains({event.sequence, event.kind}) || !wanted(event, workload)) continue;
    found.push_back({event, std::move(workload), {}});
  }
  std::stable_sort(found.begin(), found.end(), [](const Decision& a, const Decision& b) {
    return a.event.sequence < b.event.sequence;
  });
  return found;
}

Result<std::string> find_firing_alert(const ClusterState& state, const std::string& id) {
  std::string match;
  for (auto at = state.alerts.lower_bound(id);
       !id.empty() && at != state.alerts.end() && at->first.starts_with(id); ++at) {
    if (at->second.over) continue;
    if (!match.empty()) {
      return fail(Code::InvalidArgument,
                  "several alerts have an id that begins with " + in_quotes(id) + ": write more");
    }
    match = at->first;
  }
  if (!match.empty()) return match;
  return fail(Code::NotFound,
              "no alert that fires has the id " + in_quotes(id) + ": `muster alerts` lists them");
}

}  // namespace muster::failover
