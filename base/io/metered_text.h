// A stream buffer that limits how far the YAML parser may read ahead without reporting an item.
//
// base/io/brackets.h measures brackets in advance, but it may misread invalid YAML. This class is
// the bound for that case. It hands out the text in pieces, and counts the syntax characters
// (marks) since the parser last found an item. One long scalar may contain many marks too, so the
// limit is higher than an argument full of JSON needs.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <streambuf>
#include <string>
#include <string_view>
#include <utility>

namespace muster {

class MeteredText : public std::streambuf {
 public:
  static constexpr std::size_t kMarksMax = 65'536;

  struct Exceeded {};  // thrown through the parser

  // `found` returns the number of items that the parser has found so far. Takes ownership of
  // `text`.
  MeteredText(std::string text, std::function<std::size_t()> found)
      : text_(std::move(text)), found_(std::move(found)) {}

 private:
  static constexpr std::size_t kPieceBytes = 2048;

  int_type underflow() override {
    if (gptr() < egptr()) return traits_type::to_int_type(*gptr());
    if (given_ == text_.size()) return traits_type::eof();
    const std::size_t size = std::min(kPieceBytes, text_.size() - given_);
    const std::string_view piece = std::string_view(text_).substr(given_, size);
    if (const std::size_t found = found_(); found != found_before_) {
      found_before_ = found;
      marks_ = 0;
    }
    marks_ += static_cast<std::size_t>(std::count_if(piece.begin(), piece.end(), [](char c) {
      return std::string_view("[{,?&!*\"'").find(c) != std::string_view::npos;
    }));
    if (marks_ > kMarksMax) throw Exceeded();
    char* const begin = text_.data() + given_;
    setg(begin, begin, begin + size);
    given_ += size;
    return traits_type::to_int_type(*begin);
  }

  std::string text_;
  std::function<std::size_t()> found_;
  std::size_t given_ = 0;
  std::size_t found_before_ = 0;
  std::size_t marks_ = 0;
};

}  // namespace muster
