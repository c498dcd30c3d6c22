// Formats the human-readable title and body of a notification, and mail headers.
//
// Pure. The results are plain text, so a caller that puts them into markup must escape them.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/payload.h"

namespace muster::alerting {

// The number of alerts that a text lists. Further alerts are only counted.
inline constexpr std::size_t kAlertsShownMax = 20;

// Returns one line that starts like Alertmanager's title, such as "[FIRING:2] CheckFailed shop,
// wiki: n1: status 503".
[[nodiscard]] std::string title_of(const Notification& notification);
// Returns a paragraph for each alert, including the id that is needed to acknowledge it.
[[nodiscard]] std::string body_of(const Notification& notification);

// Truncates to `bytes_max` bytes. A truncated text ends with "... [cut]". The result is valid
// UTF-8.
[[nodiscard]] std::string cut_text(std::string_view text, std::size_t bytes_max);
// Like cut_text(), but the limit is in UTF-16 code units, the strictest way to count characters.
[[nodiscard]] std::string cut_characters(std::string_view text, std::size_t most);
[[nodiscard]] std::size_t utf16_length(std::string_view text);
[[nodiscard]] std::string trimmed_text(std::string_view text);  // removes surrounding white space
// Replaces control characters with spaces.
[[nodiscard]] std::string on_one_line(std::string_view text);
// Formats a text as one line for a mail or HTTP header. ASCII stays unchanged. Other text becomes
// RFC 2047 encoded words, separated by `between`.
[[nodiscard]] std::string header_text(std::string_view text, std::string_view between);
// Splits a list at the commas outside quotes, and trims each item. The result is never empty.
[[nodiscard]] std::vector<std::string> addresses_in(std::string_view list);
// Joins the address_text() of each address with commas and line breaks.
[[nodiscard]] std::string addresses_text(const std::vector<std::string>& addresses);
// Formats `Name <mailbox>` for a mail header. Only the name may be encoded (RFC 2047, 5).
[[nodiscard]] std::string address_text(std::string_view text);

}  // namespace muster::alerting
