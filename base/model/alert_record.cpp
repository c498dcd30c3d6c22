#include "base/model/alert_record.h"

#include <algorithm>

#include "base/ids.h"
#include "base/problem.h"

namespace muster {

std::string_view to_text(AlertSource source) {
  if (source == AlertSource::Node) return "node";
  return source == AlertSource::Outside ? "outside" : "cluster";
}

std::string hex16(std::uint64_t value) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out(16, '0');
  for (auto digit = out.rbegin(); digit != out.rend(); ++digit, value >>= 4) {
    *digit = kDigits[value & 0xf];
  }
  return out;
}

std::string fingerprint(const AlertTexts& labels) {
  std::uint64_t hash = kFnvOffset;
  for (const auto& [name, value] : labels) {
    hash = fnv1a64(name, hash);
    hash = fnv1a64("\xff", hash);
    hash = fnv1a64(value, hash);
    hash = fnv1a64("\xff", hash);
  }
  return hex16(hash);
}

std::string_view text_in(const AlertTexts& texts, std::string_view name) {
  const auto found = texts.find(name);
  return found == texts.end() ? std::string_view() : found->second;
}

bool valid_label_name(std::string_view name) {
  constexpr std::size_t kBytesMax = 128;
  const auto letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  };
  const auto later = [&](char c) { return letter(c) || (c >= '0' && c <= '9'); };
  return !name.empty() && name.size() <= kBytesMax && letter(name.front()) &&
         std::all_of(name.begin(), name.end(), later);
}

Status check_alert(const AlertRecord& alert) {
  if (alert.labels.empty()) return fail(Code::InvalidArgument, "an alert has at least one label");
  std::size_t bytes = alert.generator_url.size();
  for (const AlertTexts* texts : {&alert.labels, &alert.annotations}) {
    if (texts->size() > kAlertLabelsMax) {
      return fail(Code::InvalidArgument, "an alert has at most " + std::to_string(kAlertLabelsMax) +
                                             " labels, and as many annotations");
    }
    for (const auto& [name, value] : *texts) {
      if (!valid_label_name(name)) {
        return fail(Code::InvalidArgument,
                    in_quotes(name) + " is no name of a label: letters, digits and _");
      }
      bytes += name.size() + value.size();
    }
  }
  if (bytes <= kAlertBytesMax) return {};
  return fail(Code::InvalidArgument, "the texts of an alert have at most " +
                                         std::to_string(kAlertBytesMax) + " bytes together");
}

}  // namespace muster
