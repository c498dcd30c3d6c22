// Parses and evaluates metric selectors such as `http_requests_total{code="500"}`.
//
// Pure. A subset of PromQL's selectors: a name, and labels that must equal a value, differ from it,
// or match a pattern.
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
  // A missing label counts as empty. A pattern that cannot be evaluated selects nothing.
  [[nodiscard]] bool selects(const Sample& sample, const WholeMatch& whole_match = {}) const;
};

// Fails with InvalidArgument and a message for the author of the selector.
[[nodiscard]] Result<Selector> parse_selector(std::string_view text, bool with_patterns = false);

}  // namespace muster
