#include "agent/core/common_version.h"

#include <algorithm>

#include "api/command_kinds.h"

namespace muster::agent {

CommonVersion common_version(const ClusterState& state,
                             const std::map<NodeName, Address>& masters) {
  CommonVersion common;
  for (const auto& [name, address] : masters) {
    const auto found = state.nodes.find(name);
    const bool known = found != state.nodes.end();
    const std::uint32_t reads = known ? found->second.info.state_version : kRelease0_1;
    if (reads >= common.version) continue;
    common = {reads, name, known ? found->second.info.version : std::string()};
  }
  return common;
}

Status check_readable(const CommandBody& body, const CommonVersion& common) {
  if (version_of(body) <= common.version) return {};
  const std::string who = "master " + common.oldest;
  const std::string why = common.runs.empty()
                              ? who + " has not registered yet, and may be too old for this change"
                              : who + " runs muster " + common.runs +
                                    ", which is too old for this change and would stop";
  return tl::unexpected(
      Error{Code::Conflict,
            why + ": upgrade it first, or take it away with `muster masters remove " +
                common.oldest + "`; nothing was changed",
            holds_alternative<ApplyManifest>(body)});
}

std::uint32_t version_for(const CommandBody& body, std::uint32_t common) {
  // The first release reads up to version 3, and writes each command in the lowest version that has
  // the command's kind.
  const std::uint32_t least = version_of(body);
  return common < kRelease0_9 ? least : std::max(least, common);
}

}  // namespace muster::agent
