#include "base/secret_filter.h"

#include <algorithm>
#include <array>
#include <bitset>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <set>
#include <utility>
#include <vector>

namespace muster {
namespace {

constexpr std::size_t kWordBytesMin = 4;  // shorter words occur by chance
constexpr std::size_t kRunBytes = 8;

using Separators = std::array<bool, 256>;  // indexed by byte value
constexpr Separators separators(std::string_view bytes) {
  Separators table{};
  for (const char c : bytes) table[static_cast<unsigned char>(c)] = true;
  return table;
}
constexpr Separators kLineEnds = separators("\r\n");
constexpr Separators kWordEnds = separators(" \t\r\n;\"'\\{}[]()<>:@/=&?,");

template <class Visit>
void each_piece(std::string_view text, const Separators& ends, const Visit& visit) {
  std::size_t start = 0;
  for (std::size_t at = 0; at <= text.size(); ++at) {
    if (at < text.size() && !ends[static_cast<unsigned char>(text[at])]) continue;
    if (at > start) visit(text.substr(start, at - start));
    start = at + 1;
  }
}

// Quickly rules out most pieces of a large secret, by testing whether their first four bytes occur
// in the text.
class PrefixFilter {
 public:
  explicit PrefixFilter(std::string_view text) {
    for (; text.size() >= kWordBytesMin; text.remove_prefix(1)) seen_[slot(text)] = true;
  }
  [[nodiscard]] bool may_have(std::string_view piece) const {
    return piece.size() < kWordBytesMin || seen_[slot(piece)];
  }

 private:
  static std::size_t slot(std::string_view piece) {
    std::uint32_t first = 0;
    static_assert(sizeof first == kWordBytesMin);
    std::memcpy(&first, piece.data(), sizeof first);
    return first * 2'654'435'761U >> 16U;  // Fibonacci hashing
  }
  std::bitset<std::size_t{1} << 16U> seen_;
};

// A way in which a secret may be changed, in a template or in a line of output, before the text is
// quoted.
struct Rewrite {
  char sign;  // a text without this byte cannot contain the rewritten secret
  void (*rewrite)(char c, std::string& into);
};
constexpr std::array<Rewrite, 5> kRewrites{{
    {'+', [](char c, std::string& into) { into += c == ' ' ? '+' : c; }},  // a form or a query
    {' ', [](char c, std::string& into) { into += c == '\t' ? ' ' : c; }},
    {'?',
     [](char c, std::string& into) {
       const bool is_kept = c == '\n' || (c >= ' ' && c <= '~');
       into += is_kept ? c : (c == '\t' ? ' ' : '?');
     }},
    {'\\',  // JSON
     [](char c, std::string& into) {
       const std::size_t at = std::string_view("\"\\\n\r\t").find(c);
       if (at != std::string_view::npos) into += '\\';
       into += at == std::string_view::npos ? c : "\"\\nrt"[at];
     }},
    {'\\',  // shell
     [](char c, std::string& into) {
       if (c == '\'') into += "'\\'";
       into += c;
     }},
}};

// Marks all secrets before replacing any, so that hiding one secret cannot prevent finding another.
class SecretMarks {
 public:
  explicit SecretMarks(std::string_view text)
      : text_(text), is_secret_(text.size()), prefixes_(text) {
    for (std::size_t at = 0; at + kRunBytes <= text.size(); ++at)
      unmarked_runs_.insert(text.substr(at, kRunBytes));
  }

  void add(std::string_view secret) {
    const bool is_one_line = secret.find_first_of("\r\n", secret.find_first_not_of("\r\n")) >
                             secret.find_last_not_of("\r\n");
    each_piece(secret, kLineEnds, [&](std::string_view line) {
      if (is_one_line || line.size() >= kWordBytesMin) mark_piece(line);
    });
    each_piece(secret, kWordEnds, [&](std::string_view word) {
      if (word.size() >= kWordBytesMin) mark_piece(word);
    });
    for (std::size_t at = 0; at + kRunBytes <= secret.size(); ++at) {
      const std::string_view run = secret.substr(at, kRunBytes);
      if (prefixes_.may_have(run) && unmarked_runs_.erase(run) != 0) mark_all(run);
    }
  }

  [[nodiscard]] const std::vector<bool>& is_secret() const { return is_secret_; }

 private:
  void mark(std::size_t at, std::size_t size) {
    std::fill_n(is_secret_.begin() + static_cast<std::ptrdiff_t>(at), size, true);
  }
  void mark_all(std::string_view piece) {
    for (auto at = text_.find(piece); at != text_.npos; at = text_.find(piece, at + 1))
      mark(at, piece.size());
  }
  // Marks a short piece, or a prefix at the end of the text. add() finds longer pieces by their
  // runs of kRunBytes.
  void mark_piece(std::string_view piece) {
    if (!prefixes_.may_have(piece)) return;
    if (piece.size() < kRunBytes) mark_all(piece);
    for (std::size_t size = kWordBytesMin; size < std::min(piece.size(), kRunBytes); ++size) {
      if (text_.ends_with(piece.substr(0, size))) mark(text_.size() - size, size);
    }
  }

  std::string_view text_;
  std::vector<bool> is_secret_;
  PrefixFilter prefixes_;                     // built from text_
  std::set<std::string_view> unmarked_runs_;  // views into text_
};

struct Escape {
  char byte = 0;
  std::size_t size = 0;  // in the input; 0: there is no such escape
};

struct NumberForm {
  std::string_view prefix;
  int base;
  std::size_t digits;  // 0: any number of them, and then a semicolon
};
constexpr std::array<NumberForm, 5> kNumberForms{
    {{"%", 16, 2}, {"\\u", 16, 4}, {"\\x", 16, 2}, {"&#x", 16, 0}, {"&#", 10, 0}}};
constexpr std::array<std::pair<std::string_view, char>, 6> kNamedForms{{{"&amp;", '&'},
                                                                        {"&lt;", '<'},
                                                                        {"&gt;", '>'},
                                                                        {"&quot;", '"'},
                                                                        {"&apos;", '\''},
                                                                        {"\\/", '/'}}};

Escape number_at(std::string_view text, const NumberForm& form) {
  constexpr std::size_t kDigitsMax = 8;
  if (!text.starts_with(form.prefix)) return {};
  const std::string_view rest =
      text.substr(form.prefix.size(), form.digits != 0 ? form.digits : kDigitsMax);
  unsigned char byte = 0;
  const auto [end, error] =
      std::from_chars(rest.data(), rest.data() + rest.size(), byte, form.base);
  const auto digits = static_cast<std::size_t>(end - rest.data());
  const bool is_whole =
      form.digits != 0 ? digits == form.digits : rest.substr(digits).starts_with(';');
  if (error != std::errc() || !is_whole) return {};
  return {static_cast<char>(byte), form.prefix.size() + digits + (form.digits == 0 ? 1 : 0)};
}

Escape first_byte_of(std::string_view text) {
  for (const NumberForm& form : kNumberForms) {
    if (const Escape escape = number_at(text, form); escape.size != 0) return escape;
  }
  for (const auto& [name, byte] : kNamedForms) {
    if (text.starts_with(name)) return {byte, name.size()};
  }
  return {text.front(), 1};
}

struct Unescaped {
  std::string text;
  std::vector<std::size_t> index_of;  // for each byte of the input, its place in `text`
};

// Decodes each escape of URLs, HTML and JSON that stands for one byte, once.
Unescaped unescaped(std::string_view text) {
  Unescaped plain;
  plain.index_of.reserve(text.size());
  while (!text.empty()) {
    const Escape next = first_byte_of(text);
    plain.index_of.insert(plain.index_of.end(), next.size, plain.text.size());
    plain.text += next.byte;
    text.remove_prefix(next.size);
  }
  return plain;
}

std::vector<bool> secret_bytes_of(std::string_view text,
                                  std::span<const std::string_view> secrets) {
  SecretMarks marks(text);
  for (const std::string_view secret : secrets) {
    marks.add(secret);
    for (const auto& [sign, rewrite] : kRewrites) {
      if (text.find(sign) == text.npos) continue;
      std::string form;
      for (const char c : secret) rewrite(c, form);
      if (form != secret) marks.add(form);
    }
  }
  return marks.is_secret();
}

}  // namespace

std::string hide_secrets(const std::string& text, std::span<const std::string_view> secrets) {
  if (text.empty() || secrets.empty()) return text;
  std::vector<bool> is_secret = secret_bytes_of(text, secrets);
  // Encoders disagree on which bytes they escape, so the text is decoded instead.
  if (const Unescaped plain = unescaped(text); plain.text != text) {
    const std::vector<bool> found = secret_bytes_of(plain.text, secrets);
    for (std::size_t i = 0; i < text.size(); ++i)
      is_secret[i] = is_secret[i] || found[plain.index_of[i]];
  }
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (!is_secret[i]) out += text[i];
    if (is_secret[i] && (i == 0 || !is_secret[i - 1])) out += "<secret>";
  }
  return out;
}

}  // namespace muster
