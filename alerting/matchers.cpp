#include "alerting/matchers.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <numeric>
#include <optional>
#include <tuple>

#include "base/ids.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster::alerting {
namespace {

constexpr std::string_view kBlanks = " \t";
// Characters that are common in regular expressions and never occur in names.
constexpr std::string_view kRegexCharacters = "()[]{}|^$+?\\";
constexpr std::array<std::string_view, 6> kOperators{"=~", "!~", "!=", "==", "=", "~"};

bool in_identifier(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

tl::unexpected<Error> wrong(std::string text) {
  return fail(Code::InvalidArgument, std::move(text));
}

bool is_quoted(std::string_view value) { return value.starts_with('"'); }

// Removes the quotes from a value. \" \\ and \n are escapes, as in Alertmanager.
Result<std::string> unquoted(const std::string& value) {
  std::string out;
  for (std::size_t i = 1; i < value.size(); ++i) {
    if (value[i] == '"') {
      if (i + 1 == value.size()) return out;
      break;
    }
    const char next = i + 1 < value.size() ? value[i + 1] : '\0';
    if (value[i] == '\\' && (next == '"' || next == '\\' || next == 'n')) {
      out += next == 'n' ? '\n' : next;
      ++i;
    } else {
      out += value[i];
    }
  }
  return wrong(in_quotes(value) + " begins with a quote, which does not end with it");
}

std::string in_double_quotes(const std::string& value) {
  std::string out = "\"";
  for (const char c : value) {
    if (c == '"' || c == '\\') out += '\\';
    out += c == '\n' ? "\\n" : std::string(1, c);
  }
  return out + '"';
}

std::optional<MatchKind> kind_of(const std::string& op, bool in_quotes) {
  if (op.empty() || op == "=" || op == "==") return MatchKind::Equal;
  if (op == "!=") return MatchKind::NotEqual;
  if (op == "=~") return MatchKind::Regex;
  if (op == "~") return MatchKind::Like;
  if (op == "!~") return in_quotes ? MatchKind::NotRegex : MatchKind::NotLike;
  return std::nullopt;
}

// Rejects an unquoted value after !~ that looks like a regular expression. The user may have
// forgotten the quotes, or the shell may have removed them.
Status check_bare(const WrittenMatcher& written) {
  const std::string& value = written.value;
  const bool regex =
      value.find(".*") != value.npos || value.find_first_of(kRegexCharacters) != value.npos;
  if (written.op != "!~" || is_quoted(value) || !regex) return {};
  return wrong(written.label + "!~" + value + " may mean two things: write '" + written.label +
               "!~\"" + value + "\"' for a regular expression, with the quotes, or " +
               written.label + "!~web* for names, in which * stands for any text");
}

// Rejects a regular expression after ~, because such a silence would match nothing.
Status check_pattern(const Matcher& matcher) {
  const std::string& value = matcher.value;
  if (matcher.kind != MatchKind::Like || value.find_first_of(kRegexCharacters) == value.npos)
    return {};
  if (matcher.label == "alertname" || matcher.label == "severity" || matcher.label == "zone")
    return {};
  return wrong("no " + matcher.label + " can be called " + in_quotes(value) +
               ": after ~ only * is special; a regular expression follows =~");
}

// Builds a Matcher: unquotes the value, and validates it if it is a regular expression.
Result<Matcher> make_matcher(const WrittenMatcher& written, MatchKind kind,
                             const WholeMatch& whole_match) {
  if (!valid_label_name(written.label)) {
    return wrong(in_quotes(written.label) + " is not a label name: use letters, digits and _");
  }
  Matcher matcher{written.label, kind, written.value};
  if (is_quoted(written.value)) {
    auto value = unquoted(written.value);
    if (!value) return tl::unexpected(value.error());
    matcher.value = std::move(*value);
  }
  if (kind == MatchKind::Regex || kind == MatchKind::NotRegex) {
    const Result<bool> tried = whole_match("", matcher.value);
    if (!tried) return tl::unexpected(tried.error());
  }
  return matcher;
}

// Returns the length of the text before the first comma outside quotes.
std::size_t length_of_first(std::string_view text) {
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ',' && !quoted) return i;
    if (text[i] == '"') quoted = !quoted;
    if (text[i] == '\\') ++i;
  }
  return text.size();
}

}  // namespace

Result<WrittenMatcher> split_matcher(std::string_view text) {
  text = trim(text, kBlanks);
  const auto sign = std::find_if_not(text.begin(), text.end(), in_identifier);
  WrittenMatcher written;
  written.label = std::string(text.begin(), sign);
  const std::string_view rest = trim(text.substr(written.label.size()), kBlanks);
  if (rest.empty() && !written.label.empty())
    return WrittenMatcher{"alertname", "==", written.label};
  const auto op = std::find_if(kOperators.begin(), kOperators.end(),
                               [&](std::string_view one) { return rest.starts_with(one); });
  if (op == kOperators.end() || written.label.empty()) {
    return wrong(in_quotes(text) +
                 ": expected LABEL=VALUE, LABEL!=VALUE, LABEL=~\"REGEX\", LABEL!~\"REGEX\", or "
                 "LABEL~PATTERN and LABEL!~PATTERN, in which * stands for any text");
  }
  written.op = *op;
  written.value = trim(rest.substr(op->size()), kBlanks);
  return written;
}

Result<Matcher> read_matcher(const WrittenMatcher& written, const WholeMatch& whole_match) {
  const auto kind = kind_of(written.op, is_quoted(written.value));
  if (!kind) return wrong("op: expected one of ==, !=, =~, !~, ~, found " + in_quotes(written.op));
  if (Status clear = check_bare(written); !clear) return tl::unexpected(clear.error());
  Result<Matcher> matcher = make_matcher(written, *kind, whole_match);
  if (!matcher) return matcher;
  if (Status plain = check_pattern(*matcher); !plain) return tl::unexpected(plain.error());
  return matcher;
}

Result<Matchers> read_matchers(std::string_view text, const WholeMatch& whole_match) {
  text = trim(text, kBlanks);
  if (text.starts_with('{') && text.ends_with('}')) text = text.substr(1, text.size() - 2);
  Matchers matchers;
  while (!trim(text, kBlanks).empty()) {
    const std::string_view one = text.substr(0, length_of_first(text));
    text.remove_prefix(std::min(text.size(), one.size() + 1));
    const auto written = split_matcher(one);
    if (!written || written->op == "~" || written->op == "==") {
      return wrong(in_quotes(trim(one, kBlanks)) +
                   R"(: expected LABEL="VALUE", LABEL!="VALUE", LABEL=~"REGEX" or LABEL!~"REGEX")");
    }
    auto matcher =
        make_matcher(*written, kind_of(written->op, true).value_or(MatchKind::Equal), whole_match);
    if (!matcher) return tl::unexpected(matcher.error());
    matchers.push_back(std::move(*matcher));
  }
  return matchers;
}

std::string matchers_text(Matchers matchers) {
  std::sort(matchers.begin(), matchers.end(), [](const Matcher& a, const Matcher& b) {
    return std::tie(a.label, a.value, a.kind) < std::tie(b.label, b.value, b.kind);
  });
  std::string text = "{";
  for (const Matcher& one : matchers) {
    if (text.size() > 1) text += ',';
    text += one.label;
    text += one.kind == MatchKind::Equal ? "=" : write_matcher(one).op;
    text += in_double_quotes(one.value);
  }
  return text + "}";
}

// Greedy, and backtracks only to the last star. This is linear where recursion would be
// exponential.
bool like(std::string_view text, std::string_view pattern) {
  std::size_t t = 0;
  std::size_t p = 0;
  std::size_t star = pattern.npos;
  std::size_t taken = 0;  // the position in `text` up to which the last star matches
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = p++;
      taken = t;
    } else if (p < pattern.size() && pattern[p] == text[t]) {
      ++p;
      ++t;
    } else if (star != pattern.npos) {
      p = star + 1;
      t = ++taken;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == pattern.npos;
}

bool matches(const Matcher& matcher, std::string_view value, const WholeMatch& whole_match) {
  switch (matcher.kind) {
    case MatchKind::Equal: return value == matcher.value;
    case MatchKind::NotEqual: return value != matcher.value;
    case MatchKind::Like: return like(value, matcher.value);
    case MatchKind::NotLike: return !like(value, matcher.value);
    case MatchKind::Regex:
    case MatchKind::NotRegex: break;
  }
  if (!whole_match) return false;
  const Result<bool> fits = whole_match(value, matcher.value);
  return fits && *fits == (matcher.kind == MatchKind::Regex);
}

bool matches(const Matchers& matchers, const Labels& labels, const WholeMatch& whole_match) {
  return std::all_of(matchers.begin(), matchers.end(), [&](const Matcher& matcher) {
    return matches(matcher, text_in(labels, matcher.label), whole_match);
  });
}

std::uint64_t cost_of(const Matcher& matcher) {
  constexpr std::uint64_t kUnicodeClass = 1000;
  constexpr std::uint64_t kCap = std::uint64_t{1} << 24;
  if (matcher.kind != MatchKind::Regex && matcher.kind != MatchKind::NotRegex) return 1;
  const std::string_view pattern = matcher.value;
  std::vector<std::uint64_t> open{0};  // the cost of each group that is still open
  std::uint64_t last = 0;              // the cost of the item that a repetition would repeat
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '(' || c == '[') {
      open.push_back(0);
    } else if ((c == ')' || c == ']') && open.size() > 1) {
      last = open.back();
      open.pop_back();
      open.back() += last;
    } else if (c == '{') {
      const std::size_t end = std::min(pattern.find('}', i), pattern.size());
      const std::string_view counts = pattern.substr(i + 1, end - i - 1);
      const std::size_t from = counts.ends_with(',') ? 0 : counts.find(',') + 1;  // npos + 1 is 0
      std::uint16_t times = 0;  // stays 0 if the braces hold no count, as in \p{Greek}
      std::from_chars(counts.data() + from, counts.data() + counts.size(), times);
      open.back() += std::min(last * times, kCap) + counts.size();
      i = end;
    } else {
      const bool unicode = c == '\\' && ++i + 1 < pattern.size() && (pattern[i] | ' ') == 'p';
      if (unicode && pattern[i + 1] != '{') ++i;  // skip the one-letter class name
      last = unicode ? kUnicodeClass : 1;
      open.back() += last;
    }
  }
  return std::accumulate(open.begin(), open.end(), std::uint64_t{1});
}

std::string_view required_prefix(const Matcher& matcher) {
  const std::string_view value = matcher.value;
  if (matcher.kind == MatchKind::Like) return value.substr(0, value.find('*'));
  if (matcher.kind != MatchKind::Regex || value.find('|') != value.npos) return {};
  const auto plain = [](char c) { return in_identifier(c) || c == '-' || c == '/' || c == ':'; };
  auto length =
      static_cast<std::size_t>(std::find_if_not(value.begin(), value.end(), plain) - value.begin());
  // Drop the last literal character, because a following operator such as ? or * may make it
  // optional, even with flags such as (?i) in between.
  if (length != 0 && length != value.size() && value[length] != '.' && value[length] != '[')
    --length;
  return value.substr(0, length);
}

// Finds the longest run of literal characters outside all groups. Returns "" for unusual syntax.
std::string required_text(const Matcher& matcher) {
  const std::string_view value = matcher.value;
  if (matcher.kind != MatchKind::Regex) return "";
  for (const char* unusual : {"(?", "\\Q", "[:", "[]", "[^]"}) {
    if (value.find(unusual) != value.npos) return "";
  }
  std::string longest;
  std::string run;
  int depth = 0;
  char closer = 0;  // the character that closes the current class or repetition count
  for (std::size_t i = 0; i < value.size(); ++i) {
    const bool escaped = value[i] == '\\' && i + 1 < value.size();
    const char c = value[i += escaped ? 1 : 0];
    if (escaped && in_identifier(c) && std::string_view("dDsSwW").find(c) == value.npos) return "";
    if (closer != 0) {
      if (!escaped && c == closer) closer = 0;
      if (closer == '}' && c != ',' && (c < '0' || c > '9')) return "";
      continue;
    }
    const bool plain = escaped ? c == '.' || c == '-' || c == '/'
                               : in_identifier(c) || c == '-' || c == '/' || c == ':';
    if (plain && depth == 0) {
      run += c;
      continue;
    }
    const auto is = [&](char special) { return !escaped && c == special; };
    if (is('|') && depth == 0) return "";
    if ((is('*') || is('?') || is('{')) && !run.empty()) run.pop_back();
    if (run.size() > longest.size()) longest = run;
    run.clear();
    depth += is('(') ? 1 : is(')') ? -1 : 0;
    closer = is('[') ? ']' : is('{') ? '}' : '\0';
  }
  return run.size() > longest.size() ? run : longest;
}

WrittenMatcher write_matcher(const Matcher& matcher) {
  const bool regex = matcher.kind == MatchKind::Regex || matcher.kind == MatchKind::NotRegex;
  const bool opposite = matcher.kind == MatchKind::NotRegex;  // quotes distinguish it from NotLike
  const bool needs_quotes =
      is_quoted(matcher.value) || trim(matcher.value, kBlanks) != matcher.value;
  return {matcher.label, opposite ? "!~" : std::string(to_text(matcher.kind)),
          regex || needs_quotes ? in_double_quotes(matcher.value) : matcher.value};
}

}  // namespace muster::alerting
