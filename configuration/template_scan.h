// Validates a Mustache template, and lists the keys, secrets and services that it refers to.
//
// Pure, and linear in the size of the text. The library (configuration/mustache_render.h) gets the
// resulting outline instead of the text. Deep nesting and broken syntax therefore cost nothing, and
// neither do spaces, for each of which the library creates an object. The scan also removes a line
// that has only a section tag, a comment or a change of delimiters. Mustache requires that, but the
// library does not always do it.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/config_set.h"

namespace muster::configuration {

inline constexpr std::size_t kNestingMax = 16;
inline constexpr std::size_t kTagsMax = 10'000;

struct Piece {                // a tag or plain text; points into the template
  std::string_view keyword;   // "key" in {{key limits/web}}; empty for plain text
  std::string_view argument;  // "limits/web"; empty in {{address}}; or the plain text
  bool section = false;       // a section, which tests whether a value exists
  std::string_view escape{};  // "json", "yaml", "shell" or "url"; empty if none
};

struct Scan {
  TemplateNames names;
  bool is_template = false;   // the text has a tag that only muster's templates have
  std::vector<Piece> needed;  // keys and secrets used outside of any section
  std::vector<Piece> pieces;
  std::string outline;  // a template of only tags, whose names are indexes in `pieces`
  // By service: the bytes of the template that are repeated for each instance.
  std::map<std::string, std::size_t> repeated;
};
[[nodiscard]] Scan scan_template(std::string_view text);

}  // namespace muster::configuration
