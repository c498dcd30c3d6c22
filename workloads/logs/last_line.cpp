#include "workloads/logs/last_line.h"

#include <algorithm>

#include "base/problem.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kLineBytesMax = 200;

}  // namespace

std::string last_line(std::string_view text) {
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r' || text.back() == ' ')) {
    text.remove_suffix(1);
  }
  const std::size_t before = text.rfind('\n');
  if (before != text.npos) text.remove_prefix(before + 1);
  std::size_t length = std::min(text.size(), kLineBytesMax);
  const auto inside = [&](std::size_t at) { return (text[at] & 0xc0) == 0x80; };  // mid-character
  while (length > 0 && length < text.size() && inside(length)) --length;
  std::string line(text.substr(0, length));
  std::replace(line.begin(), line.end(), '\t', ' ');
  if (!one_line_text(line)) {
    std::replace_if(
        line.begin(), line.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  }
  return line;
}

}  // namespace muster::workloads
