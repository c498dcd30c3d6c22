// Finds the silences in force that match an alert, without trying all of them.
//
// A core. Silences are filed by a label and the value, or the beginning of the value, that it must
// have. It counts its work, so that callers can stop before they hold the control thread up.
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
  // Their ids, sorted. Adds to `work` about the instructions of the patterns that it has tried.
  [[nodiscard]] std::vector<std::string> matching(const Labels& labels,
                                                  const WholeMatch& whole_match,
                                                  std::uint64_t& work) const;

 private:
  struct Entry {
    std::string id;
    Matchers matchers;
    std::uint64_t cost = 0;
    std::string text{};  // that the label by which it is filed must contain
  };
  struct OfLabel {
    std::multimap<std::string, Entry, std::less<>> by_value;
    std::multimap<std::string, Entry, std::less<>> by_prefix;
    std::set<std::size_t> prefix_lengths;
  };
  std::map<std::string, OfLabel> labels_;
};

}  // namespace muster::alerting
