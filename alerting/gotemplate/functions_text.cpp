// Alertmanager's string functions.
#include <algorithm>

#include "alerting/gotemplate/bounded_text.h"
#include "alerting/gotemplate/characters.h"
#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/functions.h"
#include "alerting/gotemplate/printing.h"
#include "alerting/gotemplate/unicode.h"
#include "base/base64.h"
#include "base/percent.h"

namespace muster::alerting::gotemplate {
namespace {

constexpr std::size_t kStepsPerSearch = 4;
constexpr std::size_t kRegexWorkPerStep = 64;  // text bytes times pattern instructions
// This many capture groups cost as much as one more pass over the text, because each instruction
// may copy the positions of all groups.
constexpr std::size_t kGroupsPerUnit = 16;
// Divides the cost of searching the rest of the text again after a match, because a search seldom
// reads far beyond its match.
constexpr std::size_t kRescanDiscount = 8;

std::size_t search_steps(const Regex& regex, std::size_t bytes) {
  return bytes * regex.size * (1 + regex.group_names.size() / kGroupsPerUnit) / kRegexWorkPerStep;
}

// Returns the compiled pattern, and charges the steps for one pass over `text`.
Result<const Regex*> regex_for(const Call& call, std::string_view text) {
  auto regex = call.work.regex(call[0].text());
  if (!regex) return regex;
  const auto paid = call.work.spend(kStepsPerSearch + search_steps(**regex, text.size()));
  return paid ? regex : tl::unexpected(paid.error());
}

Result<Value> has_match(const Call& call) {
  const auto regex = regex_for(call, call[1].text());
  if (!regex) return tl::unexpected(regex.error());
  return Value::of_bool(!(*regex)->find(call[1].text(), 0).empty());
}

// The text of the group with this number or name; empty if there is none.
std::string_view group_text(std::string_view name, const Regex& regex,
                            std::span<const std::string_view> groups) {
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const bool named = is_digit(name[0]) ? name == std::to_string(i) : name == regex.group_names[i];
    if (named && groups[i].data() != nullptr) return groups[i];
  }
  return {};
}

// Writes `replacement` with $1, ${1}, $name and $$ expanded.
void expand(BoundedText& out, std::string_view replacement, const Regex& regex,
            std::span<const std::string_view> groups) {
  while (!replacement.empty() && out.ok()) {
    out.add(take_while(replacement, [](char c) { return c != '$'; }));
    if (!take_prefix(replacement, "$")) break;
    std::string_view rest = replacement;
    const bool braced = take_prefix(rest, "{");
    const std::string_view start = rest;
    for (std::string_view ahead = rest; !ahead.empty() && is_word_rune(take_rune(ahead).point);)
      rest = ahead;
    const std::string_view name = start.substr(0, start.size() - rest.size());
    if (name.empty() || (braced && !take_prefix(rest, "}"))) {
      out.add("$");
      take_prefix(replacement, "$");
    } else {
      out.add(group_text(name, regex, groups));
      replacement = rest;
    }
  }
}

Result<Value> replace_all(const Call& call) {
  const std::string_view replacement = call[1].text();
  const std::string_view text = call[2].text();
  const auto found = regex_for(call, text);
  if (!found) return tl::unexpected(found.error());
  const Regex& regex = **found;
  const bool repeats = call[0].text().find_first_of("*+{") != std::string_view::npos;
  const std::size_t steps_per_match =
      kStepsPerSearch + (1 + replacement.size()) * regex.group_names.size() / 4;
  BoundedText out(call.work);
  std::size_t copied = 0;
  for (std::size_t from = 0; from <= text.size() && out.ok();) {
    const auto groups = regex.find(text, from);
    if (groups.empty()) break;
    const auto begin = static_cast<std::size_t>(groups[0].data() - text.data());
    const std::size_t end = begin + groups[0].size();
    out.add(text.substr(copied, begin - copied));
    const std::size_t rescan =
        repeats ? search_steps(regex, text.size() - end) / kRescanDiscount : 0;
    if (auto paid = call.work.spend(steps_per_match + rescan); !paid)
      return tl::unexpected(paid.error());
    // An empty match right after another match is not replaced.
    if (end > copied || begin == 0) expand(out, replacement, regex, groups);
    copied = end;
    std::string_view ahead = text.substr(from);
    from = std::max(end, from + (ahead.empty() ? 1 : take_rune(ahead).bytes.size()));
  }
  out.add(text.substr(copied));
  return call.keep(out.take());
}

Result<Value> url_unescape(const Call& call) {
  std::string text(call[0].text());
  std::replace(text.begin(), text.end(), '+', ' ');
  auto decoded = percent_decoded(text);
  if (!decoded)
    return invalid(in_quotes(call[0].text()) + " has a % without two hexadecimal digits");
  return call.keep(std::move(*decoded));
}

// Converts between the standard alphabet of base64 and the one for URLs, in either direction.
std::string other_alphabet(std::string text) {
  constexpr std::string_view kSigns = "+/-_";
  for (char& c : text) {
    if (is_one_of(c, kSigns)) c = kSigns[kSigns.find(c) ^ 2];
  }
  return text;
}

Result<Value> base64_decode(const Call& call) {
  std::string text = other_alphabet(std::string(call[0].text()));
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  auto decoded = from_base64(text);
  if (!decoded)
    return invalid(in_quotes(call[0].text()) + " is not base64 in the alphabet for URLs");
  return call.keep(std::move(*decoded));
}

// clang-format off
constexpr auto kTextFunctions = [] {
  using enum Type;
  using Outcome = Result<Value>;
  return std::to_array<Function>({
      {"toUpper", String, {String}, [](const Call& c) { return c.keep(to_upper(c[0].text())); }},
      {"toLower", String, {String}, [](const Call& c) { return c.keep(to_lower(c[0].text())); }},
      {"title", String, {String}, [](const Call& c) { return c.keep(to_title(c[0].text())); }},
      {"trimSpace", String, {String},
       [](const Call& c) -> Outcome { return Value::of_text(trim_space(c[0].text())); }},
      {"safeHtml", Html, {String},
       [](const Call& c) -> Outcome { return Value::of_text(c[0].text(), Html); }},
      {"safeUrl", Url, {String},
       [](const Call& c) -> Outcome { return Value::of_text(c[0].text(), Url); }},
      {"match", Bool, {String, String}, has_match},
      {"reReplaceAll", String, {String, String, String}, replace_all},
      {"urlUnescape", String, {String}, url_unescape},
      {"base64encode", String, {String},
       [](const Call& c) { return c.keep(other_alphabet(base64(c[0].text()))); }},
      {"base64decode", String, {String}, base64_decode},
      {"toJson", String, {Any}, [](const Call& c) { return c.keep(print_json(c[0], c.work)); }},
  });
}();
// clang-format on

}  // namespace

std::span<const Function> text_functions() { return kTextFunctions; }

}  // namespace muster::alerting::gotemplate
