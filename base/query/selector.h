// Which series does `http_requests_total{code="500"}` mean?
//
// Pure. A part of PromQL's: a name, and labels that are to be equal or not.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/workload.h"
#include "base/sample.h"

namespace muster {

struct Selector {
  std::string name;
  std::vector<Constraint> labels{};
  [[nodiscard]] bool takes(const Sample& sample) const;  // a label that is missing is empty
};

// InvalidArgument, in words for who wrote it.
[[nodiscard]] Result<Selector> parse_selector(std::string_view text);

}  // namespace muster
