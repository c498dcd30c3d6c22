// Which metrics has muster of itself?
//
// Pure: one table, by which collector/exposition/prometheus_exposition.h makes its instruments.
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

// In the order of /metrics. Instruments are made in main() and never before it, so that this table
// is there by then.
extern const std::vector<Declaration> kDeclarations;

}  // namespace muster::collector
