// Compares two JSON documents, and returns the keys that differ.
//
// Pure functions.
#pragma once

#include <string>
#include <vector>

namespace muster::agent {

struct Difference {
  std::string path;    // "readiness.httpGet.path"
  std::string before;  // as JSON; empty if the key is added
  std::string after;   // as JSON; empty if the key is removed
  bool operator==(const Difference&) const = default;
};
// Returns the differences of two JSON objects, sorted by path. A list counts as one value. Text
// that is not a JSON object counts as an empty object.
[[nodiscard]] std::vector<Difference> differences(const std::string& before,
                                                  const std::string& after);

}  // namespace muster::agent
