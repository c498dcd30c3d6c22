#include "base/query/selector.h"

#include <algorithm>

#include "base/problem.h"

namespace muster {
namespace {

void skip_blanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
}

bool take_mark(std::string_view& text, std::string_view mark) {
  skip_blanks(text);
  if (!text.starts_with(mark)) return false;
  text.remove_prefix(mark.size());
  return true;
}

std::string take_name(std::string_view& text) {
  skip_blanks(text);
  std::size_t size = 0;
  for (const char c : text) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == ':';
    if (!letter && (size == 0 || c < '0' || c > '9')) break;
    ++size;
  }
  std::string name(text.substr(0, size));
  text.remove_prefix(size);
  return name;
}

}  // namespace

bool Selector::selects(const Sample& sample, const WholeMatch& whole_match) const {
  const auto value_of = [&](const Constraint& one) {
    const auto found = std::find_if(sample.labels.begin(), sample.labels.end(),
                                    [&](const auto& label) { return label.first == one.label; });
    return found == sample.labels.end() ? std::string_view() : found->second;
  };
  const auto compares = [&](const Constraint& one) {
    return (value_of(one) == one.value) == one.equal;
  };
  const auto matches = [&](const Constraint& one) {
    return whole_match && whole_match(value_of(one), one.value).value_or(!one.equal) == one.equal;
  };
  return std::ranges::all_of(labels, compares) && std::ranges::all_of(patterns, matches);
}

Result<Selector> parse_selector(std::string_view text, bool with_patterns) {
  const auto wrong = fail(Code::InvalidArgument,
                          in_quotes(text) +
                              " is no metric: write its name, perhaps with {label=\"value\", "
                              "other!=\"value\"}; for more there is `prometheus`");
  Selector selector{take_name(text)};
  for (bool open = take_mark(text, "{"); open && !take_mark(text, "}");) {
    if (selector.labels.size() + selector.patterns.size() != 0 && !take_mark(text, ","))
      return wrong;
    Constraint label{take_name(text), !take_mark(text, "!"), ""};
    const bool is_pattern = with_patterns && take_mark(text, label.equal ? "=~" : "~");
    if (label.label.empty() || !(is_pattern || take_mark(text, "=")) || !take_mark(text, "\""))
      return wrong;
    label.value = text.substr(0, text.find_first_of("\"\\"));
    text.remove_prefix(label.value.size());
    if (!take_mark(text, "\"")) return wrong;
    (is_pattern ? selector.patterns : selector.labels).push_back(std::move(label));
  }
  skip_blanks(text);
  if (selector.name.empty() || !text.empty()) return wrong;
  return selector;
}

}  // namespace muster
