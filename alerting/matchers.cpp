#include "alerting/matchers.h"

#include <algorithm>
#include <array>
#include <optional>

#include "alerting/rules.h"
#include "base/ids.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

constexpr std::string_view kBlanks = " \t";
// What a name has none of and a regular expression often.
constexpr std::string_view kRegexSigns = "()[]{}|^$+?\\";
constexpr std::array<std::string_view, 6> kOperators{"=~", "!~", "!=", "==", "=", "~"};

std::string_view trimmed(std::string_view text) {
  const std::size_t begin = std::min(text.find_first_not_of(kBlanks), text.size());
  const std::size_t end = text.find_last_not_of(kBlanks) + 1;  // npos + 1 is 0
  return text.substr(begin, end > begin ? end - begin : 0);
}

bool in_identifier(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

tl::unexpected<Error> wrong(std::string text) {
  return fail(Code::InvalidArgument, std::move(text));
}

template <class List>
std::string listed(const List& all) {
  std::string text;
  for (const std::string_view one : all) {
    text += text.empty() ? "" : ", ";
    text += one;
  }
  return text;
}

bool is_quoted(std::string_view value) { return value.starts_with('"'); }

// Of a value in quotes what it stands for; \" \\ and \n are escapes, as in Alertmanager.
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

// Who means a regular expression and writes no quotes, or whose shell took them.
Status check_bare(const WrittenMatcher& written) {
  const std::string& value = written.value;
  const bool regex =
      value.find(".*") != value.npos || value.find_first_of(kRegexSigns) != value.npos;
  if (written.op != "!~" || is_quoted(value) || !regex) return {};
  return wrong(written.label + "!~" + value + " may mean two things: write '" + written.label +
               "!~\"" + value + "\"' for a regular expression, with the quotes, or " +
               written.label + "!~web* for names, in which * stands for any text");
}

// Nodes, workloads and clusters are called what valid_name() says.
Status check_name(const Matcher& matcher) {
  const std::string& value = matcher.value;
  const bool any =
      matcher.label == "alertname" || matcher.label == "severity" || matcher.label == "zone";
  if (any || value.empty()) return {};
  const std::string none = "no " + matcher.label + " can be called " + in_quotes(value);
  if (matcher.kind == MatchKind::Equal && !valid_name(value)) return wrong(none);
  const auto fits = [](char c) { return c == '*' || valid_name(std::string{'a', c, 'a'}); };
  if (matcher.kind == MatchKind::Like && !std::all_of(value.begin(), value.end(), fits)) {
    return wrong(none + ": after ~ only * is special; a regular expression follows =~");
  }
  return {};
}

}  // namespace

Result<WrittenMatcher> take_apart(std::string_view text) {
  text = trimmed(text);
  const auto sign = std::find_if_not(text.begin(), text.end(), in_identifier);
  WrittenMatcher written;
  written.label = std::string(text.begin(), sign);
  const std::string_view rest = trimmed(text.substr(written.label.size()));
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
  written.value = trimmed(rest.substr(op->size()));
  return written;
}

Result<Matcher> read_matcher(const WrittenMatcher& written, const WholeMatch& whole_match) {
  const auto kind = kind_of(written.op, is_quoted(written.value));
  if (!kind) return wrong("op: expected one of ==, !=, =~, !~, ~, found " + in_quotes(written.op));
  if (std::find(kAlertLabels.begin(), kAlertLabels.end(), written.label) == kAlertLabels.end()) {
    return wrong("no alert has a label " + in_quotes(written.label) + ": there are " +
                 listed(kAlertLabels));
  }
  if (Status clear = check_bare(written); !clear) return tl::unexpected(clear.error());
  Matcher matcher{written.label, *kind, written.value};
  if (is_quoted(written.value)) {
    auto value = unquoted(written.value);
    if (!value) return tl::unexpected(value.error());
    matcher.value = std::move(*value);
  }
  if (*kind == MatchKind::Regex || *kind == MatchKind::NotRegex) {
    const Result<bool> tried = whole_match("", matcher.value);
    if (!tried) return tl::unexpected(tried.error());
  }
  if (Status named = check_name(matcher); !named) return tl::unexpected(named.error());
  return matcher;
}

WrittenMatcher write_matcher(const Matcher& matcher) {
  const bool regex = matcher.kind == MatchKind::Regex || matcher.kind == MatchKind::NotRegex;
  const bool opposite = matcher.kind == MatchKind::NotRegex;  // which its quotes tell from NotLike
  const bool needs_them = is_quoted(matcher.value) || trimmed(matcher.value) != matcher.value;
  return {matcher.label, opposite ? "!~" : std::string(to_text(matcher.kind)),
          regex || needs_them ? in_double_quotes(matcher.value) : matcher.value};
}

}  // namespace muster::alerting
