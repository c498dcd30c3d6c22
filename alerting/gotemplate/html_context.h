// Tracks the HTML context in the literal text of a template, to decide how to escape the next
// value.
//
// Pure. The output matches Go's html/template. Values in scripts, event handlers and srcset are
// refused, because mail does not need them.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "alerting/gotemplate/value.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

// The escaping function at the end of an action's pipeline, if any. HtmlContext applies this
// function itself, instead of its own escaping of the same kind.
enum class LastFunction : std::uint8_t { Other, Html, UrlQuery };

class HtmlContext {
 public:
  // Appends literal `text` to `out`. Removes comments, and escapes a < that starts no tag.
  // InvalidArgument: a malformed tag.
  [[nodiscard]] Status add_text(std::string_view text, std::string& out);

  // Escapes `text`, the printed form of a value of `type`, for the current context.
  // InvalidArgument: no value is allowed here.
  [[nodiscard]] Result<std::string> escape(std::string_view text, Type type, LastFunction last);

  // InvalidArgument: a tag, a comment or an element such as <style> is still open.
  [[nodiscard]] Status finish() const;

  auto operator<=>(const HtmlContext&) const = default;

 private:
  enum class Place : std::uint8_t {
    Text,
    Comment,
    RawText,
    Tag,
    Name,
    AfterName,
    BeforeValue,
    Value
  };
  // The language of an attribute value, or of the content of <style>, <script>, <title> or
  // <textarea>.
  enum class Language : std::uint8_t { Plain, Url, Css, Unsupported };
  enum class CssPlace : std::uint8_t { Code, String, Url, BlockComment, LineComment };
  enum class UrlPart : std::uint8_t { Start, Path, Query };

  static Language language_of(std::string_view attribute);
  static std::string without_tags(std::string_view html);
  Status read(std::string_view& text, std::string& out);
  void read_text(std::string_view& text, std::string& out);
  void read_raw_text(std::string_view& text, std::string& out);
  Status read_in_tag(std::string_view& text);
  Status read_value(std::string_view& text);
  void read_css(std::string_view text, std::string& out);
  void read_css_code(std::string_view& text);
  void read_css_string(std::string_view& text);
  void read_url(std::string_view text);
  void enter(Place place, Language language);
  [[nodiscard]] std::string escape_in_url(std::string_view text, Type type,
                                          LastFunction last) const;

  Place place_ = Place::Text;
  std::string_view element_;  // the current raw-text element, in its start tag or its content
  Language language_ = Language::Plain;
  char quote_ = 0;  // the quote around the attribute value; 0 if none
  CssPlace css_ = CssPlace::Code;
  char css_quote_ = 0;
  UrlPart url_ = UrlPart::Start;
};

}  // namespace muster::alerting::gotemplate
