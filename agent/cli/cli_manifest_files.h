// Reads the files and directories that a user names as workloads and checks.
//
// A driver (files), for `muster apply`, `validate` and `plan`.
#pragma once

#include <string>
#include <vector>

#include "workloads/spec/yaml_workload.h"

namespace muster::agent {

// - is standard input. A directory stands for its .yaml, .yml and .json files, sorted by name,
// without hidden files and subdirectories. A file that is named twice counts once. Fails as
// read_input() does, with NotFound for a directory without such files, and with Exhausted when the
// files are too large together.
[[nodiscard]] Result<std::vector<workloads::ManifestFile>> read_manifest_files(
    const std::vector<std::string>& paths);

}  // namespace muster::agent
