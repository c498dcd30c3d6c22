// Applies a manifest to a copy of the state, and reports what has changed there
// (`muster apply --dry-run`).
//
// Pure functions. They know no rule of their own: apply() accepts or refuses the manifest.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::agent {

struct ObjectChange {
  std::string kind;  // "workload", "service" or "check"
  std::string name;
  std::string result;    // such as "would be created"
  std::string effect{};  // on the instances or runs of a workload that changes
  bool changes = true;
  bool restarts = false;
  bool operator==(const ObjectChange&) const = default;
};

// Outcome::text encodes one ObjectChange for each document, and then one for each pruned object.
// Pre: the body of `command` is an ApplyManifest.
[[nodiscard]] Result<Outcome> dry_run(const ClusterState& state, Command command);
[[nodiscard]] std::vector<ObjectChange> changes_in(std::string_view outcome);

}  // namespace muster::agent
