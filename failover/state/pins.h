// Decides which versions of files and secrets a workload gets (its pins) and which build of its
// image, and which instances can keep running when those change.
//
// Pure functions of the replicated state.
#pragma once

#include <functional>
#include <string>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::failover {

// Returns the newest version of every file and secret that `spec` or its templates name. The pins
// in `kept` keep their version.
[[nodiscard]] Pins pins_of(const ClusterState& state, const WorkloadSpec& spec,
                           const Pins& kept = {});
[[nodiscard]] Pin newest_secret(const ClusterState& state, const std::string& name);
// Returns the pins for a rollback to the revision `back`. The workload keeps its current secrets,
// because the earlier ones may be retired. The exception is a rollback that undoes the rotation of
// those secrets.
[[nodiscard]] Pins pins_on_return(const ClusterState& state, const WorkloadRecord& record,
                                  const Revision& back);
// True if no instance could distinguish the two.
[[nodiscard]] bool same_contents(const Pins& one, const Pins& other);
// Describes the first pinned version that the masters no longer store, such as "version 2 of set
// web". Empty if there is none.
[[nodiscard]] std::string first_deleted_version(const ClusterState& state, const Pins& pins);

// Returns the template names of "SET/FILE", or null if there is no such file.
using NamesOf = std::function<const TemplateNames*(const std::string&)>;
[[nodiscard]] const TemplateNames* newest_names(const ClusterState& state,
                                                const std::string& set_and_file);
// Returns the newest version of the config set that `name` starts with, or null if there is no such
// set.
[[nodiscard]] const SetVersion* newest_version(const ClusterState& state, const std::string& name);
using VersionOf = std::function<const SetVersion*(const std::string&)>;
// Returns sorted names of the form "SET/FILE". `directory` comes from FileSpec::directory().
[[nodiscard]] std::vector<std::string> files_below(const SetVersion& version,
                                                   const std::string& directory);
// Validates that `spec` can use these files. Fails with InvalidArgument if a template is invalid or
// a limit is exceeded, and with Conflict if the instances would restart each other forever.
[[nodiscard]] Status check_file_sources(const WorkloadSpec& spec, const VersionOf& version_of,
                                        const NamesOf& names_of);

// Describes the first pinned item that does not exist, such as "set web". Empty if all exist.
[[nodiscard]] std::string what_is_missing(const ClusterState& state, const Pins& pins);

// Returns the reaction to changed files. A workload that is never restarted is not restarted for
// its files either.
[[nodiscard]] Reaction reaction_of(const WorkloadSpec& spec);

enum class Fit {
  AtOnce,   // nothing changes for the process, or no process has started
  InTurn,   // the process keeps running, and gets the new files when its turn comes
  Replaced  // the instance is replaced, as for a changed spec
};
// Decides what happens to an instance that runs `spec` when its workload gets these pins.
[[nodiscard]] Fit fit_of(const Placement& placement, const WorkloadSpec& spec, const Pins& pins);

// Call after a report. The first build that an instance reports becomes that of its revision.
void pin_image_build(ClusterState& state, const Placement& placement);
// Gives the record's new revision the builds of revision `from`, which may be 0 for none. Forgets
// those of revisions that can neither run nor be returned to.
void inherit_image_builds(const ClusterState& state, WorkloadRecord& record, std::uint64_t from);

}  // namespace muster::failover
