// Which commands can every master read?
//
// Core. A master that finds a command in its log that it is too old for stops, and does not come
// back before it is upgraded. So nothing is proposed that one of them cannot read: what a client
// asks for is refused, what the cluster itself would do waits. What has an older form is written in
// that as long as one of them needs it.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

struct CommonVersion {
  std::uint32_t version = kStateVersion;  // of commands that all read; at most this agent's own
  // The master that reads the least; empty: all read what this one does.
  NodeName oldest{};
  std::string runs{};  // its muster's version; empty: it has not registered yet
};

// `masters`: by name. One that is not on record, or does not say what it reads, is of the first
// release.
[[nodiscard]] CommonVersion common_version(const ClusterState& state,
                                           const std::map<NodeName, Address>& masters);

// Conflict, naming the master that is too old, when one cannot read `body` in any form. For an
// ApplyManifest it has Error::precondition_failed: the documents can still be proposed one by one.
[[nodiscard]] Status check_readable(const CommandBody& body, const CommonVersion& common);

// The Command::version to write it as. Pre: check_readable().
[[nodiscard]] std::uint32_t version_for(const CommandBody& body, std::uint32_t common);

}  // namespace muster::agent
