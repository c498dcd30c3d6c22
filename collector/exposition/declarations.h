// Declares the metrics that muster exports about itself.
//
// Pure: one table, from which collector/exposition/prometheus_exposition.h creates its instruments.
#pragma once

#include <string>
#include <vector>

namespace muster::collector {

struct Declaration {
  enum class Type { Counter, Gauge, Histogram };
  Type type;
  const char* name;
  std::vector<std::string> labels;
  const char* help;
  std::vector<double> buckets = {};  // Histogram: upper bounds in seconds
};

// In the order of /metrics. Instruments are created in main() and never earlier, so this table is
// initialized by then.
extern const std::vector<Declaration> kDeclarations;

}  // namespace muster::collector
