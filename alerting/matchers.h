// How does one write down which alerts one means?
//
// Pure functions. Alertmanager's notation, with its quotes and blanks, and muster's own:
//   node=w17   node!=w17                    the whole text; == is = as well
//   node=~"w[0-9]+"   node!~"w[0-9]+"       RE2, of the whole text
//   node~w*    node!~w*                     * stands for any text
// So !~ means RE2 when its value is in quotes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// Whether RE2 finds the whole of `text` in `pattern`; InvalidArgument: the pattern is none. From
// outside, as this module knows no library.
using WholeMatch = std::function<Result<bool>(std::string_view text, const std::string& pattern)>;

struct WrittenMatcher {
  std::string label;
  std::string op;
  std::string value;  // as it was written, with its quotes
};

// Takes `node =~ "w.*"` apart. A word alone is the name of an alert. InvalidArgument: it is
// neither.
[[nodiscard]] Result<WrittenMatcher> take_apart(std::string_view text);

// InvalidArgument, in words for who wrote it.
[[nodiscard]] Result<Matcher> read_matcher(const WrittenMatcher& written,
                                           const WholeMatch& whole_match);

using Matchers = std::vector<Matcher>;

// Alertmanager's notation alone, in which !~ always is RE2: one matcher, or several with commas
// between them, in braces or not. InvalidArgument, in words for who wrote it.
[[nodiscard]] Result<Matchers> read_matchers(std::string_view text, const WholeMatch& whole_match);
// {node="a",team=~"db|web"}: as Alertmanager writes them in the key of a route.
[[nodiscard]] std::string matchers_text(Matchers matchers);

// `pattern` with * for any text, also for none; everything else is itself.
[[nodiscard]] bool like(std::string_view text, std::string_view pattern);
// Never with a regular expression that `whole_match` does not take; without that, with none.
[[nodiscard]] bool matches(const Matcher& matcher, std::string_view value,
                           const WholeMatch& whole_match);
// All of them, also when there is none; a label that is missing is empty.
[[nodiscard]] bool matches(const Matchers& matchers, const Labels& labels,
                           const WholeMatch& whole_match);

// About how many instructions its pattern compiles to; 1 for one that is no regular expression.
[[nodiscard]] std::uint64_t cost_of(const Matcher& matcher);
inline constexpr std::uint64_t kSilenceCostMax = 20'000;  // of all its matchers
// What every value that it matches begins with; may be empty.
[[nodiscard]] std::string_view required_prefix(const Matcher& matcher);
// What every value that it matches contains; may be empty.
[[nodiscard]] std::string required_text(const Matcher& matcher);

// So that read_matcher() gives the same again.
[[nodiscard]] WrittenMatcher write_matcher(const Matcher& matcher);

}  // namespace muster::alerting
