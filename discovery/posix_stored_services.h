// How does an agent's list of services outlast its restart?
//
// A driver (one file: a Frame with whole ServiceUpdate). Blocks; any thread.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"
#include "discovery/directory.h"

namespace muster::discovery {

// Nothing: none was stored. DataLoss: it cannot be read; the coordinator sends it anew.
[[nodiscard]] Result<std::optional<StoredServices>> load_services(const std::string& data_dir);
[[nodiscard]] Status save_services(const std::string& data_dir, const ServiceList& list);

}  // namespace muster::discovery
