#include "base/io/brackets.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace muster {
namespace {

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r'; }

// Goes through the text line by line, as far as is needed to tell brackets from text.
class Survey {
 public:
  Survey(std::string_view text, const BracketLimits& limits) : text_(text), limits_(limits) {}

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
    } else if (text_goes_on_ && column() > parent_) {
      text_goes_on_ = here() != '#';
      return skip_line();
    }
    text_goes_on_ = false;
    if (column() <= parent_) parent_ = -1;  // what a key or a dash here sets anew
    do {
      skip_blanks();
    } while (!excess_ && take_token());
  }

  // False when the line is over.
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

  // Of a key that began at `column`.
  void take_colon(std::ptrdiff_t column) {
    skip_blanks();
    if (here() != ':' || !ends_word(1)) return;
    parent_ = column;
    ++at_;
  }

  // A key, and true; or text to the end of its line.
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
    text_goes_on_ = true;
    return skip_line(), false;
  }

  // Text whose lines stand as they are: all that are as deep as the first, or as its head says.
  void skip_block() {
    const std::size_t head = at_;
    skip_line();
    const std::string_view signs = text_.substr(head, at_ - head);
    bool told = signs.find_first_of("123456789") != std::string_view::npos;
    std::ptrdiff_t least = std::max<std::ptrdiff_t>(parent_, 0) + 1;
    while (at_ < text_.size()) {
      const std::size_t first = std::min(text_.find_first_not_of(" \r", at_), text_.size());
      if (first < text_.size() && text_[first] != '\n') {
        const auto depth = static_cast<std::ptrdiff_t>(first - at_);
        if (depth < least) return;
        if (!std::exchange(told, true)) least = depth;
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
    bool begins = true;  // a word would, here: only there a quote is one
    bool ended = false;  // a quote or a bracket just has: a colon behind it needs no blank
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
  std::size_t line_ = 0;        // where the line begins that is read
  std::ptrdiff_t parent_ = -1;  // the column of the key or dash that the next value belongs to
  bool text_goes_on_ = false;   // on deeper lines
  std::optional<BracketExcess> excess_;
};

}  // namespace

std::optional<BracketExcess> too_much_in_brackets(std::string_view text,
                                                  const BracketLimits& limits) {
  return Survey(text, limits).excess();
}

}  // namespace muster
