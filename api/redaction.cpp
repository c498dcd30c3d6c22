#include "api/redaction.h"

#include <algorithm>

#include "api/query.h"
#include "base/text.h"

namespace muster::agent {
namespace {

constexpr std::string_view kTokenPrefix = "MUSTER-1-";
constexpr std::string_view kRedacted = "...";
constexpr std::size_t kIdLetters = 8;  // identity::kTokenIdBytes in base32

// One character, which may be written as %XX.
struct Letter {
  char value = '\0';
  std::size_t bytes = 1;
};
Letter letter_at(std::string_view text, std::size_t at) {
  if (text[at] == '%' && at + 2 < text.size()) {
    if (const auto decoded = percent_decoded(text.substr(at, 3)); decoded && decoded->size() == 1) {
      return {decoded->front(), 3};
    }
  }
  return {text[at], 1};
}

bool is_alphanumeric(char c) {
  return (ascii_upper(c) >= 'A' && ascii_upper(c) <= 'Z') || (c >= '0' && c <= '9');
}

// Returns the position after kTokenPrefix if the prefix starts at `at`, and otherwise `at`.
std::size_t skip_token_prefix(std::string_view text, std::size_t at) {
  std::size_t end = at;
  for (const char expected : kTokenPrefix) {
    if (end >= text.size()) return at;
    const Letter letter = letter_at(text, end);
    if (ascii_upper(letter.value) != expected) return at;
    end += letter.bytes;
  }
  return end;
}

// Returns the position after the letters and digits that start at `at`. Sets `letters` to their
// count.
std::size_t skip_alphanumerics(std::string_view text, std::size_t at, std::size_t& letters) {
  letters = 0;
  while (at < text.size()) {
    const Letter letter = letter_at(text, at);
    if (!is_alphanumeric(letter.value)) break;
    at += letter.bytes;
    ++letters;
  }
  return at;
}

// Returns the position after the letters, digits and dashes that start at `at`.
std::size_t skip_token(std::string_view text, std::size_t at) {
  while (at < text.size()) {
    const Letter letter = letter_at(text, at);
    if (!is_alphanumeric(letter.value) && letter.value != '-') break;
    at += letter.bytes;
  }
  return text.substr(at).starts_with(kRedacted) ? at + kRedacted.size() : at;  // already redacted
}

}  // namespace

std::string without_secrets(std::string text) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (ascii_upper(text[at]) != kTokenPrefix.front() && text[at] != '%') continue;
    const std::size_t begin = skip_token_prefix(text, at);
    if (begin == at) continue;
    const std::size_t end = skip_token(text, begin);
    // Keep KIND-ID-. A part that does not look like an ID may belong to the secret.
    std::size_t letters = 0;
    std::size_t keep = skip_alphanumerics(text, begin, letters);
    keep = keep < end ? keep + letter_at(text, keep).bytes : begin;
    const std::size_t after_id = skip_alphanumerics(text, keep, letters);
    if (letters == kIdLetters) {
      keep = after_id < end ? after_id + letter_at(text, after_id).bytes : end;
    }
    if (keep < end) text.replace(keep, end - keep, kRedacted);
    at = keep;
  }
  return text;
}

std::string redacted_target(std::string_view path, std::string_view query, std::string_view known) {
  std::string out(path);
  for (char before = '?'; !query.empty(); before = '&') {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
    const std::size_t equals = pair.find('=');
    const std::string_view name = pair.substr(0, equals);
    out += before;
    const auto decoded = percent_decoded(name);
    if (equals == std::string_view::npos || (decoded && listed(known, *decoded))) {
      out += pair;
    } else {
      out += name;
      out += '=';
      out += kRedacted;
    }
  }
  return without_secrets(std::move(out));
}

}  // namespace muster::agent
