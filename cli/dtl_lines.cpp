#include "cli/dtl_lines.h"

#include <algorithm>
#include <sstream>
#include <vector>

#include <dtl/dtl.hpp>

namespace muster::agent {
namespace {

constexpr std::size_t kLinesMax = 50'000;  // the diff takes quadratic time if no lines match

std::vector<std::string> lines_in(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.size(), text.find('\n'));
    lines.emplace_back(text.substr(0, end));
    if (end == text.size()) lines.back() += "\n\\ No newline at end of file";
    text.remove_prefix(std::min(text.size(), end + 1));
  }
  return lines;
}

}  // namespace

std::string unified_difference(const std::string& old_name, std::string_view before,
                               const std::string& new_name, std::string_view after) {
  if (before == after) return "";
  const std::vector<std::string> old_lines = lines_in(before);
  const std::vector<std::string> new_lines = lines_in(after);
  if (before.find('\0') != before.npos || after.find('\0') != after.npos ||
      old_lines.size() + new_lines.size() > kLinesMax) {
    return "Files " + old_name + " and " + new_name + " differ\n";
  }
  dtl::Diff<std::string> difference(old_lines, new_lines);
  difference.compose();
  difference.composeUnifiedHunks();
  std::ostringstream out;
  out << "--- " << old_name << "\n+++ " << new_name << "\n";
  difference.printUnifiedFormat(out);
  return out.str();
}

}  // namespace muster::agent
