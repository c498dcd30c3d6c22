// Unpacks an untrusted tar or zip archive.
//
// A driver (libarchive). Blocks; any thread. libarchive only reads, and TreeWriter writes.
#pragma once

#include <string>

#include "base/error.h"
#include "workloads/artifacts/posix_tree_writer.h"

namespace muster::workloads {

// Unpacks `file` into `directory`, which must exist. InvalidArgument: the file is not an archive,
// is damaged, is an archive bomb, or has an entry that escapes the directory or is not a file,
// directory or link. Exhausted: writing failed.
[[nodiscard]] Status unpack_archive(const std::string& file, const std::string& directory,
                                    const ReserveBytes& reserve);

}  // namespace muster::workloads
