#include "health/probes/nagios.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "base/problem.h"
#include "base/text.h"

namespace muster::health {
namespace {

constexpr std::size_t kPerformanceLabelBytesMax = 128;

struct PluginUnit {
  std::string_view written;
  std::string_view base;
  double factor;
};
// Plugins write MB for 2^20 bytes.
constexpr std::array kPluginUnits{
    PluginUnit{"s", "seconds", 1},     PluginUnit{"ms", "seconds", 1e-3},
    PluginUnit{"us", "seconds", 1e-6}, PluginUnit{"%", "ratio", 0.01},
    PluginUnit{"c", "counter", 1},     PluginUnit{"b", "bytes", 1},
    PluginUnit{"kb", "bytes", 0x1p10}, PluginUnit{"kib", "bytes", 0x1p10},
    PluginUnit{"mb", "bytes", 0x1p20}, PluginUnit{"mib", "bytes", 0x1p20},
    PluginUnit{"gb", "bytes", 0x1p30}, PluginUnit{"gib", "bytes", 0x1p30},
    PluginUnit{"tb", "bytes", 0x1p40}, PluginUnit{"tib", "bytes", 0x1p40},
};

// Removes a quoted label from the start of `data` and returns it. Inside it, '' means one quote.
std::string take_quoted_label(std::string_view& data) {
  std::string label;
  std::size_t at = 1;
  for (; at < data.size(); ++at) {
    if (data[at] == '\'' && data.substr(++at, 1) != "'") break;
    label += data[at];
  }
  data.remove_prefix(std::min(at, data.size()));
  return label;
}

// `written`: value[unit];warn;crit;min;max
void add_value(std::string label, std::string_view written, std::vector<PerformanceValue>& out) {
  std::string number(written.substr(0, written.find(';')));
  std::ranges::replace(number, ',', '.');  // a plugin may use its locale's decimal comma
  PerformanceValue one{std::move(label), "", 0};
  const char* const end = number.data() + number.size();
  const auto [rest, error] = std::from_chars(number.data(), end, one.value);
  const std::string unit = lower_case(std::string(rest, end));
  if (const auto* known = std::ranges::find(kPluginUnits, unit, &PluginUnit::written);
      known != kPluginUnits.end()) {
    one.unit = known->base;
    one.value *= known->factor;
  }
  const bool is_label = !one.label.empty() && one.label.size() <= kPerformanceLabelBytesMax &&
                        one_line_text(one.label);
  if (error != std::errc{} || !std::isfinite(one.value) || !is_label) return;
  if (std::ranges::count(out, one.label, &PerformanceValue::label) == 0)
    out.push_back(std::move(one));
}

void read_performance(std::string_view data, std::vector<PerformanceValue>& out) {
  while (!(data = trim(data)).empty() && out.size() < kPerformanceValuesMax) {
    std::string label = data.front() == '\'' ? take_quoted_label(data) : "";
    const std::string_view item = data.substr(0, data.find_first_of(kWhiteSpace));
    data.remove_prefix(item.size());
    const std::size_t equals = item.find('=');
    if (equals != item.npos)
      add_value(std::move(label.append(item.substr(0, equals))), item.substr(equals + 1), out);
  }
}

std::string_view after_bar(std::string_view text) {
  const std::size_t bar = text.find('|');
  return bar == text.npos ? "" : text.substr(bar + 1);
}

}  // namespace

ProbeResult read_plugin_result(int exit_code, std::string_view output) {
  output = trim(output);
  const std::string_view first = output.substr(0, output.find('\n'));
  ProbeResult result{exit_code == 0   ? CheckState::Passing
                     : exit_code == 1 ? CheckState::Warning
                     : exit_code == 3 ? CheckState::Unknown
                                      : CheckState::Failing,
                     std::string(trim(first.substr(0, first.find('|'))))};
  if (result.message.empty() || exit_code > 3)
    result.message =
        "exit " + std::to_string(exit_code) + (result.message.empty() ? "" : ": " + result.message);
  read_performance(after_bar(first), result.performance);
  read_performance(after_bar(output.substr(first.size())), result.performance);
  return result;
}

}  // namespace muster::health
