// What a probe requires of a JSON body or of a response header, as one line of text:
//
//   .status == UP      len(.items) > 0      has(.error) == false      Content-Type =~ json
//
// Pure. health/probes/re2_assertions.h evaluates them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/error.h"

namespace muster {

inline constexpr std::size_t kAssertionsMax = 32;  // of each kind, in one probe
inline constexpr std::size_t kAssertionBytesMax = 1024;

struct Assertion {
  enum class Of { Value, Length, Presence };
  enum class Relation { Equal, NotEqual, Less, AtMost, Greater, AtLeast, Matches, NotMatches };
  using Step = std::variant<std::string, std::int64_t>;  // a key, or an index; -1 is the last

  Of of = Of::Value;
  std::vector<Step> path{};  // of a header: its name alone
  Relation relation = Relation::Equal;
  std::string value{};     // without its quotes
  bool is_quoted = false;  // it equals only a string

  [[nodiscard]] bool is_pattern() const { return relation >= Relation::Matches; }
};

enum class Asserted { Json, Header };
// InvalidArgument, in words for its author.
[[nodiscard]] Result<Assertion> parse_assertion(std::string_view text, Asserted what);
[[nodiscard]] std::optional<double> decimal_in(std::string_view text);  // nothing: it is none

}  // namespace muster
