// Captures a collector's complaints during a test: its log messages about entries that it skipped.
#pragma once

#include <string>

#include "collector/odd_entries.h"

namespace muster::collector {

inline Complaints& last_complaints() {
  static Complaints complaints;
  return complaints;
}

// Clears the previous complaints, and returns the list to pass to the next call.
inline Complaints& complaints() {
  last_complaints().clear();
  return last_complaints();
}

// The captured complaints, one per line.
inline std::string complained() {
  std::string text;
  for (const std::string& complaint : last_complaints()) (text += complaint) += '\n';
  return text;
}

}  // namespace muster::collector
