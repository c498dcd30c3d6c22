// Parses, formats and evaluates the label matchers that select alerts.
//
// Pure functions. The syntax is Alertmanager's, with its quotes and spaces, plus muster's
// extensions:
//   node=w17   node!=w17                    the whole value; == is the same as =
//   node=~"w[0-9]+"   node!~"w[0-9]+"       RE2, matched against the whole value
//   node~w*    node!~w*                     * matches any text
// So !~ means RE2 when its value is quoted.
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

// Whether the RE2 `pattern` matches all of `text`. Fails with InvalidArgument if the pattern is
// invalid. The function is injected, because this module uses no library.
using WholeMatch = std::function<Result<bool>(std::string_view text, const std::string& pattern)>;

struct WrittenMatcher {
  std::string label;
  std::string op;
  std::string value;  // as written, including quotes
};

// Splits a text such as `node =~ "w.*"` into its parts. A single word is an alert name. Anything
// else fails with InvalidArgument.
[[nodiscard]] Result<WrittenMatcher> split_matcher(std::string_view text);

// Fails with InvalidArgument and a message for the user.
[[nodiscard]] Result<Matcher> read_matcher(const WrittenMatcher& written,
                                           const WholeMatch& whole_match);

using Matchers = std::vector<Matcher>;

// Parses only Alertmanager's syntax, in which !~ always means RE2. `text` is a comma-separated list
// of matchers, optionally in braces. Fails with InvalidArgument and a message for the user.
[[nodiscard]] Result<Matchers> read_matchers(std::string_view text, const WholeMatch& whole_match);
// Formats matchers as Alertmanager does in a route key: {node="a",team=~"db|web"}.
[[nodiscard]] std::string matchers_text(Matchers matchers);

// Wildcard match. In `pattern`, * matches any text, even an empty one. Other characters are
// literal.
[[nodiscard]] bool like(std::string_view text, std::string_view pattern);
// A regular expression never matches if `whole_match` rejects it, or if `whole_match` is not set.
[[nodiscard]] bool matches(const Matcher& matcher, std::string_view value,
                           const WholeMatch& whole_match);
// Whether all matchers match; true for an empty list. A missing label counts as an empty value.
[[nodiscard]] bool matches(const Matchers& matchers, const Labels& labels,
                           const WholeMatch& whole_match);

// Estimates how many instructions the pattern compiles to. Returns 1 if the matcher is not a
// regular expression.
[[nodiscard]] std::uint64_t cost_of(const Matcher& matcher);
inline constexpr std::uint64_t kSilenceCostMax = 20'000;  // for all matchers of one silence
// Returns a prefix that every matching value has; may be empty.
[[nodiscard]] std::string_view required_prefix(const Matcher& matcher);
// Returns a substring that every matching value contains; may be empty.
[[nodiscard]] std::string required_text(const Matcher& matcher);

// The inverse of read_matcher().
[[nodiscard]] WrittenMatcher write_matcher(const Matcher& matcher);

}  // namespace muster::alerting
