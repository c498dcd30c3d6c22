// Finds the active silences that match an alert, without trying all of them.
//
// A core. Each silence is indexed by one label and the value, or value prefix, that it requires.
// The index counts its work, so that callers can stop before they stall the control thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "alerting/matchers.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

class SilenceIndex {
 public:
  void add(const std::string& id, const SilenceRecord& silence);
  // Returns the sorted ids of the matching silences. Adds the approximate instruction count of the
  // patterns that were tried to `work`.
  [[nodiscard]] std::vector<std::string> matching(const Labels& labels,
                                                  const WholeMatch& whole_match,
                                                  std::uint64_t& work) const;

 private:
  struct Entry {
    std::string id;
    Matchers matchers;
    std::uint64_t cost = 0;
    std::string text{};  // a substring that the value of the indexed label must contain
  };
  struct OfLabel {
    std::multimap<std::string, Entry, std::less<>> by_value;
    std::multimap<std::string, Entry, std::less<>> by_prefix;
    std::set<std::size_t> prefix_lengths;
  };
  std::map<std::string, OfLabel> labels_;
};

}  // namespace muster::alerting
