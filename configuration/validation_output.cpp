#include "configuration/validation_output.h"

#include <algorithm>

#include "base/problem.h"
#include "base/secret_filter.h"

namespace muster::configuration {
namespace {

constexpr std::size_t kLinesShown = 3;
constexpr std::size_t kShownLineBytesMax = 240;

std::vector<std::string> pieces_of(const std::string& text, std::string_view separators) {
  std::vector<std::string> pieces;
  for (std::size_t at = text.find_first_not_of(separators); at != text.npos;) {
    const std::size_t end = text.find_first_of(separators, at);
    pieces.push_back(text.substr(at, end - at));
    at = text.find_first_not_of(separators, end);
  }
  return pieces;
}

}  // namespace

void replace_all(std::string& text, std::string_view from, std::string_view to) {
  for (auto at = text.find(from); at != text.npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
}

std::string summary_of_output(std::string output, const std::string& directory,
                              const std::vector<std::string>& secrets) {
  output = hide_secrets(output, std::vector<std::string_view>(secrets.begin(), secrets.end()));
  replace_all(output, directory, "$(MUSTER_FILES)");
  const std::vector<std::string> lines = pieces_of(output, "\r\n");
  std::string summary;
  for (std::size_t i = lines.size() - std::min(lines.size(), kLinesShown); i < lines.size(); ++i) {
    std::string line = lines[i].substr(0, kShownLineBytesMax);
    line.resize(utf8_length(line));
    std::ranges::replace_if(
        line, [](char c) { return (c >= 0 && c < ' ') || c == '\x7f'; }, ' ');
    summary += (summary.empty() ? "" : "; ") + line;
  }
  return summary;
}

}  // namespace muster::configuration
