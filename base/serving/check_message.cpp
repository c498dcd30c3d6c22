#include "base/serving/check_message.h"

#include <algorithm>
#include <vector>

#include "base/model/check.h"
#include "base/problem.h"
#include "base/secret_filter.h"

namespace muster {

std::string check_message(std::string_view text) {
  std::size_t end = std::min(text.size(), kCheckMessageBytesMax);
  // Cut before a character, which has at most three continuation bytes.
  for (int i = 0; i < 3 && end < text.size() && (text[end] & 0xc0) == 0x80; ++i) --end;
  text = text.substr(0, end);
  std::string line;
  while (!text.empty()) {
    const std::size_t good = utf8_length(text);
    line.append(text.substr(0, good)).append(good < text.size() ? "?" : "");
    text.remove_prefix(std::min(good + 1, text.size()));
  }
  for (char& c : line) {
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = c == '\t' ? ' ' : '?';
  }
  return line;
}

std::string redacted_check_message(const std::string& text,
                                   const std::map<std::string, std::string>& secrets) {
  std::vector<std::string_view> values;
  values.reserve(secrets.size());
  for (const auto& [name, value] : secrets) values.emplace_back(value);
  return check_message(hide_secrets(text, values));
}

}  // namespace muster
