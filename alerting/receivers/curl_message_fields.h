// Renders and escapes the fields of a message. The kinds of receiver share these functions.
//
// Driver (templates; no IO).
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "alerting/receivers/re2_message_texts.h"

namespace muster::alerting {

inline constexpr std::size_t kTitleBytesMax = 1024;  // Slack's title, PagerDuty's summary

[[nodiscard]] std::string markup_escaped(const std::string& text);  // escapes &, < and >
[[nodiscard]] TextStyle html_style();
// Puts a backslash before each of `signs`, which must outlive the result.
[[nodiscard]] Templates::Escape backslashed(std::string_view signs);
[[nodiscard]] std::string url_with_path(const std::string& url, const std::string& path);
// Returns the field's value if it is in `known`, or else `fallback`. The service would reject the
// whole message for an unknown value.
[[nodiscard]] std::string one_of(MessageTexts& texts, const char* key,
                                 std::initializer_list<std::string_view> known,
                                 const std::string& fallback);
// Renders the integration's texts for `keys`, and adds the non-empty results to `object`.
void add_fields(MessageTexts& texts, nlohmann::json& object,
                std::initializer_list<const char*> keys, const TextStyle& style = {});
// Returns an object for each item of Integration::lists[key], without empty values.
[[nodiscard]] nlohmann::json rendered_list(MessageTexts& texts, const std::string& key,
                                           const TextStyle& style = {});
// Returns a string, or the list or object that a Go template produced with toJson.
[[nodiscard]] nlohmann::json rendered_value(MessageTexts& texts, const std::string& name,
                                            const std::string& text, std::size_t bytes_max);

}  // namespace muster::alerting
