// Which versions of files and secrets does a workload get, and which copies can go on with them?
//
// Pure functions of the replicated state.
#pragma once

#include <functional>
#include <string>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::failover {

// The newest of all that `spec` names, with the secrets that its templates name; but those `kept`.
[[nodiscard]] Pins pins_of(const ClusterState& state, const WorkloadSpec& spec,
                           const Pins& kept = {});
[[nodiscard]] Pin newest_secret(const ClusterState& state, const std::string& name);
// The pins for instances of the earlier revision `back`. They keep the workload's present secrets,
// because the earlier ones may be retired, unless the return undoes their rotation itself.
[[nodiscard]] Pins pins_on_return(const ClusterState& state, const WorkloadRecord& record,
                                  const Revision& back);
// No copy could tell them apart.
[[nodiscard]] bool same_contents(const Pins& one, const Pins& other);
// The first whose version the masters keep no longer, such as "version 2 of set web"; empty: none.
[[nodiscard]] std::string what_is_gone(const ClusterState& state, const Pins& pins);

// Of "SET/FILE"; null: there is no such file.
using NamesOf = std::function<const TemplateNames*(const std::string&)>;
[[nodiscard]] const TemplateNames* newest_names(const ClusterState& state,
                                                const std::string& set_and_file);
// Of the set that `name` begins with; null: there is no such set.
[[nodiscard]] const SetVersion* newest_version(const ClusterState& state, const std::string& name);
using VersionOf = std::function<const SetVersion*(const std::string&)>;
// As "SET/FILE", sorted. `directory`: FileSpec::directory().
[[nodiscard]] std::vector<std::string> files_below(const SetVersion& version,
                                                   const std::string& directory);
// `spec` cannot have these files. InvalidArgument: a template is invalid, or a limit is exceeded.
// Conflict: its instances would restart each other for ever.
[[nodiscard]] Status check_file_sources(const WorkloadSpec& spec, const VersionOf& version_of,
                                        const NamesOf& names_of);

// The first of these that is not there, such as "set web"; empty: all are.
[[nodiscard]] std::string what_is_missing(const ClusterState& state, const Pins& pins);

// What is never to be restarted is not for its files either.
[[nodiscard]] Reaction reaction_of(const WorkloadSpec& spec);

enum class Fit {
  AtOnce,   // nothing changes for its process, or none has begun
  InTurn,   // its process stays, and its files change when its turn has come
  Replaced  // as for a changed spec
};
// What becomes of a copy that runs `spec` when that has these pins.
[[nodiscard]] Fit fit_of(const Placement& copy, const WorkloadSpec& spec, const Pins& pins);

}  // namespace muster::failover
