#include "base/problem.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <utility>

#include "base/outages.h"

namespace muster {
namespace {

constexpr std::size_t kQuotedBytesMax = 60;

bool control(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }

// The length of the well-formed sequence at the start of `bytes`; 0: there is none.
std::size_t sequence_length(std::string_view bytes) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(bytes[i]); };
  if (byte(0) < 0x80) return 1;
  const std::size_t length = byte(0) >= 0xf0 ? 4 : byte(0) >= 0xe0 ? 3 : 2;
  if (byte(0) < 0xc2 || byte(0) > 0xf4 || bytes.size() < length) return 0;
  // The second byte carries the rules against overlong forms, surrogates and above U+10FFFF.
  const unsigned low = byte(0) == 0xe0 ? 0xa0 : byte(0) == 0xf0 ? 0x90 : 0x80;
  const unsigned high = byte(0) == 0xed ? 0x9f : byte(0) == 0xf4 ? 0x8f : 0xbf;
  if (byte(1) < low || byte(1) > high) return 0;
  for (std::size_t i = 2; i < length; ++i) {
    if (byte(i) < 0x80 || byte(i) > 0xbf) return 0;
  }
  return length;
}

constexpr std::size_t kWordBytes = sizeof(std::uint64_t);

bool begins_with_ascii_word(std::string_view bytes) {
  if (bytes.size() < kWordBytes) return false;
  std::uint64_t word = 0;
  std::memcpy(&word, bytes.data(), kWordBytes);
  return (word & 0x8080'8080'8080'8080) == 0;
}

// Of a well-formed sequence.
char32_t code_point(std::string_view sequence) {
  constexpr std::array<unsigned, 5> kOfFirst{0, 0x7f, 0x1f, 0x0f, 0x07};
  char32_t point = static_cast<unsigned char>(sequence[0]) & kOfFirst.at(sequence.size());
  for (const char c : sequence.substr(1)) point = point << 6 | (static_cast<unsigned char>(c) & 63);
  return point;
}

// Controls, blanks that are none, joiners, marks that turn the direction of text (Unicode's
// categories Cc, Cf, Zl, Zp and Zs but for the blank, as far as they are in use).
bool unseen(char32_t point) {
  struct Range {
    char32_t first, last;
  };
  constexpr std::array kUnseen{
      Range{0, 0x1f},          Range{0x7f, 0xa0},     Range{0xad, 0xad},     Range{0x61c, 0x61c},
      Range{0x1680, 0x1680},   Range{0x180e, 0x180e}, Range{0x2000, 0x200f}, Range{0x2028, 0x202f},
      Range{0x205f, 0x206f},   Range{0x3000, 0x3000}, Range{0xfeff, 0xfeff}, Range{0xfff9, 0xfffb},
      Range{0xe0000, 0xe0fff},
  };
  return std::any_of(kUnseen.begin(), kUnseen.end(), [&](const Range& range) {
    return point >= range.first && point <= range.last;
  });
}

// `piece` says how many bytes come next, and whether they are put there as they are.
template <class Piece>
std::string quoted(std::string_view outside, Piece piece) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string text = "\"";
  std::string_view rest = outside;
  while (!rest.empty() && outside.size() - rest.size() < kQuotedBytesMax) {
    const auto [length, shown] = piece(rest);
    const std::string_view next = rest.substr(0, length);
    rest.remove_prefix(length);
    if (next == "\"" || next == "\\") text += '\\';
    if (shown) {
      text += next;
      continue;
    }
    for (const char c : next) {
      const auto byte = static_cast<unsigned char>(c);
      text += {'\\', 'x', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  return text + (rest.empty() ? "\"" : "...\"");
}

}  // namespace

Error to_error(const Problem& problem) {
  return {Code::InvalidArgument,
          problem.path.empty() ? problem.what : problem.path + ": " + problem.what};
}

std::string in_quotes(std::string_view outside) {
  return quoted(outside, [](std::string_view rest) {
    const std::size_t length = sequence_length(rest);
    const bool shown = length > 0 && !unseen(code_point(rest.substr(0, length)));
    return std::pair(std::max<std::size_t>(length, 1), shown);
  });
}
std::string in_ascii_quotes(std::string_view outside) {
  return quoted(outside, [](std::string_view rest) {
    return std::pair(std::size_t{1},
                     static_cast<unsigned char>(rest[0]) < 0x80 && !control(rest[0]));
  });
}

std::size_t utf8_length(std::string_view bytes) {
  std::string_view rest = bytes;
  while (!rest.empty()) {
    const std::size_t length = begins_with_ascii_word(rest) ? kWordBytes : sequence_length(rest);
    if (length == 0) break;
    rest.remove_prefix(length);
  }
  return bytes.size() - rest.size();
}

bool valid_utf8(std::string_view bytes) { return utf8_length(bytes) == bytes.size(); }

bool one_line_text(std::string_view bytes) {
  return std::none_of(bytes.begin(), bytes.end(), control) && valid_utf8(bytes);
}

std::string last_line(std::string_view text) {
  constexpr std::size_t kLastLineBytesMax = 200;
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r' || text.back() == ' ')) {
    text.remove_suffix(1);
  }
  const std::size_t before = text.rfind('\n');
  if (before != text.npos) text.remove_prefix(before + 1);
  std::size_t length = std::min(text.size(), kLastLineBytesMax);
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

std::string as_printed(std::string_view line) {
  constexpr std::size_t kShownLineBytesMax = 160;
  while (line.ends_with('\r')) line.remove_suffix(1);
  line.remove_prefix(line.rfind('\r') + 1);  // npos + 1 is 0
  std::string plain;
  for (std::size_t at = 0; at < line.size(); ++at) {
    if (!line.substr(at).starts_with("\x1b[")) {
      plain += line[at];
      continue;
    }
    at = std::min(line.find_first_not_of("0123456789;?", at + 2), line.size());
  }
  return shortened(last_line(plain), kShownLineBytesMax);
}

std::string answer_in(std::string_view body) {
  if (body.find('\0') != body.npos) return "";  // compressed, or other binary data
  if (body.starts_with("\xef\xbb\xbf")) body.remove_prefix(3);
  std::string line;
  for (const char c : body) {
    const bool is_blank = c == ' ' || c == '\t' || c == '\r' || c == '\n';
    if (!is_blank || (!line.empty() && line.back() != ' ')) line += is_blank ? ' ' : c;
  }
  return line.starts_with('<') ? "" : as_printed(line);
}

}  // namespace muster
