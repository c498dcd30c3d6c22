#include "base/json_text.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

namespace muster {

using nlohmann::json;

json read_json(std::string_view text) { return json::parse(text, nullptr, false); }

std::string write_json(const json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

void append_json_string(std::string& out, std::string_view text) {
  static constexpr auto kPlain = [] {
    std::array<bool, 256> plain{};
    for (unsigned char c = ' '; c <= '~'; ++c) plain[c] = c != '"' && c != '\\';
    return plain;
  }();
  if (std::all_of(text.begin(), text.end(), [](unsigned char c) { return kPlain[c]; })) {
    out += '"';
    out += text;
    out += '"';
  } else {
    out += write_json(text);
  }
}

std::string write_ascii_json(const json& value, int indent) {
  return value.dump(indent, ' ', true, json::error_handler_t::replace);
}

}  // namespace muster
