#include "base/value_text.h"

#include <cmath>
#include <cstdio>
#include <vector>

namespace muster {
namespace {

std::string number(double value, int digits) {
  const double size = std::fabs(value);
  const int before = size >= 99.95 ? 3 : size >= 9.995 ? 2 : 1;
  char text[40];
  std::snprintf(text, sizeof text, "%.*f", value == 0 ? 0 : digits - before, value);
  return text;
}

std::string scaled(double value, int digits, double base, const std::vector<const char*>& units) {
  std::size_t unit = 0;
  for (; std::fabs(value) >= base && unit + 1 < units.size(); ++unit) value /= base;
  return number(value, digits) + units[unit];
}

}  // namespace

std::string value_text(double value, std::string_view unit, int digits) {
  if (!std::isfinite(value)) return "-";
  if (unit == "ratio") return number(value * 100, digits) + " %";
  if (unit == "bytes") {
    return scaled(value, digits, 1024, {" B", " KiB", " MiB", " GiB", " TiB", " PiB"});
  }
  if (unit == "bytes/s") {
    return scaled(value, digits, 1024, {" B/s", " KiB/s", " MiB/s", " GiB/s", " TiB/s"});
  }
  if (unit == "1/s") return scaled(value, digits, 1000, {"/s", "k/s", "M/s", "G/s"});
  if (unit == "s") {
    const double size = std::fabs(value);
    if (size >= 2 * 86'400) return number(value / 86'400, digits) + " d";
    if (size >= 2 * 3'600) return number(value / 3'600, digits) + " h";
    if (size == 0 || size >= 1) return number(value, digits) + " s";
    return size >= 1e-3 ? number(value * 1e3, digits) + " ms" : number(value * 1e6, digits) + " us";
  }
  if (unit == "celsius") return number(value, digits) + " C";
  return scaled(value, digits, 1000, {"", "k", "M", "G", "T"});
}

}  // namespace muster
