// Reads the files and directories that a user names for a config set.
//
// A driver (files), for `muster config` and `muster secret`.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/model/config_commands.h"

namespace muster::agent {

struct FileTree {
  std::vector<PutFile> files;
  // for the user: files that were skipped, or are stored with changes
  std::vector<std::string> notes;
};

// Stores a file under its base name, and the files of a directory under their relative paths.
// NAME=PATH gives a file or a directory another name. Follows symbolic links. Also returns the
// errors of check_files().
[[nodiscard]] Result<FileTree> read_paths(const std::vector<std::string>& paths,
                                          bool with_dot_files = true);
// `bytes_max` is kFileBytesMax or kSecretBytesMax. The path `-` is standard input.
[[nodiscard]] Result<std::string> read_bytes(const std::string& path, std::size_t bytes_max);

}  // namespace muster::agent
