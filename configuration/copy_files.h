// What is to be in the directory of one copy?
//
// Pure. configuration/posix_files.h puts it there.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/model/supplies.h"
#include "configuration/rendering.h"

namespace muster::configuration {

// What files are made of on one node. Copying it costs some pointers.
struct ConfigCache {
  Supplies supplies;
  discovery::ServiceList services;
};
// Null: it has not come.
[[nodiscard]] const Supply* supply_of(const ConfigCache& stock, const Pins& pins, FileSource source,
                                      std::string_view name);
// Another one whenever something has changed that the files or variables with these pins rest on.
[[nodiscard]] std::uint64_t stamp_of(const ConfigCache& stock, const Pins& pins);

struct Composed {
  std::string name;
  Result<Blob> bytes;   // why the file that is there stays; no error has a value in it
  Blob shown{};         // the same without its secrets
  bool secret = false;  // one is in it
  std::uint32_t mode = 0;
  bool has_own_mode = false;  // the workload names it
};
[[nodiscard]] std::vector<Composed> compose(const std::map<std::string, FileSpec>& files,
                                            const Pins& pins, const ConfigCache& stock,
                                            const std::map<std::string, std::string>& node,
                                            const Render& render, const Variables& variables = {});

// What came of writing them.
struct Written {
  bool complete = false;     // every file is there, new or kept
  std::uint64_t digest = 0;  // of all that are there; never 0
  std::vector<std::string> changed{};
  Status whole{};  // why the first that is not as it should be is not. Internal: try again
  std::map<std::string, Blob> shown{};  // of those that are
  bool rejected = false;                // by validateFiles: `whole` has its message
};

// With $(NAME) replaced for these variables and $(CREDENTIALS_DIRECTORY), in its commands and its
// environment, as Kubernetes does it: $$( is a plain $( before these, and other names stay.
[[nodiscard]] WorkloadSpec with_variables(WorkloadSpec spec, const Variables& variables);
inline constexpr const char* kCredentialsVariable = "CREDENTIALS_DIRECTORY";

// Replaces $(MUSTER_ARTIFACTS) in the same places and in workingDir, and sets the variable.
void set_artifacts_directory(const std::string& directory, WorkloadSpec& spec,
                             std::map<std::string, std::string>& env);
void set_artifacts_directory(const std::string& directory, std::vector<std::string>& command);

// The variables that hold or contain secrets. NotFound: a secret has not arrived. Exhausted: the
// value is too long for a variable.
[[nodiscard]] std::map<std::string, Result<std::string>> secret_variables(const WorkloadSpec& spec,
                                                                          const ConfigCache& stock,
                                                                          const Pins& pins);

// The values of those secrets among `pins` that have arrived.
[[nodiscard]] DownloadSecrets secrets_in(const ConfigCache& stock, const Pins& pins);

}  // namespace muster::configuration
