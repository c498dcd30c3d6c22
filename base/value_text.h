// Formats a measured value with its unit for display.
//
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace muster {

inline constexpr int kValueDigits = 3;  // significant digits

// Examples: "12.3 %", "1.5 GiB", "340 KiB/s", "7.00/s", "2.1 ms", "45 C", "1.25". The units are
// those of collector/history/history_series.h. Returns "-" if the value is not finite.
[[nodiscard]] std::string value_text(double value, std::string_view unit,
                                     int digits = kValueDigits);

}  // namespace muster
