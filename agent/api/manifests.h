// The routes that apply workloads, checks and Consul's definitions: all of a body, or nothing.
//
// Pure.
#pragma once

#include <optional>
#include <string_view>

#include "agent/api/request.h"

namespace muster::agent {

[[nodiscard]] ApiResponse put_workloads(Request& request);
[[nodiscard]] ApiResponse put_checks(Request& request);

// Of LABEL=VALUE. Fails with InvalidArgument.
[[nodiscard]] Result<PruneLabel> parse_prune_label(std::string_view text);
// Of the parameter `prune`; nothing: the query has none.
[[nodiscard]] Result<std::optional<PruneLabel>> prune_label_in(const Query& query);

}  // namespace muster::agent
