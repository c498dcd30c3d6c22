#include "agent/core/common_version.h"

#include <algorithm>

namespace muster::agent {
namespace {

// An older master would drop the key `data`, which decides where the workload may run.
std::uint32_t version_needed(const CommandBody& body) {
  const auto has_data_key = [](const PutWorkload& put) { return put.spec.data.has_value(); };
  const auto* put = get_if<PutWorkload>(&body);
  const auto* manifest = get_if<ApplyManifest>(&body);
  const bool states_data =
      (put != nullptr && has_data_key(*put)) ||
      (manifest != nullptr && std::ranges::any_of(manifest->workloads, has_data_key));
  return states_data ? kRelease0_13 : kind_of(body).since;
}

}  // namespace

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
  if (version_needed(body) <= common.version) return {};
  const std::string who = "master " + common.oldest;
  const std::string why = common.runs.empty()
                              ? who + " has not registered yet, and may be too old for this change"
                              : who + " runs muster " + common.runs +
                                    ", which is too old for this change and would stop";
  return fail(common.runs.empty() ? Code::Unavailable : Code::Conflict,
              why + ": upgrade it first, or take it away with `muster masters remove " +
                  common.oldest + "`; nothing was changed");
}

}  // namespace muster::agent
