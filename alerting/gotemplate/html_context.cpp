#include "alerting/gotemplate/html_context.h"

#include <algorithm>
#include <array>
#include <utility>

#include "alerting/gotemplate/characters.h"
#include "alerting/gotemplate/escaping.h"
#include "alerting/gotemplate/faults.h"
#include "base/text.h"

namespace muster::alerting::gotemplate {
namespace {

constexpr std::array<std::string_view, 4> kRawTextElements{"script", "style", "textarea", "title"};
// Attributes that hold a URL, in addition to those with src, uri or url in their name.
constexpr std::string_view kUrlAttributes =
    " action archive background cite classid codebase data formaction href icon longdesc manifest"
    " poster profile usemap xmlns ";
// These attributes change how a page is interpreted or where it sends data, so a template value may
// not produce their names.
constexpr std::string_view kSensitiveAttributes =
    " async challenge charset content crossorigin defer enctype form formenctype formmethod"
    " formnovalidate keytype language method novalidate pattern rel sandbox srcdoc type value ";

bool is_listed(std::string_view list, const std::string& word) {
  return list.find(" " + word + " ") != std::string_view::npos;
}

bool is_html_space(char c) { return is_one_of(c, " \t\n\f\r"); }

std::string_view take_until(std::string_view& text, std::string_view stops) {
  return take_while(text, [&](char c) { return !is_one_of(c, stops); });
}

// Removes everything up to and including `end`. If `end` does not occur, removes all of `text` and
// returns false.
bool skip_past(std::string_view& text, std::string_view end) {
  const std::size_t at = text.find(end);
  text.remove_prefix(std::min(at, text.size()));
  return take_prefix(text, end);
}

// Returns the length of the tag name at the start of `text`.
std::size_t tag_name_length(std::string_view text) {
  if (!is_letter(char_at(text, 0))) return 0;
  std::size_t at = 1;
  while (is_alphanumeric(char_at(text, at)) ||
         (is_one_of(char_at(text, at), ":-") && is_alphanumeric(char_at(text, at + 1))))
    ++at;
  return at;
}

// Appends a < that starts no tag.
void append_stray_bracket(std::string_view& text, std::string& out) {
  out += starts_with_ignoring_case(text, "<!doctype") ? "<" : "&lt;";
  text.remove_prefix(1);
}

// Resolves the character references that can change the context within a URL or CSS.
std::string with_references_resolved(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    if (take_prefix(text, "&quot;")) {
      out += '"';
    } else if (take_prefix(text, "&apos;")) {
      out += '\'';
    } else if (take_prefix(text, "&#")) {
      const bool hex = take_prefix(text, "x") || take_prefix(text, "X");
      int point = 0;
      for (const char c : take_while(text, hex ? is_hex_digit : is_digit))
        point = std::min(point * (hex ? 16 : 10) + (is_digit(c) ? c - '0' : (c | 0x20) - 'a' + 10),
                         0x7f);
      take_prefix(text, ";");
      out += point == 0 ? '#' : static_cast<char>(point);
    } else {
      out += take_rune(text).bytes;
    }
  }
  return out;
}

// `code` is the CSS that precedes an opening parenthesis.
bool ends_with_url_keyword(std::string_view code) {
  while (!code.empty() && is_html_space(code.back())) code.remove_suffix(1);
  if (code.size() < 3 || !starts_with_ignoring_case(code.substr(code.size() - 3), "url"))
    return false;
  const char before = char_at(code, code.size() - 4);
  return !is_alphanumeric(before) && !is_one_of(before, "-_");
}

}  // namespace

HtmlContext::Language HtmlContext::language_of(std::string_view attribute) {
  std::string name = lower_case(std::string(attribute));
  if (name.starts_with("xmlns:")) return Language::Url;
  name.erase(0, name.starts_with("data-") ? 5 : name.find(':') + 1);
  if (name == "style") return Language::Css;
  if (name == "srcset" || name.starts_with("on")) return Language::Unsupported;
  if (name == "srcdoc" || name == "srclang") return Language::Plain;
  const auto has = [&](std::string_view part) { return name.find(part) != std::string::npos; };
  return is_listed(kUrlAttributes, name) || has("src") || has("uri") || has("url")
             ? Language::Url
             : Language::Plain;
}

void HtmlContext::enter(Place place, Language language) {
  const std::string_view element = element_;
  *this = {};
  place_ = place;
  language_ = language;
  element_ = element;
}

Status HtmlContext::add_text(std::string_view text, std::string& out) {
  while (!text.empty()) {
    if (auto done = read(text, out); !done) return done;
  }
  return {};
}

Status HtmlContext::read(std::string_view& text, std::string& out) {
  if (place_ == Place::Text) {
    read_text(text, out);
  } else if (place_ == Place::RawText) {
    read_raw_text(text, out);
  } else if (place_ == Place::Comment) {
    if (skip_past(text, "-->")) place_ = Place::Text;
  } else {
    const std::string_view start = text;
    auto done = place_ == Place::Value ? read_value(text) : read_in_tag(text);
    out += start.substr(0, start.size() - text.size());
    return done;
  }
  return {};
}

void HtmlContext::read_text(std::string_view& text, std::string& out) {
  out += take_until(text, "<");
  if (text.empty()) return;
  if (take_prefix(text, "<!--")) {
    place_ = Place::Comment;
    return;
  }
  const std::size_t start = text.starts_with("</") ? 2 : 1;
  const std::string_view name = text.substr(start, tag_name_length(text.substr(start)));
  if (name.empty()) return append_stray_bracket(text, out);
  for (const std::string_view element : kRawTextElements) {
    if (start == 1 && name.size() == element.size() && starts_with_ignoring_case(name, element))
      element_ = element;
  }
  out += text.substr(0, start + name.size());
  text.remove_prefix(start + name.size());
  place_ = Place::Tag;
}

void HtmlContext::read_raw_text(std::string_view& text, std::string& out) {
  std::size_t end = text.find("</");
  while (end != std::string_view::npos &&
         !(starts_with_ignoring_case(text.substr(end + 2), element_) &&
           is_one_of(char_at(text, end + 2 + element_.size()), "> \t\n\f/"))) {
    end = text.find("</", end + 2);
  }
  std::string_view content = text.substr(0, end);
  text.remove_prefix(content.size());
  if (language_ == Language::Css) {
    read_css(content, out);
  } else if (language_ == Language::Unsupported) {
    out += content;
  } else {
    while (out += take_until(content, "<"), !content.empty()) append_stray_bracket(content, out);
  }
  if (!text.empty()) *this = {};
}

Status HtmlContext::read_in_tag(std::string_view& text) {
  if (place_ != Place::Name) take_while(text, is_html_space);
  if (text.empty()) return {};
  if (place_ == Place::AfterName) {
    place_ = take_prefix(text, "=") ? Place::BeforeValue : Place::Tag;
  } else if (place_ == Place::BeforeValue) {
    place_ = Place::Value;
    quote_ = take_prefix(text, "\"") ? '"' : take_prefix(text, "'") ? '\'' : '\0';
  } else if (place_ == Place::Tag && take_prefix(text, ">")) {
    enter(element_.empty() ? Place::Text : Place::RawText, element_ == "style" ? Language::Css
                                                           : element_ == "script"
                                                               ? Language::Unsupported
                                                               : Language::Plain);
  } else {
    const std::string_view name = take_until(text, " \t\n\f\r=>\"'<");
    if (is_one_of(char_at(text, 0), "\"'<") || (place_ == Place::Tag && name.empty()))
      return invalid("the HTML has " + in_quotes(text) + " in place of the name of an attribute");
    if (place_ == Place::Tag) language_ = language_of(name);
    place_ = text.empty() ? Place::Name : Place::AfterName;
  }
  return {};
}

Status HtmlContext::read_value(std::string_view& text) {
  const std::string_view value =
      take_until(text, quote_ != 0 ? std::string_view(&quote_, 1) : " \t\n\f\r>");
  if (quote_ == 0 && value.find_first_of("\"'<=`") != std::string_view::npos)
    return invalid("the value " + in_quotes(value) + " of an HTML attribute needs quotes");
  if (!text.empty()) {
    if (quote_ != 0) text.remove_prefix(1);
    enter(Place::Tag, Language::Plain);
  } else if (language_ == Language::Url) {
    read_url(with_references_resolved(value));
  } else if (language_ == Language::Css) {
    std::string unused;  // comments inside an attribute are not removed
    read_css(with_references_resolved(value), unused);
  }
  return {};
}

void HtmlContext::read_url(std::string_view text) {
  if (text.find_first_of("?#") != std::string_view::npos) {
    url_ = UrlPart::Query;
  } else if (url_ == UrlPart::Start && !std::all_of(text.begin(), text.end(), is_html_space)) {
    url_ = UrlPart::Path;
  }
}

void HtmlContext::read_css(std::string_view text, std::string& out) {
  while (!text.empty()) {
    const std::string_view start = text;
    if (css_ == CssPlace::BlockComment) {
      out += ' ';
      if (skip_past(text, "*/")) css_ = CssPlace::Code;
    } else if (css_ == CssPlace::LineComment) {
      take_until(text, "\n\f\r");
      if (!text.empty()) css_ = CssPlace::Code;
    } else {
      if (css_ == CssPlace::Code) {
        read_css_code(text);
      } else {
        read_css_string(text);
      }
      const bool in_comment = css_ == CssPlace::BlockComment || css_ == CssPlace::LineComment;
      out += start.substr(0, start.size() - text.size() - (in_comment ? 2 : 0));
    }
  }
}

void HtmlContext::read_css_code(std::string_view& text) {
  const std::string_view code = take_until(text, "(\"'/");
  if (text.empty()) return;
  const char sign = text[0];
  text.remove_prefix(1);
  if (sign == '/') {
    css_ = take_prefix(text, "*")   ? CssPlace::BlockComment
           : take_prefix(text, "/") ? CssPlace::LineComment
                                    : CssPlace::Code;
  } else if (sign != '(') {
    css_ = CssPlace::String;
    css_quote_ = sign;
  } else if (ends_with_url_keyword(code)) {
    take_while(text, is_html_space);
    css_ = CssPlace::Url;
    css_quote_ = take_prefix(text, "\"") ? '"' : take_prefix(text, "'") ? '\'' : '\0';
  }
}

void HtmlContext::read_css_string(std::string_view& text) {
  const std::string_view ends = css_quote_ != 0 ? std::string_view(&css_quote_, 1) : ") \t\n\f\r";
  std::size_t end = 0;
  while (end < text.size() && !is_one_of(text[end], ends)) end += text[end] == '\\' ? 2U : 1U;
  if (end >= text.size()) return read_url(std::exchange(text, {}));
  text.remove_prefix(end + 1);
  css_ = CssPlace::Code;
  css_quote_ = 0;
  url_ = UrlPart::Start;
}

std::string HtmlContext::without_tags(std::string_view html) {
  HtmlContext context;
  std::string plain;
  std::string unused;
  while (!html.empty()) {
    const std::string_view start = html;
    const Place before = context.place_;
    const bool is_code = context.language_ != Language::Plain;
    if (!context.read(html, unused)) break;
    const std::string_view piece = start.substr(0, start.size() - html.size());
    if (before == Place::RawText && !is_code) plain += piece;
    if (before == Place::Text)
      plain += context.place_ == Place::Text ? piece : piece.substr(0, piece.rfind('<'));
  }
  return plain;
}

std::string HtmlContext::escape_in_url(std::string_view text, Type type, LastFunction last) const {
  const bool trusted = type == Type::Url;
  std::string url(text);
  if (url_ == UrlPart::Start && !trusted && !has_safe_scheme(text))
    url = "#" + std::string(kUnsafeValue);
  if (last == LastFunction::UrlQuery) return escape_query(url);
  if (css_ == CssPlace::String && url_ != UrlPart::Query) return escape_css_string(url);
  return escape_url(url, trusted || url_ != UrlPart::Query);
}

Result<std::string> HtmlContext::escape(std::string_view text, Type type, LastFunction last) {
  if (place_ == Place::Comment || css_ == CssPlace::BlockComment || css_ == CssPlace::LineComment)
    return "";
  if (place_ == Place::Tag || place_ == Place::Name || place_ == Place::AfterName) {
    const std::string name = lower_case(std::string(text));
    const bool safe = !name.empty() && std::all_of(name.begin(), name.end(), is_alphanumeric) &&
                      language_of(name) == Language::Plain &&
                      !is_listed(kSensitiveAttributes, name);
    enter(Place::Name, place_ == Place::Name ? language_ : Language::Plain);
    return safe ? name : std::string(kUnsafeValue);
  }
  if (language_ == Language::Unsupported)
    return invalid("a value cannot stand in a script, an event handler or a srcset");
  if (place_ == Place::BeforeValue) place_ = Place::Value;
  std::string escaped(text);
  if (language_ == Language::Url || css_ != CssPlace::Code) {
    escaped = escape_in_url(text, type, last);
  } else if (last == LastFunction::UrlQuery) {
    escaped = escape_query(text);
  }
  if (language_ == Language::Css && css_ == CssPlace::Code && !is_safe_css_value(escaped))
    escaped = kUnsafeValue;
  if (place_ == Place::RawText && language_ == Language::Css) return escaped;
  const bool unquoted = place_ == Place::Value && quote_ == 0;
  if (last == LastFunction::Html && !unquoted) return escape_html(escaped);
  const bool is_html = type == Type::Html && language_ == Language::Plain;
  if (is_html && place_ == Place::Text) return escaped;
  if (is_html && place_ == Place::Value) escaped = without_tags(escaped);
  return escape_markup(escaped, is_html, unquoted);
}

Status HtmlContext::finish() const {
  if (place_ == Place::Text) return {};
  return invalid("the HTML ends inside " + (place_ == Place::Comment ? "a comment"
                                            : place_ == Place::RawText
                                                ? "<" + std::string(element_) + ">"
                                                : "a tag"));
}

}  // namespace muster::alerting::gotemplate
