#include "base/model/workload_rules.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

namespace muster {

std::string to_text(const Portion& portion) {
  return std::to_string(portion.value) + (portion.percent ? "%" : "");
}

std::optional<Millionths> millionths_of(double value) {
  if (!std::isfinite(value) || value < 0) return std::nullopt;
  return static_cast<Millionths>(std::llround(std::min(value, kMeasuredMax) * kMillion));
}

std::string decimal_text(double value) {
  std::array<char, 48> out{};
  const int decimals = value >= 100 ? 1 : value >= 0.01 ? 3 : 6;
  std::string text(out.data(), std::to_chars(out.begin(), out.end(), std::min(value, 1e30),
                                             std::chars_format::fixed, decimals)
                                   .ptr);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

std::string to_text(const Measure& measure) {
  if (measure.kind == MeasureKind::Cpu) return "cpu";
  return measure.kind == MeasureKind::Memory ? "memory" : measure.query;
}

std::string measured_text(const Measure& measure, double value) {
  return decimal_text(value) + (measure.kind <= MeasureKind::Memory ? "%" : "");
}

std::string_view to_text(Promotion promotion) {
  return promotion == Promotion::Auto ? "auto" : "manual";
}

std::string_view to_text(OnFailure rule) { return rule == OnFailure::Revert ? "revert" : "pause"; }

std::string_view to_text(Overlap rule) {
  return rule == Overlap::Forbid ? "forbid" : rule == Overlap::Allow ? "allow" : "replace";
}

std::string_view to_text(TaintEffect effect) {
  return effect == TaintEffect::NoSchedule ? "NoSchedule" : "NoExecute";
}

std::string to_text(const Taint& taint) {
  return to_text(Toleration{taint.key, taint.value, std::string(to_text(taint.effect))});
}

std::string to_text(const Toleration& toleration) {
  const auto& [key, value, effect] = toleration;
  return (key.empty() ? "*" : key) + (value.empty() ? "" : "=" + value) +
         (effect.empty() ? "" : ":" + effect);
}

Toleration toleration_of(std::string_view text) {
  Toleration out;
  if (const std::size_t colon = text.rfind(':'); colon != std::string_view::npos) {
    out.effect = text.substr(colon + 1);
    text = text.substr(0, colon);
  }
  if (const std::size_t equals = text.find('='); equals != std::string_view::npos) {
    out.value = text.substr(equals + 1);
    text = text.substr(0, equals);
  }
  if (text != "*") out.key = text;
  return out;
}

}  // namespace muster
