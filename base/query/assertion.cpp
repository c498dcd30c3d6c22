#include "base/query/assertion.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "base/problem.h"

namespace muster {
namespace {

using Relation = Assertion::Relation;

constexpr std::string_view kEndOfKey = ".[]()=!<>~*?\"' \t";
// Longer operators come first, because the first match wins.
constexpr std::array<std::pair<std::string_view, Relation>, 8> kRelations{
    {{"==", Relation::Equal},
     {"!=", Relation::NotEqual},
     {"<=", Relation::AtMost},
     {">=", Relation::AtLeast},
     {"=~", Relation::Matches},
     {"!~", Relation::NotMatches},
     {"<", Relation::Less},
     {">", Relation::Greater}}};

class AssertionParser {
 public:
  explicit AssertionParser(std::string_view text) : rest_(text) {}

  Result<Assertion> parse(Asserted what) {
    skip_blanks();
    out_.of = take("len(")   ? Assertion::Of::Length
              : take("has(") ? Assertion::Of::Presence
                             : Assertion::Of::Value;
    skip_blanks();
    if (Status ok = what == Asserted::Json ? path() : header(); !ok)
      return tl::unexpected(ok.error());
    skip_blanks();
    if (out_.of != Assertion::Of::Value && !take(")")) return expected("\")\"");
    skip_blanks();
    if (out_.of == Assertion::Of::Presence && rest_.empty()) rest_ = "== true";
    const auto* found =
        std::ranges::find_if(kRelations, [&](const auto& one) { return take(one.first); });
    if (found == kRelations.end()) return expected("==, !=, <, <=, >, >=, =~ or !~");
    out_.relation = found->second;
    return value().and_then([&] { return check_types(); }).map([&] { return std::move(out_); });
  }

 private:
  bool take(std::string_view text) {
    const bool is_there = rest_.starts_with(text);
    if (is_there) rest_.remove_prefix(text.size());
    return is_there;
  }
  std::string take_until(std::string_view ends) {
    const std::string_view taken = rest_.substr(0, rest_.find_first_of(ends));
    rest_.remove_prefix(taken.size());
    return std::string(taken);
  }
  void skip_blanks() {
    rest_.remove_prefix(std::min(rest_.size(), rest_.find_first_not_of(" \t")));
  }
  [[nodiscard]] tl::unexpected<Error> expected(const std::string& what) const {
    return fail(Code::InvalidArgument,
                "expected " + what + (rest_.empty() ? " at its end" : " at " + in_quotes(rest_)));
  }

  Status header() {
    std::string name = take_until("[]()=!<>~*?\"':, \t");
    if (name.empty()) return expected("the name of a header");
    out_.path.emplace_back(std::move(name));
    return {};
  }

  Status bracket() {
    if (const std::string_view quote = rest_.substr(0, 1); take("\"") || take("'")) {
      out_.path.emplace_back(take_until(quote));
      if (!take(quote)) return expected("a closing quote");
    } else {
      std::int64_t index = 0;
      const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), index);
      if (error != std::errc()) return expected("a number or a key in quotes");
      rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
      out_.path.emplace_back(index);
    }
    return take("]") ? Status() : expected("\"]\"");
  }

  // Accepts the notations of jq, JSONPath and Gatus: .a.b[0], $.a.b[0], [BODY].a.b[0] or a.b[0].
  Status path() {
    const bool has_root = take("$") || take("[BODY]");
    for (bool is_first = true;; is_first = false) {
      const bool has_dot = take(".");
      if (take("[")) {
        if (Status ok = bracket(); !ok) return ok;
        continue;
      }
      if (!has_dot && (has_root || !is_first)) return {};
      std::string key = take_until(kEndOfKey);
      const bool is_root = is_first && has_dot && rest_.find_first_of(".*?") != 0;
      if (key.empty()) return is_root ? Status() : expected("a key, as in .items[0].name,");
      out_.path.emplace_back(std::move(key));
    }
  }

  // A backslash escapes the quote. It also escapes a backslash, except in a pattern.
  Status quoted_value() {
    const char quote = rest_.front();
    std::size_t at = 1;
    for (; at < rest_.size() && rest_[at] != quote; out_.value += rest_[at++]) {
      const char next = rest_[at] == '\\' && at + 1 < rest_.size() ? rest_[at + 1] : '\0';
      if (next == '\\' && out_.is_pattern()) out_.value += next;
      if (next == quote || next == '\\') ++at;
    }
    return at + 1 == rest_.size() ? Status() : expected("one value, with its closing quote,");
  }

  Status value() {
    skip_blanks();
    rest_ = rest_.substr(0, rest_.find_last_not_of(" \t") + 1);
    if (rest_.empty() || rest_.starts_with('=')) return expected("a value");
    out_.is_quoted = rest_.starts_with('"') || rest_.starts_with('\'');
    if (out_.is_quoted) return quoted_value();
    out_.value = rest_;
    for (const char* foreign :
         out_.is_pattern() ? std::vector{" && ", " || "}
                           : std::vector{"&&", "||", " and ", " or ", "any(", "pat(", "[BODY]"}) {
      if (rest_.find(foreign) == rest_.npos) continue;
      return fail(Code::InvalidArgument,
                  in_quotes(foreign) +
                      " is not known: write several assertions, =~ PATTERN, or a value in quotes");
    }
    return {};
  }

  [[nodiscard]] Status check_types() const {
    const bool is_equality = out_.relation <= Relation::NotEqual;
    if (out_.of == Assertion::Of::Presence) {
      if (is_equality && (out_.value == "true" || out_.value == "false")) return {};
      return fail(Code::InvalidArgument, "has() is true or false");
    }
    const bool needs_number =
        out_.of == Assertion::Of::Length || (!is_equality && !out_.is_pattern());
    if (!needs_number || (decimal_in(out_.value) && !out_.is_pattern() && !out_.is_quoted))
      return {};
    return expected("a number");
  }

  std::string_view rest_;
  Assertion out_;
};

}  // namespace

Result<Assertion> parse_assertion(std::string_view text, Asserted what) {
  if (text.size() > kAssertionBytesMax || !one_line_text(text)) {
    return fail(Code::InvalidArgument,
                "is not one line of at most " + std::to_string(kAssertionBytesMax) + " bytes");
  }
  return AssertionParser(text).parse(what);
}

std::optional<double> decimal_in(std::string_view text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool is_whole = error == std::errc() && end == text.data() + text.size();
  return is_whole && std::isfinite(value) ? std::optional(value) : std::nullopt;
}

}  // namespace muster
