// The routes that apply workloads, checks and Consul definitions. A body is applied atomically.
//
// Pure.
#pragma once

#include <optional>
#include <string_view>

#include "api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse put_workloads(Request& request);
[[nodiscard]] ApiResponse try_workloads(Request& request);  // the dry run of put_workloads()
[[nodiscard]] ApiResponse put_checks(Request& request);

// Parses LABEL=VALUE. Fails with InvalidArgument.
[[nodiscard]] Result<PruneLabel> parse_prune_label(std::string_view text);
// Parses the parameter `prune`. Returns nullopt if the query does not have it.
[[nodiscard]] Result<std::optional<PruneLabel>> prune_label_in(const Query& query);

}  // namespace muster::agent
