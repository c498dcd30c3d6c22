#include "alerting/gotemplate/re2_environment.h"

#include <memory>

#include <re2/re2.h>

#include "alerting/gotemplate/absl_zone_rules.h"
#include "base/problem.h"

namespace muster::alerting::gotemplate {
namespace {

// Lower than the limit in base/io/re2_pattern.h, because one rendering caches dozens of patterns.
constexpr std::int64_t kRegexMemoryMax = 1 << 20;

std::vector<std::string_view> find_groups(const RE2& pattern, std::string_view text,
                                          std::size_t from) {
  const int count = pattern.NumberOfCapturingGroups() + 1;
  std::vector<re2::StringPiece> pieces(static_cast<std::size_t>(count));
  if (!pattern.Match({text.data(), text.size()}, from, text.size(), RE2::UNANCHORED, pieces.data(),
                     count))
    return {};
  std::vector<std::string_view> groups;
  groups.reserve(pieces.size());
  for (const auto& piece : pieces) groups.emplace_back(piece.data(), piece.size());
  return groups;
}

Result<Regex> compile_regex(const std::string& text) {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kRegexMemoryMax);
  const auto pattern = std::make_shared<const RE2>(text, options);
  if (!pattern->ok()) {
    return fail(Code::InvalidArgument, in_quotes(text) + " is not a valid regular expression: " +
                                           in_quotes(pattern->error()));
  }
  Regex regex;
  regex.find = [pattern](std::string_view searched, std::size_t from) {
    return find_groups(*pattern, searched, from);
  };
  regex.group_names.resize(static_cast<std::size_t>(pattern->NumberOfCapturingGroups()) + 1);
  for (const auto& [number, name] : pattern->CapturingGroupNames())
    regex.group_names[static_cast<std::size_t>(number)] = name;
  regex.size = static_cast<std::size_t>(pattern->ProgramSize());
  return regex;
}

}  // namespace

Environment environment_at(WallTime now) { return {now, compile_regex, load_zone_rules}; }

}  // namespace muster::alerting::gotemplate
