// Is this text a template, and what does it name?
//
// Pure, and linear in the text. It reads tags as the library does
// (configuration/mustache_render.h), which is given only what has passed here: so nothing deep or
// broken costs anything.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/config_set.h"

namespace muster::configuration {

inline constexpr std::size_t kNestingMax = 16;

// "key limits/web": the word, and what it is about, which is empty for "address".
struct Tag {
  std::string_view word;
  std::string_view about;
};
[[nodiscard]] Tag tag_of(std::string_view name);

struct Scan {
  TemplateNames names;
  bool meant = false;  // it has a tag that only muster's templates have
  // "key NAME", "node LABEL" that a section asks about: these may be missing.
  std::set<std::string, std::less<>> optional;
  std::map<std::string, std::size_t> repeated;  // by service: bytes that each copy repeats
};
[[nodiscard]] Scan scan_template(std::string_view text);

}  // namespace muster::configuration
