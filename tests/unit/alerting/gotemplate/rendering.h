// Renders and checks templates against one notification, for tests.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "alerting/gotemplate/templates.h"

namespace muster::alerting::gotemplate::example {

inline constexpr WallTime kStart{
    std::chrono::milliseconds(1'772'355'907'250)};  // 2026-03-01 09:05:07.25

inline Notification notification() {
  using namespace std::chrono_literals;
  const Alert first{
      {{"alertname", "DiskFull"}, {"AZ", "b"}, {"job", "node"}, {"severity", "warning"}},
      {{"summary", "<b>\"full\"</b> & it's 99%"}, {"runbook", "javascript:go(1)"}},
      kStart};
  const Alert second{
      {{"alertname", "DiskFull"}, {"job", "node"}, {"severity", "critical"}}, {}, kStart - 2h};
  Notification result;
  result.receiver = "team a";
  result.group_labels = {{"alertname", "DiskFull"}};
  result.alerts = {{first, "f1"}, {second, "f2", false, kStart + 90s}};
  result.external_url = "http://m.example";
  return result;
}

// An environment whose time is an hour after kStart. It has no regular expressions, and every zone
// name gives CET.
inline Environment environment() {
  return {kStart + std::chrono::hours(1),
          [](const std::string&) -> Result<Regex> {
            return fail(Code::InvalidArgument, "no patterns");
          },
          [](const std::string&) -> Result<ZoneRules> {
            return ZoneRules([](std::int64_t) { return ZoneState{3600, "CET"}; });
          }};
}

// Returns the output, or "error " followed by the error message.
inline std::string rendered(std::string_view text, Format format = Format::Text,
                            const Templates& templates = {},
                            const Environment& outside = environment()) {
  const auto result = templates.render("t", text, Data::of(notification()), outside, format);
  return result ? *result : "error " + result.error().text;
}

// Returns the error that Templates::check() finds, or "".
inline std::string fault_in(std::string_view text, Format format = Format::Text,
                            const Environment& outside = environment()) {
  const Status result = Templates().check("t", text, outside, format);
  return result ? "" : result.error().text;
}

inline std::string repeated(std::string_view text, std::size_t times) {
  std::string all;
  while (times-- > 0) all += text;
  return all;
}

}  // namespace muster::alerting::gotemplate::example
