// Is this text a template, and what does it name?
//
// Pure, and linear in the text. The library (configuration/mustache_render.h) is given the outline
// that comes of it, and not the text: so nothing deep or broken costs anything, nor do blanks, of
// each of which it makes an object. And a line with nothing but a section's tag, a comment or new
// delimiters goes, as Mustache says and the library does not always.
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

struct Piece {                // points into the text
  std::string_view word;      // of "key limits/web"; empty: it is plain text
  std::string_view about;     // the rest, which is empty for "address"; or that text
  bool section = false;       // it asks whether something is there
  std::string_view escape{};  // "json", "yaml", "shell" or "url"; empty: none
};

struct Scan {
  TemplateNames names;
  bool meant = false;         // it has a tag that only muster's templates have
  std::vector<Piece> needed;  // keys and secrets that stand in no section
  std::vector<Piece> pieces;
  std::string outline;  // a template of nothing but tags, whose names are places in `pieces`
  std::map<std::string, std::size_t> repeated;  // by service: bytes that each copy repeats
};
[[nodiscard]] Scan scan_template(std::string_view text);

}  // namespace muster::configuration
