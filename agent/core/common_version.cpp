#include "agent/core/common_version.h"

#include <algorithm>

namespace muster::agent {

CommonVersion common_version(const ClusterState& state,
                             const std::map<NodeName, Address>& masters) {
  // No master that is too old for the log can take part, whatever its record says.
  const std::uint32_t least = std::max(kOldestPeer, state.version);
  CommonVersion common;
  for (const auto& [name, address] : masters) {
    const auto found = state.nodes.find(name);
    const bool known = found != state.nodes.end();
    const std::uint32_t reads = std::max(least, known ? found->second.info.state_version : 0);
    if (reads >= common.version) continue;
    common = {reads, name, known ? found->second.info.version : std::string()};
  }
  return common;
}

Status check_readable(const CommandBody& body, const CommonVersion& common) {
  if (kind_of(body).since <= common.version) return {};
  const std::string who = "master " + common.oldest;
  const std::string why = common.runs.empty()
                              ? who + " has not registered yet, and may be too old for this change"
                              : who + " runs muster " + common.runs +
                                    ", which is too old for this change and would stop";
  return fail(Code::Conflict,
              why + ": upgrade it first, or take it away with `muster masters remove " +
                  common.oldest + "`; nothing was changed");
}

}  // namespace muster::agent
