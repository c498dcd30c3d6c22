#include "alerting/receivers/priority.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "base/text.h"

namespace muster::alerting {

Priority priority_of(const Alert& alert) {
  using enum Priority;
  static constexpr auto kSeverities =
      std::to_array<std::pair<std::string_view, Priority>>({{"critical", Critical},
                                                            {"emergency", Critical},
                                                            {"fatal", Critical},
                                                            {"page", Critical},
                                                            {"error", Error},
                                                            {"high", Error},
                                                            {"major", Error},
                                                            {"warning", Warning},
                                                            {"warn", Warning},
                                                            {"medium", Warning},
                                                            {"minor", Warning},
                                                            {"info", Info},
                                                            {"low", Info},
                                                            {"none", Info}});
  const std::string_view severity = text_in(alert.labels, "severity");
  for (const auto& [name, priority] : kSeverities) {
    if (equal_ignoring_case(name, severity)) return priority;
  }
  return Unrated;
}

Priority priority_of(const Notification& notification) {
  const bool fires = notification.firing() > 0;
  Priority highest = Priority::Info;
  for (const NotifiedAlert& one : notification.alerts) {
    if (one.firing == fires) highest = std::max(highest, priority_of(one.alert));
  }
  return highest;
}

}  // namespace muster::alerting
