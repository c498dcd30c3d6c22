// What do people read of a notification?
//
// Pure. Plain text: whoever puts it into markup escapes it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/payload.h"

namespace muster::alerting {

inline constexpr std::size_t kAlertsShownMax = 20;  // to people; of the others they read the number

// "[FIRING:2] CheckFailed shop, wiki: n1: status 503". It begins as Alertmanager's; one line.
[[nodiscard]] std::string title_of(const Notification& notification);
// A paragraph for each alert, with the id by which it is acknowledged.
[[nodiscard]] std::string body_of(const Notification& notification);

// At most so many bytes, ending with "... [cut]" when something is missing; always UTF-8.
[[nodiscard]] std::string cut_text(std::string_view text, std::size_t bytes_max);
// Likewise with a limit in characters, counted as UTF-16 does, which is the strictest way.
[[nodiscard]] std::string cut_characters(std::string_view text, std::size_t most);
[[nodiscard]] std::size_t utf16_length(std::string_view text);
[[nodiscard]] std::string trimmed_text(std::string_view text);  // without white space around it
[[nodiscard]] std::string on_one_line(std::string_view text);   // blanks for control characters
// On one line, for a header of mail or HTTP: as it is if it is ASCII, else in words of RFC 2047
// with `between` between them.
[[nodiscard]] std::string header_text(std::string_view text, std::string_view between);
// What stands between the commas that are in no quotes, without blanks around it. Never empty.
[[nodiscard]] std::vector<std::string> addresses_in(std::string_view list);
// address_text() of each, with commas and line breaks.
[[nodiscard]] std::string addresses_text(const std::vector<std::string>& addresses);
// `Name <mailbox>` for a header of a mail: only the name may be encoded (RFC 2047, 5).
[[nodiscard]] std::string address_text(std::string_view text);

}  // namespace muster::alerting
