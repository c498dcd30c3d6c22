// Evaluates the assertions of an HTTP probe (base/query/assertion.h) on a response.
//
// A driver (RE2), stateless. The response is untrusted.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "health/probes/probe_result.h"

namespace muster::health {

inline constexpr int kJsonDepthMax = 64;

void judge_json(const std::vector<std::string>& assertions, std::string_view body,
                ProbeResult& result);
// Several headers with one name count as one, joined by ", ".
void judge_headers(const std::vector<std::string>& assertions,
                   const std::vector<std::pair<std::string, std::string>>& headers,
                   ProbeResult& result);

}  // namespace muster::health
