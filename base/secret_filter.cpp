#include "base/secret_filter.h"

#include <algorithm>
#include <unordered_set>
#include <vector>

namespace muster {
namespace {

constexpr std::size_t kWordBytesMin = 4;  // shorter words occur by chance
constexpr std::size_t kRunBytes = 8;
constexpr std::string_view kLineEnds = "\r\n";
constexpr std::string_view kWordEnds = " \t\r\n;\"'\\{}:@/=&?,";

template <class Visit>
void each_piece(std::string_view text, std::string_view separators, const Visit& visit) {
  for (std::size_t at = text.find_first_not_of(separators); at != text.npos;) {
    const std::size_t end = text.find_first_of(separators, at);
    visit(text.substr(at, end - at));
    at = text.find_first_not_of(separators, end);
  }
}

// Marks first, so that hiding one secret cannot keep another from being found.
class SecretMarks {
 public:
  explicit SecretMarks(std::string_view text) : text_(text), is_secret_(text.size()) {
    for (std::size_t at = 0; at + kRunBytes <= text.size(); ++at)
      unmarked_runs_.insert(text.substr(at, kRunBytes));
  }

  void add(std::string_view secret) {
    std::size_t lines = 0;
    each_piece(secret, kLineEnds, [&](std::string_view /*line*/) { ++lines; });
    each_piece(secret, kLineEnds, [&](std::string_view line) {
      if (lines == 1 || line.size() >= kWordBytesMin) mark_piece(line);
    });
    each_piece(secret, kWordEnds, [&](std::string_view word) {
      if (word.size() >= kWordBytesMin) mark_piece(word);
    });
    for (std::size_t at = 0; at + kRunBytes <= secret.size(); ++at) {
      const std::string_view run = secret.substr(at, kRunBytes);
      if (unmarked_runs_.erase(run) != 0) mark_all(run);
    }
  }

  [[nodiscard]] std::string hidden() const {
    std::string out;
    for (std::size_t i = 0; i < text_.size(); ++i) {
      if (!is_secret_[i]) out += text_[i];
      if (is_secret_[i] && (i == 0 || !is_secret_[i - 1])) out += "<secret>";
    }
    return out;
  }

 private:
  void mark(std::size_t at, std::size_t size) {
    std::fill_n(is_secret_.begin() + static_cast<std::ptrdiff_t>(at), size, true);
  }
  void mark_all(std::string_view piece) {
    for (auto at = text_.find(piece); at != text_.npos; at = text_.find(piece, at + 1))
      mark(at, piece.size());
  }
  // Longer pieces are found by their runs.
  void mark_piece(std::string_view piece) {
    if (piece.size() < kRunBytes) mark_all(piece);
    for (std::size_t size = kWordBytesMin; size < std::min(piece.size(), kRunBytes); ++size) {
      if (text_.ends_with(piece.substr(0, size))) mark(text_.size() - size, size);
    }
  }

  std::string_view text_;
  std::vector<bool> is_secret_;
  std::unordered_set<std::string_view> unmarked_runs_;  // of text_
};

}  // namespace

std::string hide_secrets(const std::string& text, std::span<const std::string_view> secrets) {
  if (text.empty() || secrets.empty()) return text;
  SecretMarks marks(text);
  for (const std::string_view secret : secrets) marks.add(secret);
  return marks.hidden();
}

}  // namespace muster
