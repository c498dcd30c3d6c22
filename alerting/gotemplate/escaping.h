// Escapes strings for HTML, URLs, JavaScript and CSS, with the same output as Go.
//
// Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace muster::alerting::gotemplate {

// The text that Go's html/template writes in place of an unsafe value.
inline constexpr std::string_view kUnsafeValue = "ZgotmplZ";

// The template functions html, js and urlquery.
[[nodiscard]] std::string escape_html(std::string_view text);
[[nodiscard]] std::string escape_javascript(std::string_view text);
[[nodiscard]] std::string escape_query(std::string_view text);

// Escapes for HTML text or an attribute value. With `keeps_entities`, & is not escaped, because the
// input is already HTML.
[[nodiscard]] std::string escape_markup(std::string_view text, bool keeps_entities, bool unquoted);
// With `whole`, `text` is a URL whose structure is preserved. Otherwise it is a value in a query.
[[nodiscard]] std::string escape_url(std::string_view text, bool whole);
[[nodiscard]] std::string escape_css_string(std::string_view text);

[[nodiscard]] bool has_safe_scheme(std::string_view url);  // none, http, https or mailto
[[nodiscard]] bool is_safe_css_value(std::string_view text);

}  // namespace muster::alerting::gotemplate
