#include "alerting/node/window.h"

#include <algorithm>
#include <span>
#include <utility>

namespace muster::alerting {
namespace {

using Parts = std::span<const Window::Part>;

std::int64_t ms_of(Duration time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}

bool of_changes(Aggregation take) {
  return take == Aggregation::Rate || take == Aggregation::Increase;
}

// Returns the parts that are still within the window. A change belongs to the time before its
// measurement.
Parts recent(Parts parts, const Measure& measure, WallTime now) {
  const std::int64_t from = now.time_since_epoch().count() - ms_of(measure.over);
  const auto first = std::find_if(parts.begin(), parts.end(), [&](const Window::Part& part) {
    const auto end = part.begin_ms + static_cast<std::int64_t>(2000 * part.middle_s);
    return of_changes(measure.take) ? end > from : end >= from;
  });
  return {first, parts.end()};
}

// Fits a line by least squares, weighted by the time that each part covers. Times are relative to
// `now`.
std::optional<double> fit_line(Parts parts, const Measure& measure, WallTime now) {
  const auto time_of = [&](const Window::Part& part) {
    return static_cast<double>(part.begin_ms - now.time_since_epoch().count()) / 1000 +
           part.middle_s;
  };
  double weight = 0;
  double time = 0;
  double mean = 0;
  for (const Window::Part& part : parts) {
    weight += part.seconds;
    time += part.seconds * time_of(part);
    // Subtract the first value, so that a constant series gives an exactly flat line.
    mean += part.seconds * (part.value - parts.front().value);
  }
  const bool enough = measure.take == Aggregation::Slope || weight >= seconds(measure.over) / 2;
  if (parts.size() < 2 || !enough || weight <= 0) return std::nullopt;
  time /= weight;
  mean /= weight;
  double variance = 0;
  double covariance = 0;
  for (const Window::Part& part : parts) {
    variance += part.seconds * (time_of(part) - time) * (time_of(part) - time);
    covariance += part.seconds * (time_of(part) - time) * (part.value - parts.front().value - mean);
  }
  if (variance <= 0) return std::nullopt;
  const double slope = covariance / variance;
  if (measure.take == Aggregation::Slope) return slope;
  return parts.front().value + mean + slope * (seconds(measure.ahead) - time);
}

}  // namespace

void Window::add(const Measure& measure, WallTime at, double value, Duration step, bool counter) {
  if (at == last_at) return;
  if (at < last_at) *this = {};
  const WallTime before_at = std::exchange(last_at, at);
  const double before = std::exchange(last, value);
  parts.erase(parts.begin(), parts.end() - std::ssize(recent(parts, measure, at)));
  if (of_changes(measure.take)) {
    // Skip the change across a gap longer than the window. Up to two steps are always allowed,
    // because a short window may be shorter than the normal gap between two measurements.
    if (before_at == WallTime{} || at - before_at > std::max(measure.over, 2 * step)) return;
    value = counter && value < before ? value : value - before;
    step = at - before_at;
  }
  const std::int64_t ms = at.time_since_epoch().count();
  const auto covered = static_cast<float>(seconds(step));
  if (parts.empty() || ms - parts.back().begin_ms >= ms_of(measure.over) / kParts) {
    if (parts.size() == parts.capacity()) parts.reserve(parts.size() + 8);
    parts.push_back({ms, 0, covered, value});
    return;
  }
  Part& part = parts.back();
  const float share = covered / (part.seconds + covered);
  part.seconds += covered;
  part.middle_s += share * (static_cast<float>(ms - part.begin_ms) / 1000 - part.middle_s);
  if (of_changes(measure.take)) {
    part.value += value;
  } else if (measure.take == Aggregation::Min) {
    part.value = std::min(part.value, value);
  } else if (measure.take == Aggregation::Max) {
    part.value = std::max(part.value, value);
  } else {
    part.value += share * (value - part.value);
  }
}

std::optional<double> Window::take(const Measure& measure, WallTime now) const {
  const Parts some = recent(parts, measure, now);
  if (some.empty()) return std::nullopt;
  if (measure.take == Aggregation::Trend || measure.take == Aggregation::Slope)
    return fit_line(some, measure, now);
  double time = 0;
  double sum = 0;
  double weighted = 0;
  double least = some.front().value;
  double most = least;
  for (const Part& part : some) {
    time += part.seconds;
    sum += part.value;
    weighted += part.seconds * (part.value - some.front().value);
    least = std::min(least, part.value);
    most = std::max(most, part.value);
  }
  if (measure.take == Aggregation::Min) return least;
  if (measure.take == Aggregation::Max) return most;
  if (measure.take == Aggregation::Increase) return sum;
  if (time <= 0) return std::nullopt;
  return measure.take == Aggregation::Rate ? sum / time : some.front().value + weighted / time;
}

}  // namespace muster::alerting
