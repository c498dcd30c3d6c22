// Which series does `http_requests_total{code="500"}` mean?
//
// Pure. A part of PromQL's: a name, and labels that are to be equal or not, or to match a pattern.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/workload.h"
#include "base/sample.h"

namespace muster {

struct Selector {
  using WholeMatch = std::function<Result<bool>(std::string_view text, const std::string& pattern)>;

  std::string name;
  std::vector<Constraint> labels{};
  std::vector<Constraint> patterns{};  // =~ and !~
  // A label that is missing is empty. A pattern that cannot be matched takes nothing.
  [[nodiscard]] bool takes(const Sample& sample, const WholeMatch& whole_match = {}) const;
};

// InvalidArgument, in words for who wrote it.
[[nodiscard]] Result<Selector> parse_selector(std::string_view text, bool with_patterns = false);

}  // namespace muster
