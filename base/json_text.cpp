#include "base/json_text.h"

#include <algorithm>

#include <nlohmann/json.hpp>

namespace muster {

using nlohmann::json;

json read_json(std::string_view text) { return json::parse(text, nullptr, false); }

std::string write_json(const json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

void append_json_string(std::string& out, std::string_view text) {
  const auto plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (std::all_of(text.begin(), text.end(), plain)) {
    out.append(1, '"').append(text).append(1, '"');
  } else {
    out += write_json(text);
  }
}

std::string write_ascii_json(const json& value, int indent) {
  return value.dump(indent, ' ', true, json::error_handler_t::replace);
}

}  // namespace muster
