#include "base/io/brackets.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace muster {
namespace {

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r'; }

// Scans the text line by line. It understands just enough YAML to distinguish structural brackets
// from brackets in scalars.
class BracketScanner {
 public:
  BracketScanner(std::string_view text, const BracketLimits& limits)
      : text_(text), limits_(limits) {}

  std::optional<BracketExcess> excess() {
    while (at_ < text_.size() && !excess_) take_line();
    return excess_;
  }

 private:
  [[nodiscard]] char here(std::size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\n';
  }
  [[nodiscard]] bool ends_word(std::size_t ahead) const {
    return is_blank(here(ahead)) || here(ahead) == '\n';
  }
  [[nodiscard]] std::ptrdiff_t column() const { return static_cast<std::ptrdiff_t>(at_ - line_); }
  void skip_blanks() {
    while (is_blank(here())) ++at_;
  }
  void skip_line() {
    at_ = std::min(text_.find('\n', at_), text_.size() - 1) + 1;
    line_ = at_;
  }

  void take_line() {
    skip_blanks();
    if (here() == '\n') return skip_line();
    const std::string_view mark = text_.substr(at_, 3);
    if (column() == 0 && (mark == "---" || mark == "...") && ends_word(3)) {
      at_ += 3;
      parent_ = -1;
    } else if (scalar_continues_ && column() > parent_) {
      scalar_continues_ = here() != '#';
      return skip_line();
    }
    scalar_continues_ = false;
    if (column() <= parent_) parent_ = -1;  // a key or dash on this line sets it again
    do {
      skip_blanks();
    } while (!excess_ && take_token());
  }

  // Returns false at the end of the line.
  bool take_token() {
    const char c = here();
    if (c == '\n' || c == '#') return skip_line(), false;
    if ((c == '-' || c == '?') && ends_word(1)) {
      parent_ = column();
      ++at_;
    } else if (c == ':' && ends_word(1)) {
      ++at_;
    } else if (c == '"' || c == '\'') {
      const std::ptrdiff_t begin = column();
      skip_quoted();
      take_colon(begin);
    } else if (c == '[' || c == '{') {
      const std::ptrdiff_t begin = column();
      take_brackets();
      take_colon(begin);
    } else if (c == '|' || c == '>') {
      return skip_block(), false;
    } else if (c == '&' || c == '!') {
      while (!ends_word(0)) ++at_;
    } else {
      return take_plain();
    }
    return true;
  }

  // Consumes the colon after a key that started at `column`, if there is a colon.
  void take_colon(std::ptrdiff_t column) {
    skip_blanks();
    if (here() != ':' || !ends_word(1)) return;
    parent_ = column;
    ++at_;
  }

  // Consumes a plain key and returns true, or consumes a plain scalar up to the end of the line.
  bool take_plain() {
    const std::ptrdiff_t begin = column();
    for (; here() != '\n'; ++at_) {
      if (here() == ':' && ends_word(1)) {
        parent_ = begin;
        ++at_;
        return true;
      }
      if (is_blank(here()) && here(1) == '#') return skip_line(), false;
    }
    scalar_continues_ = true;
    return skip_line(), false;
  }

  // Skips a block scalar: all lines that are indented as deeply as its first line, or as its header
  // specifies.
  void skip_block() {
    const std::size_t head = at_;
    skip_line();
    const std::string_view signs = text_.substr(head, at_ - head);
    bool indent_known = signs.find_first_of("123456789") != std::string_view::npos;
    std::ptrdiff_t least = std::max<std::ptrdiff_t>(parent_, 0) + 1;
    while (at_ < text_.size()) {
      const std::size_t first = std::min(text_.find_first_not_of(" \r", at_), text_.size());
      if (first < text_.size() && text_[first] != '\n') {
        const auto depth = static_cast<std::ptrdiff_t>(first - at_);
        if (depth < least) return;
        if (!std::exchange(indent_known, true)) least = depth;
      }
      skip_line();
    }
  }

  void skip_quoted() {
    const char quote = here();
    for (++at_; at_ < text_.size(); ++at_) {
      const char c = text_[at_];
      const bool escaped = quote == '"' ? c == '\\' : c == quote && here(1) == quote;
      if (c == '\n') line_ = at_ + 1;
      if (escaped) {
        ++at_;
      } else if (c == quote) {
        ++at_;
        return;
      }
    }
  }

  struct Open {
    char bracket;
    std::size_t commas = 0;
  };
  void take_brackets() {
    std::vector<Open> open;
    std::size_t marks = 0;
    bool begins = true;  // a token can start here; only then does a quote open a string
    bool ended = false;  // after a closing quote or bracket, a colon needs no space
    do {
      const char c = here();
      const bool blank = c == '\n' || is_blank(c);
      if (c == '#' && (begins || ended || is_blank(text_[at_ - 1]) || text_[at_ - 1] == '\n')) {
        at_ = std::min(text_.find('\n', at_), text_.size());
      } else if (begins && (c == '"' || c == '\'')) {
        ++marks;
        skip_quoted();
        begins = false;
        ended = true;
      } else {
        if (c == '\n') line_ = at_ + 1;
        if (c == '[' || c == '{' || c == ',') ++marks;
        if (!blank) {
          begins = c == '[' || c == '{' || c == ',' || (c == ':' && (ended || ends_word(1)));
          ended = c == ']' || c == '}';
        }
        excess_ = excess_at(open, c);
        ++at_;
      }
      if (marks > limits_.marks) excess_ = BracketExcess{BracketExcess::Of::Marks, at_ - 1};
    } while (!open.empty() && at_ < text_.size() && !excess_);
  }

  [[nodiscard]] std::optional<BracketExcess> excess_at(std::vector<Open>& open, char c) const {
    if (c == '[' || c == '{') {
      if (open.size() == limits_.depth) return BracketExcess{BracketExcess::Of::Depth, at_};
      open.push_back({c});
    } else if (c == ']' || c == '}') {
      open.pop_back();
    } else if (c == ',' && ++open.back().commas > limits_.keys && open.back().bracket == '{') {
      return BracketExcess{BracketExcess::Of::Keys, at_};
    }
    return std::nullopt;
  }

  std::string_view text_;
  const BracketLimits& limits_;
  std::size_t at_ = 0;
  std::size_t line_ = 0;           // offset of the current line
  std::ptrdiff_t parent_ = -1;     // the column of the key or dash that the next value belongs to
  bool scalar_continues_ = false;  // a plain scalar may continue on more deeply indented lines
  std::optional<BracketExcess> excess_;
};

}  // namespace

std::optional<BracketExcess> find_bracket_excess(std::string_view text,
                                                 const BracketLimits& limits) {
  return BracketScanner(text, limits).excess();
}

}  // namespace muster
