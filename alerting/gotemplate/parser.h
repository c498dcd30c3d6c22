// Parses the source of a template into a syntax tree.
//
// Pure function. Time and memory are linear in the size of the source.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "alerting/gotemplate/syntax.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

inline constexpr std::size_t kTokensMax = 200'000;  // in one source
inline constexpr std::size_t kNestingMax = 100;  // depth of actions and parentheses in one source
inline constexpr std::size_t kVariablesMax = 1000;  // in scope at the same time

struct ParsedSource {
  std::shared_ptr<const Definition> main;  // everything outside of `define` blocks
  Definitions defined;
};

// InvalidArgument: the first syntax error, or the limit that the source exceeds.
[[nodiscard]] Result<ParsedSource> parse(std::string_view name, std::string_view text);

}  // namespace muster::alerting::gotemplate
