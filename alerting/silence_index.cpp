#include "alerting/silence_index.h"

#include <algorithm>
#include <utility>

namespace muster::alerting {

void SilenceIndex::add(const std::string& id, const SilenceRecord& silence) {
  const Matchers& all = silence.matchers;
  if (all.empty()) return;
  Entry entry{id, all};
  for (const Matcher& matcher : all) entry.cost += cost_of(matcher);
  // Use the last suitable matcher: people write the alert name first, and the more specific
  // matchers after it.
  const auto key = std::find_if(all.rbegin(), all.rend(), [](const Matcher& one) {
    return one.kind == MatchKind::Equal || !required_prefix(one).empty();
  });
  const Matcher& matcher =
      key != all.rend() ? *key : *std::ranges::max_element(all, {}, [](const Matcher& one) {
        return required_text(one).size();
      });
  entry.text = required_text(matcher);
  OfLabel& indexed = labels_[matcher.label];
  if (matcher.kind == MatchKind::Equal) {
    indexed.by_value.emplace(matcher.value, std::move(entry));
    return;
  }
  indexed.prefix_lengths.insert(required_prefix(matcher).size());
  indexed.by_prefix.emplace(required_prefix(matcher), std::move(entry));
}

std::vector<std::string> SilenceIndex::matching(const Labels& labels, const WholeMatch& whole_match,
                                                std::uint64_t& work) const {
  std::vector<std::string> ids;
  for (const auto& [label, indexed] : labels_) {
    const std::string_view value = text_in(labels, label);
    const auto try_each = [&](const auto& range) {
      for (auto one = range.first; one != range.second; ++one) {
        work += 1 + value.size() / 16;
        if (value.find(one->second.text) == value.npos) continue;
        work += one->second.cost + value.size();
        if (matches(one->second.matchers, labels, whole_match)) ids.push_back(one->second.id);
      }
    };
    ++work;
    try_each(indexed.by_value.equal_range(value));
    for (const std::size_t length : indexed.prefix_lengths) {
      if (length > value.size()) break;
      try_each(indexed.by_prefix.equal_range(value.substr(0, length)));
    }
  }
  std::sort(ids.begin(), ids.end());
  return ids;
}

}  // namespace muster::alerting
