// Reads the files and directories of workload and check definitions that a user names.
#pragma once

#include <string>
#include <vector>

#include "workloads/spec/yaml_workload.h"

namespace muster::agent {

// The path `-` is standard input. A directory expands to its .yaml, .yml and .json files, sorted by
// name, without hidden files and subdirectories. A file that is named twice is read once. Fails
// like read_input(), with NotFound for a directory without such files, and with Exhausted if the
// total size is too large.
[[nodiscard]] Result<std::vector<workloads::ManifestFile>> read_manifest_files(
    const std::vector<std::string>& paths);

}  // namespace muster::agent
