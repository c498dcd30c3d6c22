// Stores a node's checks, so that the agent can run them after a restart without a coordinator.
//
// A driver (two files of length-prefixed StoredCheck records). Blocks; one thread at a time. The
// file on disk has no secrets. Checks with secrets are also written to a second file, which should
// be on a memory file system.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "health/checks/check_runner.h"

namespace muster::health {

struct CheckFiles {
  std::string on_disk;
  std::string in_memory;
};

[[nodiscard]] Result<std::vector<StoredCheck>> load_checks(const CheckFiles& files);
[[nodiscard]] Status save_checks(const CheckFiles& files, const SavedChecks& checks);

}  // namespace muster::health
