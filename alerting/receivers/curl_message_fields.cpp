#include "alerting/receivers/curl_message_fields.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/receivers/wording.h"
#include "base/json_text.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

std::string html_escaped(const std::string& text) {
  std::string out;
  for (const char c : markup_escaped(text))
    out += c == '"' ? "&quot;" : c == '\'' ? "&#39;" : std::string(1, c);
  return out;
}

}  // namespace

std::string markup_escaped(const std::string& text) {
  std::string out;
  for (const char c : text) {
    out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  }
  return out;
}

TextStyle html_style() { return {html_escaped, gotemplate::Format::Html}; }

Templates::Escape backslashed(std::string_view signs) {
  return [signs](const std::string& text) {
    std::string out;
    for (const char c : text) out.append(signs.find(c) == signs.npos ? "" : "\\").append(1, c);
    return out;
  };
}

std::string url_with_path(const std::string& url, const std::string& path) {
  return url.substr(0, url.find_last_not_of('/') + 1) + path;
}

std::string one_of(MessageTexts& texts, const char* key,
                   std::initializer_list<std::string_view> known, const std::string& fallback) {
  const std::string value = trimmed_text(texts.field(key));
  for (const std::string_view one : known) {
    if (lower_case(std::string(one)) == lower_case(value)) return std::string(one);
  }
  return fallback;
}

void add_fields(MessageTexts& texts, json& object, std::initializer_list<const char*> keys,
                const TextStyle& style) {
  for (const char* key : keys) {
    const std::string value = texts.field(key, "", style);
    if (!value.empty()) object[key] = cut_text(value, kTitleBytesMax);
  }
}

json rendered_list(MessageTexts& texts, const std::string& key, const TextStyle& style) {
  json list = json::array();
  const auto found = texts.to().lists.find(key);
  if (found == texts.to().lists.end()) return list;
  for (const Texts& item : found->second) {
    json& object = list.emplace_back(json::object());
    for (const auto& [name, text] : item) {
      const std::string value = texts.render(key, text, style).value_or("");
      if (!value.empty()) object[name] = cut_text(value, 2 * kTitleBytesMax);
    }
  }
  return list;
}

json rendered_value(MessageTexts& texts, const std::string& name, const std::string& text,
                    std::size_t bytes_max) {
  // Limits the nesting depth, because JSON is written recursively.
  constexpr std::size_t kBracketsMax = 1000;
  const std::optional<std::string> own = texts.render(name, text);
  const std::string value = own ? *own : texts.mustache("{{title}}\n\n{{text}}");
  if (own && value.size() <= bytes_max && text.find("toJson") != std::string::npos &&
      is_go_template(text)) {
    const auto opens = std::ranges::count_if(value, [](char c) { return c == '[' || c == '{'; });
    json structure = std::cmp_less_equal(opens, kBracketsMax) ? read_json(value) : json();
    if (structure.is_structured()) return structure;
  }
  return value.size() <= bytes_max ? value : cut_text(value, bytes_max);
}

}  // namespace muster::alerting
