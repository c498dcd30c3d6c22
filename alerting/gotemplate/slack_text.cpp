#include "alerting/gotemplate/slack_text.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "base/text.h"

namespace muster::alerting::gotemplate {
namespace {

// & is not among them, because an entity is only ever text, and URLs are to stay as they are.
constexpr std::string_view kSlackSigns = "<>@";
constexpr std::string_view kSlackMasks = "\x01\x02\x03";
// A zero-width space ends the mention.
constexpr std::array<std::string_view, 3> kSlackEscapes{"&lt;", "&gt;", "@\u200b"};

bool is_in_word(char c) {
  return (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z') || (c >= '0' && c <= '9');
}

// With `link_names`, Slack reads these as mentions. A mail address or a URL has none.
bool mentions_everybody(std::string_view text, std::size_t at) {
  if (at > 0 && (is_in_word(text[at - 1]) || text[at - 1] == '/')) return false;
  text.remove_prefix(at + 1);
  const auto length = std::ranges::find_if_not(text, is_in_word) - text.begin();
  const std::string word = lower_case(std::string(text.begin(), text.begin() + length));
  return word == "channel" || word == "here" || word == "everyone";
}

bool is_mask(char c) { return kSlackMasks.find(c) != kSlackMasks.npos; }
bool is_sign_or_mask(char c) { return is_mask(c) || kSlackSigns.find(c) != kSlackSigns.npos; }

std::string signs_in(std::string_view text) {
  std::string signs;
  std::ranges::copy_if(text, std::back_inserter(signs), is_sign_or_mask);
  return signs;
}

}  // namespace

std::string slack_masked(std::string_view text) {
  std::string masked(text);
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t sign = kSlackSigns.find(text[at]);
    if (sign != text.npos && (text[at] != '@' || mentions_everybody(text, at)))
      masked[at] = kSlackMasks[sign];
  }
  return masked;
}

std::string slack_unmasked(std::string_view text) {
  std::string plain(text);
  for (char& c : plain) {
    if (const std::size_t mask = kSlackMasks.find(c); mask != text.npos) c = kSlackSigns[mask];
  }
  return plain;
}

// The signs of the two renderings are matched in their order, because functions such as printf and
// urlquery give a mask another length than its sign.
std::string slack_escaped(std::string_view text, std::string_view masked) {
  const std::string signs = signs_in(text);
  std::string origins = signs_in(masked);
  if (slack_unmasked(origins) != slack_unmasked(signs)) {
    // Either the template has removed or encoded the values' signs, or their places are unknown.
    std::erase_if(origins, is_mask);
    if (origins != signs) origins = signs_in(slack_masked(text));
  }
  std::string out;
  std::size_t next = 0;
  for (const char c : text) {
    const std::size_t mask = is_sign_or_mask(c) ? kSlackMasks.find(origins.at(next++)) : text.npos;
    out += mask == text.npos ? std::string_view(&c, 1) : kSlackEscapes.at(mask);
  }
  return out;
}

}  // namespace muster::alerting::gotemplate
