// Stores an agent's list of services on disk, so that the list survives a restart.
//
// A driver (one file, which holds a Frame with a complete ServiceUpdate). Blocks; any thread.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"
#include "discovery/directory.h"

namespace muster::discovery {

// Returns nothing if no list was stored. Fails with DataLoss if the file cannot be read; the
// coordinator then sends the list again.
[[nodiscard]] Result<std::optional<StoredServices>> load_services(const std::string& data_dir);
[[nodiscard]] Status save_services(const std::string& data_dir, const ServiceList& list);

}  // namespace muster::discovery
