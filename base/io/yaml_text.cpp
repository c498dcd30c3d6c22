#include "base/io/yaml_text.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "base/hosts.h"
#include "base/ip_address.h"

namespace muster {
namespace {

// Detects Windows "Unicode" files by their byte order mark, or by a zero beside each ASCII letter.
bool is_utf16(std::string_view text) {
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) return true;
  return text.size() >= 4 && ((text[0] == '\0') != (text[1] == '\0')) &&
         (text[0] == '\0') == (text[2] == '\0') && (text[1] == '\0') == (text[3] == '\0');
}

YamlTree::Odd odd_at(std::size_t at, std::string_view what, bool splits) {
  const std::string column = std::to_string(at + 1);
  return {static_cast<int>(at) + 1, "column " + column + " has " + std::string(what), splits};
}

// Finds characters that look like a space or a quote, but are ordinary text in YAML. Word
// processors, web pages and some keyboards produce them.
std::optional<YamlTree::Odd> look_alike(std::string_view line) {
  struct LookAlike {
    std::string_view bytes;
    std::string_view what;
  };
  constexpr std::array kAll{
      LookAlike{"\xc2\xa0", "a no-break space (U+00A0), where YAML takes plain blanks"},
      LookAlike{"\xe2\x80\xaf", "a narrow no-break space (U+202F), where YAML takes plain blanks"},
      LookAlike{"\xe2\x80\x83", "an em space (U+2003), where YAML takes plain blanks"},
      LookAlike{"\xe2\x80\x82", "an en space (U+2002), where YAML takes plain blanks"},
      LookAlike{"\xe3\x80\x80", "a wide blank (U+3000), where YAML takes plain ones"},
      LookAlike{"\xe2\x80\x8b", "a zero-width space (U+200B), which is text to YAML"},
      LookAlike{"\xe2\x80\x9c", "a curly quote, which is text to YAML: write \""},
      LookAlike{"\xe2\x80\x9d", "a curly quote, which is text to YAML: write \""},
      LookAlike{"\xe2\x80\x9e", "a curly quote, which is text to YAML: write \""},
      LookAlike{"\xe2\x80\x98", "a curly quote, which is text to YAML: write '"},
      LookAlike{"\xe2\x80\x99", "a curly quote, which is text to YAML: write '"},
      LookAlike{"\xef\xbc\x9a", "a wide colon (U+FF1A), which is text to YAML: write :"},
      LookAlike{"\xe2\x80\x93", "a dash (U+2013), which is text to YAML: write -"},
      LookAlike{"\xe2\x80\x94", "a dash (U+2014), which is text to YAML: write -"},
  };
  for (const LookAlike& one : kAll) {
    const std::size_t at = line.find(one.bytes);
    if (at == std::string_view::npos) continue;
    const std::string_view before = line.substr(0, at);
    const bool in_indent = before.find_first_not_of(' ') == std::string_view::npos;
    const bool behind_sign = before.ends_with(':') || before.ends_with('-');
    const bool blank = one.what.find("plain") != std::string_view::npos;
    return odd_at(at, one.what, blank && (in_indent || behind_sign));
  }
  return std::nullopt;
}

// Finds an unquoted IPv6 address. YAML reads [fd00::1] as a list, and fd00:: as a key.
std::optional<YamlTree::Odd> bare_ipv6(std::string_view line) {
  constexpr std::string_view kOfAddress = "0123456789abcdefABCDEF:.";
  constexpr std::size_t kNone = std::string_view::npos;
  for (std::size_t at = line.find_first_of(kOfAddress), end = 0; at != kNone;
       at = line.find_first_of(kOfAddress, end)) {
    end = std::min(line.find_first_not_of(kOfAddress, at), line.size());
    const std::string_view word = line.substr(at, end - at);
    if (at < 2 || !is_ipv6(word) || !parse_ip(word)) continue;
    const bool listed = line[at - 1] == '[' && line.substr(end).starts_with(']');
    if (!listed && !word.ends_with(':')) continue;
    const std::size_t begin = listed ? at - 1 : at;
    const std::size_t sign = line.find_last_not_of(' ', begin - 1);
    if (sign == kNone || std::string_view(":-,[").find(line[sign]) == kNone) continue;
    const bool in_brackets = !listed && line[sign] == '[';  // the brackets are inside quotes
    if (!in_brackets) return odd_at(begin, "an address of IPv6, which YAML takes in quotes", false);
  }
  return std::nullopt;
}

bool is_document_marker(std::string_view line) {
  return (line.starts_with("---") || line.starts_with("...")) &&
         (line.size() == 3 || line[3] == ' ' || line[3] == '\t' || line[3] == '\r');
}

}  // namespace

// yaml-cpp treats byte 4 as the end of the text, and guesses UTF-16 from zero bytes. Both bytes are
// rejected here.
std::optional<BadByte> first_bad_byte(std::string_view text) {
  if (is_utf16(text)) return BadByte{{}, "this is UTF-16 text: save it as UTF-8"};
  const auto allowed = [](char c) {
    return static_cast<unsigned char>(c) >= 0x20 ? c != 0x7f : c == '\n' || c == '\t' || c == '\r';
  };
  std::size_t line_start = 0;
  for (int number = 1; line_start < text.size(); ++number) {
    const std::size_t line_end = std::min(text.find('\n', line_start), text.size());
    const std::string_view line = text.substr(line_start, line_end - line_start);
    const auto control = std::find_if_not(line.begin(), line.end(), allowed);
    const auto at = static_cast<std::size_t>(control - line.begin());
    const std::size_t good = utf8_length(line);
    if (good < std::min(at, line.size())) {
      return BadByte{
          {number, static_cast<int>(good) + 1},
          "not UTF-8 text from " + in_quotes(line.substr(good, 1)) + " on: save it as UTF-8"};
    }
    if (at < line.size()) {
      return BadByte{{number, static_cast<int>(at) + 1},
                     "a control character, " + in_quotes(line.substr(at, 1)) +
                         ", has no place in YAML: remove it"};
    }
    line_start = line_end + 1;
  }
  return std::nullopt;
}

std::map<int, YamlTree::Odd> odd_lines(std::string_view text) {
  constexpr std::size_t kOddMax = 1000;
  std::map<int, YamlTree::Odd> odd;
  std::size_t start = 0;
  for (int number = 1; start < text.size() && odd.size() < kOddMax; ++number) {
    const std::size_t end = std::min(text.find('\n', start), text.size());
    std::string_view line = text.substr(start, end - start);
    start = end + 1;
    const std::size_t first = std::min(line.find_first_not_of(" \t\r"), line.size());
    if (first == line.size() || line[first] == '#') continue;
    line = line.substr(0, line.find(" #"));
    const std::size_t tab = line.substr(0, first).find('\t');
    std::optional<YamlTree::Odd> found = look_alike(line);
    if (!found) found = bare_ipv6(line);
    if (tab != std::string_view::npos) {
      found = odd_at(tab, "a tab, where YAML takes only blanks", false);
    } else if (line.starts_with("```")) {
      found = odd_at(0, "a Markdown code fence, which is not YAML: remove it", false);
    }
    if (found) odd.emplace(number, std::move(*found));
  }
  return odd;
}

// The parser may notice an error one or two lines after its cause.
std::string cause_before(const std::map<int, YamlTree::Odd>& odd, int line) {
  constexpr int kLinesBehind = 2;
  const auto from = odd.lower_bound(line);
  // A cause on the line itself is reported anyway.
  if (odd.contains(line) || from == odd.begin()) return {};
  const auto& [number, found] = *std::prev(from);
  return number + kLinesBehind < line ? "" : "; line " + std::to_string(number) + ", " + found.what;
}

DocumentList documents_as_list(std::string_view text) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  std::string list;
  std::vector<int> first_lines;
  bool in_prefix = true;  // before a document's content, where directives are allowed
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const bool is_marker = is_document_marker(line);
    if (is_marker || list.empty()) first_lines.push_back(number);
    list += is_marker || list.empty() ? "- " : "  ";
    if (is_marker) {
      list.append("   ").append(line.substr(3));
      in_prefix = line.starts_with('.');
    } else if (!in_prefix || !line.starts_with('%')) {
      list += line;
      const std::size_t first = line.find_first_not_of(" \t\r");
      in_prefix = in_prefix && (first == std::string_view::npos || line[first] == '#');
    }
    list += '\n';
  }
  return {std::move(list), std::move(first_lines)};
}

}  // namespace muster
