// Parses assertions: one-line conditions that a probe requires of a JSON body or a response header.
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
  using Step = std::variant<std::string, std::int64_t>;  // a key or an index; -1 is the last item

  Of of = Of::Value;
  std::vector<Step> path{};  // for a header: only the header's name
  Relation relation = Relation::Equal;
  std::string value{};     // without its quotes
  bool is_quoted = false;  // a quoted value equals only a string

  [[nodiscard]] bool is_pattern() const { return relation >= Relation::Matches; }
};

enum class Asserted { Json, Header };
// Fails with InvalidArgument and a message for the author of the assertion.
[[nodiscard]] Result<Assertion> parse_assertion(std::string_view text, Asserted what);
// Returns nullopt if the text is not a finite number.
[[nodiscard]] std::optional<double> decimal_in(std::string_view text);

}  // namespace muster
