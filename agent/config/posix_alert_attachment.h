// Attaches to an alerting configuration what the masters cannot read themselves: the files that
// `templates` lists, and the base directory of relative paths.
//
// Driver (files), for the command line. The attachment is appended as a second YAML document, so
// the line numbers of the first stay the same. A configuration that needs no attachment is not
// changed.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"

namespace muster::agent {

struct AttachedAlertText {
  std::string text;
  std::vector<Error> problems{};      // files that cannot be read
  std::vector<std::string> advice{};  // warnings about patterns that match no file
};

// `name` identifies the configuration in messages. `path` is its file, or "-".
[[nodiscard]] AttachedAlertText with_attachment(std::string text, const std::string& name,
                                                const std::string& path);

// Returns the sorted paths of the files that match a glob pattern. Directories are skipped.
[[nodiscard]] std::vector<std::string> files_matching(const std::string& pattern);

}  // namespace muster::agent
