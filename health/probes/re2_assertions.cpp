#include "health/probes/re2_assertions.h"

#include <algorithm>
#include <array>
#include <compare>
#include <optional>

#include <nlohmann/json.hpp>

#include "base/io/re2_pattern.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/query/assertion.h"

namespace muster::health {
namespace {

using nlohmann::json;
using Relation = Assertion::Relation;

constexpr std::size_t kShownValueBytesMax = 24;          // a longer value may be a credential
constexpr std::size_t kMatchedValueBytesMax = 32 << 10;  // all patterns together read at most 1 MiB

bool names_a_credential(const std::vector<Assertion::Step>& path) {
  const auto* key = path.empty() ? nullptr : std::get_if<std::string>(&path.back());
  const std::string name = key == nullptr ? "" : lower_case(*key);
  return std::ranges::any_of(std::array{"cookie", "auth", "token", "secret", "password", "key"},
                             [&](const char* word) { return name.find(word) != name.npos; });
}

bool is_too_deep(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size() && depth <= kJsonDepthMax; ++i) {
    const char c = text[i];
    if (in_string && c == '\\') ++i;
    if (c == '"') in_string = !in_string;
    if (!in_string) depth += c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0;
  }
  return depth > kJsonDepthMax;
}

// Returns null if the path does not exist.
const json* value_at(const json& root, const std::vector<Assertion::Step>& path) {
  const json* at = &root;
  for (const Assertion::Step& step : path) {
    if (const auto* key = std::get_if<std::string>(&step)) {
      const auto found = at->find(*key);
      if (found == at->end()) return nullptr;
      at = &*found;
      continue;
    }
    const auto size = static_cast<std::int64_t>(at->is_array() ? at->size() : 0);
    const std::int64_t index = std::get<std::int64_t>(step);
    if (index >= size || index < -size) return nullptr;
    at = &(*at)[static_cast<std::size_t>(index < 0 ? index + size : index)];
  }
  return at;
}

std::string plain_text_of(const json& value) {
  return value.is_string() ? value.get<std::string>() : write_json(value);
}

// Returns nothing if the value has no length. The length of a string is counted in characters.
std::optional<json> length_of(const json& value) {
  if (value.is_structured()) return json(value.size());
  if (!value.is_string()) return std::nullopt;
  return json(std::ranges::count_if(value.get_ref<const std::string&>(),
                                    [](char c) { return (c & 0xc0) != 0x80; }));
}

bool holds_for(const Assertion& assertion, const json& value) {
  const std::string text = plain_text_of(value);
  if (assertion.is_pattern()) {
    const Result<Pattern> pattern = compile(assertion.value);
    return pattern && is_found(*pattern, text) == (assertion.relation == Relation::Matches);
  }
  const std::optional<double> found = decimal_in(text);
  const std::optional<double> wanted = decimal_in(assertion.value);
  if (assertion.relation <= Relation::NotEqual) {
    // Whole numbers are compared as text, because a double has too few digits for an ID.
    const bool is_fraction =
        value.is_number() && (text + assertion.value).find_first_of(".eE") != text.npos;
    const bool is_equal = assertion.is_quoted ? value.is_string() && text == assertion.value
                          : is_fraction       ? found == wanted
                                              : text == assertion.value;
    return is_equal == (assertion.relation == Relation::Equal);
  }
  if (!found || !wanted) return false;
  return assertion.relation == Relation::Less      ? *found < *wanted
         : assertion.relation == Relation::AtMost  ? *found <= *wanted
         : assertion.relation == Relation::Greater ? *found > *wanted
                                                   : *found >= *wanted;
}

// Describes for people what was found instead, or returns nothing if the assertion holds. `found`
// is null if the value is missing.
std::optional<std::string> violation_of(const Assertion& assertion, const json* found) {
  if (assertion.of == Assertion::Of::Presence) {
    const bool is_there = found != nullptr && !found->is_null();  // as in Gatus
    if (holds_for(assertion, json(is_there))) return std::nullopt;
    return is_there ? "it is there" : found != nullptr ? "it is null" : "it is missing";
  }
  if (found == nullptr) return "it is missing";
  const std::optional<json> length =
      assertion.of == Assertion::Of::Length ? length_of(*found) : std::nullopt;
  if (assertion.of == Assertion::Of::Length && !length) return "it has no length";
  const json& value = length ? *length : *found;
  const std::string text = write_json(value);
  if (assertion.is_pattern() && text.size() > kMatchedValueBytesMax)
    return "it is longer than 32 KiB, the limit for a pattern";
  if (holds_for(assertion, value)) return std::nullopt;
  const bool is_hidden = value.is_structured() || text.size() > kShownValueBytesMax ||
                         (value.is_string() && names_a_credential(assertion.path));
  if (!is_hidden) return "it is " + text;
  return "it is another " + std::string(value.type_name());
}

template <class Find>
void judge_each(const std::vector<std::string>& assertions, Asserted what, const Find& find,
                ProbeResult& result) {
  for (const std::string& text : assertions) {
    const Result<Assertion> assertion = parse_assertion(text, what);
    if (!assertion) return result.worsen(CheckState::Unknown, assertion.error().text);
    if (const auto found = violation_of(*assertion, find(assertion->path)))
      return result.worsen(CheckState::Failing, "expected " + text + ", but " + *found);
  }
}

}  // namespace

void judge_json(const std::vector<std::string>& assertions, std::string_view body,
                ProbeResult& result) {
  if (is_too_deep(body)) {
    return result.worsen(CheckState::Failing,
                         "the body is nested deeper than " + std::to_string(kJsonDepthMax));
  }
  const json root = read_json(body);
  // The parser treats a NUL byte as the end of the input.
  if (root.is_discarded() || body.find('\0') != body.npos)
    return result.worsen(CheckState::Failing, "the body is not JSON");
  judge_each(
      assertions, Asserted::Json, [&](const auto& path) { return value_at(root, path); }, result);
}

void judge_headers(const std::vector<std::string>& assertions,
                   const std::vector<std::pair<std::string, std::string>>& headers,
                   ProbeResult& result) {
  json all = json::object();
  for (const auto& [name, value] : headers) {
    json& known = all[lower_case(name)];
    if (known.is_null()) {
      known = value;
    } else {
      known.get_ref<std::string&>().append(", ").append(value);
    }
  }
  const auto find = [&](const std::vector<Assertion::Step>& path) {
    return value_at(all, {lower_case(std::get<std::string>(path.front()))});
  };
  judge_each(assertions, Asserted::Header, find, result);
}

}  // namespace muster::health
