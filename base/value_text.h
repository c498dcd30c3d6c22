// How is a measured value shown to people?
//
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace muster {

inline constexpr int kValueDigits = 3;  // that count

// "12.3 %", "1.5 GiB", "340 KiB/s", "7.00/s", "2.1 ms", "45 C", "1.25"; by the units of
// collector/history/history_series.h. "-" for what is no number.
[[nodiscard]] std::string value_text(double value, std::string_view unit,
                                     int digits = kValueDigits);

}  // namespace muster
