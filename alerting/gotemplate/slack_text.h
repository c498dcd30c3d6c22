// Keeps Slack from reading a link or a mention in the text of an alert.
//
// Pure. A Go template gets the true data, so that its comparisons and URLs stay right. To
// distinguish its own markup from that of the data, it is rendered a second time with masked data.
#pragma once

#include <string>
#include <string_view>

namespace muster::alerting::gotemplate {

// Replaces <, > and the @ of @channel, @here and @everyone with one control character each.
[[nodiscard]] std::string slack_masked(std::string_view text);
[[nodiscard]] std::string slack_unmasked(std::string_view text);
// Escapes the characters of `text` that are masked in `masked`, its counterpart from masked data.
// If the two cannot be matched, the markup of the template is escaped too.
[[nodiscard]] std::string slack_escaped(std::string_view text, std::string_view masked);

}  // namespace muster::alerting::gotemplate
